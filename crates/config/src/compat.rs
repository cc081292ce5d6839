//! Deprecated aliases of renamed items.

#[doc(hidden)]
#[deprecated(note = "renamed to `UnimplementedKey`")]
pub type Inert = crate::UnimplementedKey;

impl crate::Config {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `unimplemented_keys`")]
    pub fn inert(&self) -> Vec<crate::UnimplementedKey> {
        self.unimplemented_keys()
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
