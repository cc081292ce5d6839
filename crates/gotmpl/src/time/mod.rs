//! `time.Time` as a template value, implemented with [`gostd::time`].

mod methods;

use std::any::Any;

use crate::value::{Method, Object, Str};

/// An instant and the time zone used to display it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Time {
    /// Seconds since the Unix epoch.
    pub seconds: i64,
    /// Nanoseconds within the second.
    pub nanos: u32,
    /// The time zone.
    pub zone: Zone,
}

/// A time zone with a fixed offset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Zone {
    /// Seconds east of UTC.
    pub offset: i32,
    /// The abbreviation, such as `UTC`; empty for none.
    pub name: Str,
    /// Whether this is `time.Local`.
    pub local: bool,
}

impl Zone {
    /// Returns UTC.
    pub fn utc() -> Self {
        Zone::fixed(0, Str::from_static("UTC"))
    }

    /// Returns a named zone `offset` seconds east of UTC.
    pub fn fixed(offset: i32, name: impl Into<Str>) -> Self {
        Zone {
            offset,
            name: name.into(),
            local: false,
        }
    }

    /// Returns `time.Local`, which is UTC in the controllers' containers.
    pub fn local() -> Self {
        Zone {
            local: true,
            ..Zone::utc()
        }
    }
}

impl Time {
    /// Creates a UTC time from a Unix timestamp.
    pub fn from_unix(seconds: i64, nanos: u32) -> Self {
        Time {
            seconds,
            nanos,
            zone: Zone::utc(),
        }
    }

    /// Formats the time with a Go layout.
    pub fn format(&self, layout: &[u8]) -> Vec<u8> {
        self.to_gostd().format(layout)
    }

    /// Parses a time with a Go layout. The error is Go's message.
    pub fn parse(layout: &[u8], text: &[u8]) -> Result<Self, String> {
        let time = gostd::time::Time::parse(layout, text)?;
        Ok(Time {
            seconds: time.seconds,
            nanos: time.nanos,
            zone: Zone::fixed(time.zone.offset, &*time.zone.name),
        })
    }

    /// Returns the same instant in another zone.
    pub fn within(&self, zone: Zone) -> Self {
        Time {
            zone,
            ..self.clone()
        }
    }

    /// Adds a duration in nanoseconds.
    pub fn add(&self, nanos: i64) -> Self {
        let sum = self.in_utc().add(nanos);
        Time {
            seconds: sum.seconds,
            nanos: sum.nanos,
            zone: self.zone.clone(),
        }
    }

    /// Returns the nanoseconds elapsed since `earlier`, saturating on overflow.
    pub fn since(&self, earlier: &Time) -> i64 {
        self.in_utc().since(&earlier.in_utc())
    }

    fn in_utc(&self) -> gostd::time::Time {
        gostd::time::Time::from_unix(self.seconds, self.nanos)
    }

    fn to_gostd(&self) -> gostd::time::Time {
        self.in_utc().within(gostd::time::Zone {
            offset: self.zone.offset,
            name: self.zone.name.text().into_owned().into(),
            local: self.zone.local,
        })
    }
}

impl Object for Time {
    fn type_name(&self) -> &'static str {
        methods::TYPE
    }

    fn methods(&self) -> &'static [Method] {
        methods::TIME
    }

    fn text(&self) -> Option<Str> {
        Some(self.shown().into())
    }

    fn go_text(&self) -> Option<Str> {
        Some(self.go_string().into())
    }

    fn equals(&self, other: &dyn Object) -> Option<bool> {
        Some(other.as_any().downcast_ref::<Time>() == Some(self))
    }

    fn as_any(&self) -> &dyn Any {
        self
    }
}

/// Parses a duration into nanoseconds, like `time.ParseDuration`. The error is Go's message.
#[inline]
pub fn parse_duration(text: &str) -> Result<i64, String> {
    gostd::time::parse_duration(text)
}

/// Formats nanoseconds like `time.Duration.String`.
#[inline]
pub fn format_duration(nanos: i64) -> String {
    gostd::time::format_duration(nanos)
}
