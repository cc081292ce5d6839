//! Durations in Flux specs.

use crate::Duration;

/// Parses a Go duration (`1h30m`, `1.5s`, `250ms`) into nanoseconds. Returns `None` if it is
/// invalid, negative or out of range.
pub fn duration(text: &str) -> Option<Duration> {
    gostd::time::parse_duration(text).ok()?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_read_as_go_reads_them() {
        let second = 1_000_000_000;
        assert_eq!(duration("30s"), Some(30 * second));
        assert_eq!(duration("1h30m"), Some(5400 * second));
        assert_eq!(duration("1.5h"), Some(5400 * second));
        assert_eq!(duration("10m0s"), Some(600 * second));
        assert_eq!(duration("250ms"), Some(250_000_000));
        assert_eq!(duration("0"), Some(0));
        assert_eq!(duration("0s"), Some(0));
        assert_eq!(duration(".5s"), Some(second / 2));
        assert_eq!(duration("10"), None);
        assert_eq!(duration("5d"), None);
        assert_eq!(duration("."), None);
        assert_eq!(duration("-1m"), None);
        assert_eq!(duration("9999999h"), None);
        assert_eq!(duration(""), None);
    }
}
