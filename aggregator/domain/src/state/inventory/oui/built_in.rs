//! The IEEE registry of this build, which `build.rs` packs. It is an input of `apply`.

/// Sorted rows: a block's digits padded with spaces, the start of its name (little-endian), and the name's length.
static ROWS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/oui-rows"));
static NAMES: &str = include_str!(concat!(env!("OUT_DIR"), "/oui-names"));

const DIGITS_MAX: usize = 9;
const ROW_BYTES: usize = DIGITS_MAX + 5;

/// The registrant of exactly this block, given in capital hexadecimal digits.
pub(super) fn registrant(digits: &str) -> Option<&'static str> {
    let mut key = [b' '; DIGITS_MAX];
    key.get_mut(..digits.len())?.copy_from_slice(digits.as_bytes());
    let (rows, _) = ROWS.as_chunks::<ROW_BYTES>();
    let place = rows.binary_search_by(|row| row[..DIGITS_MAX].cmp(&key)).ok()?;
    let [.., a, b, c, d, length] = *rows.get(place)?;
    let start = u32::from_le_bytes([a, b, c, d]) as usize;
    NAMES.get(start..start + usize::from(length))
}

#[test]
fn every_block_has_the_registrant_that_the_releases_looked_up() {
    let released = |digits: &str| {
        let known = oui_data::lookup(digits).filter(|known| known.oui().len() == digits.len());
        known.map(oui_data::OuiData::organization)
    };
    assert_eq!(ROWS.len(), oui_data::OUI_ENTRIES.len() * ROW_BYTES);
    for block in oui_data::OUI_ENTRIES.keys() {
        assert!(registrant(block).is_some(), "{block}");
        let address = format!("{block:0<9}");
        for digits in [6, 7, 9].map(|length| &address[..length]) {
            assert_eq!(registrant(digits), released(digits), "{digits}");
        }
    }
}
