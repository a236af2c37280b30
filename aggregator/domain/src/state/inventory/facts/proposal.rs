//! The abstract syntaxes of one DICOM association as one short value, such as `d5.1.4.31 s2 s88.67`.

use crate::state::inventory::evidence::VALUE_LENGTH_MAX;

const STANDARD: &str = "1.2.840.10008.";
const STORAGE: &str = "5.1.4.1.1.";
const VERIFICATION: &str = "1.1";

/// Stands for a list that is too long to store.
const MANY: &str = "many";

const SYNTAXES_MAX: usize = 48;

/// Writes the standard syntaxes, sorted and without verification, into `buffer`.
pub(super) fn abbreviate<'a, 'b>(
    syntaxes: impl Iterator<Item = &'a str>,
    buffer: &'b mut [u8; VALUE_LENGTH_MAX],
) -> &'b str {
    let (mut distinct, mut count) = ([(0, ""); SYNTAXES_MAX], 0);
    let standard = syntaxes.filter_map(|uid| uid.strip_prefix(STANDARD));
    for uid in standard.filter(|uid| *uid != VERIFICATION) {
        let short = uid.strip_prefix(STORAGE).map_or((b'd', uid), |rest| (b's', rest));
        if !distinct[..count].contains(&short) {
            let Some(free) = distinct.get_mut(count) else { return MANY };
            (*free, count) = (short, count + 1);
        }
    }
    distinct[..count].sort_unstable();
    let mut length = 0;
    for (prefix, uid) in &distinct[..count] {
        let end = length + uid.len() + 2;
        let Some([first, rest @ .., last]) = buffer.get_mut(length..end) else { return MANY };
        rest.copy_from_slice(uid.as_bytes());
        (*first, *last, length) = (*prefix, b' ', end);
    }
    str::from_utf8(&buffer[..length]).unwrap_or_default().trim_end()
}
