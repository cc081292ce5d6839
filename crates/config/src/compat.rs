//! Deprecated aliases of renamed items.

#[doc(hidden)]
#[deprecated(note = "every key has an effect")]
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Inert {
    pub key: &'static str,
    pub why: &'static str,
    pub span: yaml::Span,
}

impl crate::Config {
    #[doc(hidden)]
    #[deprecated(note = "every key has an effect")]
    #[allow(deprecated)]
    pub fn inert(&self) -> Vec<Inert> {
        Vec::new()
    }
}

impl crate::Ignore {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `is_expired`")]
    pub fn is_over(&self, today: crate::Date) -> bool {
        self.is_expired(today)
    }
}

impl<T> crate::Spanned<T> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `detached`")]
    pub fn made(value: T) -> Self {
        Self::detached(value)
    }
}
