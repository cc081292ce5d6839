//! The operating system's random source.

use gotmpl::{Context, Failure};

use super::Rendering;

/// Whether the render uses real random values and the real time.
pub(super) fn is_enabled(cx: &Context<'_>) -> bool {
    cx.host::<Rendering>()
        .is_some_and(|host| host.system_entropy)
}

/// Returns random bytes.
pub(super) fn bytes(count: usize) -> Result<Vec<u8>, Failure> {
    let mut bytes = vec![0; count];
    getrandom::fill(&mut bytes).map_err(unavailable)?;
    Ok(bytes)
}

/// Returns a uniformly distributed number below `bound`, which must be positive.
pub(super) fn below(bound: u64) -> Result<u64, Failure> {
    loop {
        let number = getrandom::u64().map_err(unavailable)?;
        // The incomplete last interval would favour small results.
        if number < u64::MAX - u64::MAX % bound {
            return Ok(number % bound);
        }
    }
}

/// Returns uniformly distributed characters from an alphabet of 1 to 256 bytes.
pub(super) fn letters(alphabet: &[u8], count: usize) -> Result<Vec<u8>, Failure> {
    let mask = alphabet.len().next_power_of_two() - 1;
    let mut letters: Vec<u8> = Vec::with_capacity(count);
    while letters.len() < count {
        let draws = bytes(count - letters.len())?.into_iter();
        letters.extend(draws.filter_map(|byte| alphabet.get(usize::from(byte) & mask)));
    }
    Ok(letters)
}

/// Permutes `items` uniformly.
pub(super) fn shuffle<T>(items: &mut [T]) -> Result<(), Failure> {
    for last in (1..items.len()).rev() {
        items.swap(last, below(last as u64 + 1)? as usize);
    }
    Ok(())
}

fn unavailable(error: getrandom::Error) -> Failure {
    format!("cannot read the system's random source: {error}").into()
}
