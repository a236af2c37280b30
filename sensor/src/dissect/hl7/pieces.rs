//! Finds one piece of delimited bytes, eight bytes at a time.
//!
//! Segments have runs of empty fields, where both a loop over bytes and a search for each separator are slow.

const ONES: u64 = u64::from_le_bytes([1; 8]);
const LOW_BITS: u64 = 0x7f * ONES;

/// Piece `index`, from 0; empty if there are fewer.
#[inline]
pub(super) fn piece(bytes: &[u8], separator: u8, index: usize) -> &[u8] {
    let rest = match index.checked_sub(1) {
        None => Some(bytes),
        Some(skipped) => position(bytes, separator, skipped).and_then(|at| bytes.get(at + 1..)),
    };
    let rest = rest.unwrap_or_default();
    position(rest, separator, 0).and_then(|end| rest.get(..end)).unwrap_or(rest)
}

/// The offset of the separator that follows `skipped` others.
#[inline(always)]
fn position(bytes: &[u8], separator: u8, mut skipped: usize) -> Option<usize> {
    let (words, tail) = bytes.as_chunks::<8>();
    for (at, word) in words.iter().enumerate() {
        let differences = u64::from_le_bytes(*word) ^ (u64::from(separator) * ONES);
        // The top bit of each byte that is zero. No sum carries into the next byte.
        let marks = !(((differences & LOW_BITS) + LOW_BITS) | differences | LOW_BITS);
        let count = ((marks >> 7).wrapping_mul(ONES) >> 56) as usize;
        if count > skipped {
            let marks = (0..skipped).fold(marks, |marks, _| marks & (marks - 1));
            return Some(8 * at + marks.trailing_zeros() as usize / 8);
        }
        skipped -= count;
    }
    let mut offsets = (8 * words.len()..).zip(tail).filter(|(_, byte)| **byte == separator);
    offsets.nth(skipped).map(|(at, _)| at)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn agrees_with_split_wherever_the_separators_are() {
        // The fillers differ from the separator in one bit each.
        for filler in [b'}', b'|' | 0x80] {
            for pattern in 1..1_u32 << 13 {
                let byte = |at| if pattern >> at & 1 == 1 { b'|' } else { filler };
                let end: Vec<_> = (0..pattern.ilog2()).map(byte).collect();
                let bytes = [&b"OBX|1"[..], &end].concat();
                for index in (0..15).chain([usize::MAX]) {
                    let expected = bytes.split(|byte| *byte == b'|').nth(index);
                    assert_eq!(piece(&bytes, b'|', index), expected.unwrap_or_default());
                }
            }
        }
    }
}
