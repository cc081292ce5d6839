//! Splits JSON documents into the items of their lists.

use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::{Deserializer, Map, Value};

use super::{Export, MAX_OBJECT_BYTES, Malformed, OVERSIZED_OBJECT};

const TRUNCATED: &str = "the JSON ends too early, so it was probably cut off";

pub(super) fn read(text: &str, export: &mut Export) -> Result<(), Malformed> {
    let mut cursor = Cursor {
        text,
        rest: text.trim_start(),
    };
    while !cursor.rest.is_empty() {
        let start = cursor;
        let mut document = Map::new();
        cursor.each_member('{', '}', |cursor| {
            let key: String = cursor.value()?;
            cursor.require(':')?;
            let value = if key == "items" && cursor.rest.starts_with('[') {
                read_items(cursor, export)?;
                Value::Null
            } else {
                cursor.value()?
            };
            document.insert(key, value);
            Ok(())
        })?;
        export
            .finish(&document.into())
            .map_err(|cause| start.error(cause))?;
    }
    Ok(())
}

fn read_items(cursor: &mut Cursor<'_>, export: &mut Export) -> Result<(), Malformed> {
    cursor.each_member('[', ']', |cursor| {
        let start = *cursor;
        export
            .add_object(&cursor.value()?)
            .map_err(|cause| start.error(cause))
    })
}

#[derive(Clone, Copy)]
struct Cursor<'a> {
    text: &'a str,
    /// The unread end of `text`, which never starts with white space.
    rest: &'a str,
}

impl Cursor<'_> {
    /// Calls `read` at the start of each member of an object or array.
    fn each_member(
        &mut self,
        open: char,
        close: char,
        mut read: impl FnMut(&mut Self) -> Result<(), Malformed>,
    ) -> Result<(), Malformed> {
        self.require(open)?;
        while !self.rest.starts_with(close) {
            read(self)?;
            if !self.rest.starts_with(close) {
                self.require(',')?;
            }
        }
        self.require(close)
    }

    fn require(&mut self, token: char) -> Result<(), Malformed> {
        match self.rest.strip_prefix(token) {
            Some(rest) => self.rest = rest.trim_start(),
            None if self.rest.is_empty() => return Err(self.error(TRUNCATED)),
            None => return Err(self.error(&format!("invalid JSON: expected `{token}`"))),
        }
        Ok(())
    }

    fn value<T: DeserializeOwned>(&mut self) -> Result<T, Malformed> {
        // Measure the value before it takes any memory.
        let mut values = Deserializer::from_str(self.rest).into_iter::<IgnoredAny>();
        values
            .next()
            .transpose()
            .map_err(|error| self.invalid(&error))?;
        let (json, rest) = self.rest.split_at(values.byte_offset());
        if json.len() > MAX_OBJECT_BYTES {
            return Err(self.error(OVERSIZED_OBJECT));
        }

        let value = serde_json::from_str(json).map_err(|error| self.invalid(&error))?;
        self.rest = rest.trim_start();
        Ok(value)
    }

    fn invalid(&self, error: &serde_json::Error) -> Malformed {
        let mut malformed = self.error(if error.is_eof() {
            TRUNCATED
        } else {
            "invalid JSON"
        });
        malformed.line += error.line().saturating_sub(1);
        malformed
    }

    fn error(&self, cause: &str) -> Malformed {
        let read = &self.text[..self.text.len() - self.rest.len()];
        Malformed {
            line: read.split('\n').count(),
            cause: cause.into(),
        }
    }
}
