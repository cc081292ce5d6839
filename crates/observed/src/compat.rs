//! Deprecated aliases of renamed items.

#[doc(hidden)]
#[deprecated(note = "renamed to `InputFormat`")]
pub type Form = crate::InputFormat;

#[doc(hidden)]
#[deprecated(note = "renamed to `DurationSummary`")]
pub type Reading = crate::DurationSummary;

impl crate::Error {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `location`")]
    pub fn place(&self, source_map: &yaml::SourceMap) -> Option<String> {
        self.location(source_map)
    }
}
