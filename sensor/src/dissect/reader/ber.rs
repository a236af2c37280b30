//! Elements of ASN.1 in BER with definite lengths (ITU-T X.690 section 8.1).
//!
//! Borrowed and lazy: a dissector steps into what it wants by its tags and passes over everything
//! else by its length, so that what is on no allow-list is never looked at. One identifier octet:
//! no protocol here has tag numbers above 30.

use super::Reader;

/// INTEGER.
pub const INTEGER: u8 = 0x02;
/// OCTET STRING.
pub(crate) const OCTET_STRING: u8 = 0x04;
/// ENUMERATED.
pub(crate) const ENUMERATED: u8 = 0x0a;
/// GeneralString.
pub(crate) const GENERAL_STRING: u8 = 0x1b;
/// SEQUENCE and SEQUENCE OF.
pub const SEQUENCE: u8 = 0x30;

/// Bytes of an identifier octet with the longest length that is read.
pub const HEAD_BYTES_MAX: usize = 6;

/// An element.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Element<'a> {
    /// Its identifier octet: class, form and tag number.
    pub tag: u8,
    /// Its contents.
    pub body: &'a [u8],
}

/// Reads an identifier octet and the length of the contents; `None` where they are cut short, or the
/// length is indefinite or takes more than four bytes.
pub fn head(reader: &mut Reader<'_>) -> Option<(u8, usize)> {
    let tag = reader.u8()?;
    let length = match reader.u8()? {
        short @ 0..=0x7f => usize::from(short),
        long @ 0x81..=0x84 => {
            let bytes = reader.take(usize::from(long & 0x7f))?;
            bytes.iter().fold(0, |length, byte| length << 8 | usize::from(*byte))
        }
        _ => return None,
    };
    Some((tag, length))
}

/// The elements that follow one another, up to the first that is broken.
pub fn elements(bytes: &[u8]) -> impl Iterator<Item = Element<'_>> {
    let mut reader = Reader::new(bytes);
    let next = move || {
        let (tag, length) = head(&mut reader)?;
        Some(Element { tag, body: reader.take(length)? })
    };
    std::iter::from_fn(next).fuse()
}

/// The contents of what is reached by stepping into the first element of each tag in turn.
#[must_use]
pub fn at<'a>(bytes: &'a [u8], path: &[u8]) -> Option<&'a [u8]> {
    path.iter().try_fold(bytes, |bytes, tag| {
        elements(bytes).find(|element| element.tag == *tag).map(|element| element.body)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_lengths_in_all_definite_forms() {
        let cases: [(&[u8], Option<usize>); 8] = [
            (&[0x30, 0x7f], Some(127)),
            (&[0x30, 0x81, 0x80], Some(128)),
            (&[0x30, 0x84, 0, 1, 0, 2], Some(65_538)),
            (&[0x30, 0x80], None),
            (&[0x30, 0x85, 0, 0, 0, 0, 1], None),
            (&[0x30, 0x82, 1], None),
            (&[0x30], None),
            (&[], None),
        ];
        for (bytes, length) in cases {
            let expect = length.map(|length| (0x30, length));
            assert_eq!(head(&mut Reader::new(bytes)), expect, "{bytes:?}");
        }
    }

    #[test]
    fn steps_in_by_tags_and_stops_at_the_end() {
        let bytes = [0x30, 8, 2, 1, 5, 0xa0, 3, 4, 1, b'x', 4, 9, 1];
        assert_eq!(at(&bytes, &[0x30, 0xa0, 4]), Some(&b"x"[..]));
        assert_eq!(at(&bytes, &[0x30, 0xa1]), None);
        assert_eq!(elements(&bytes).count(), 1, "the second one is cut short");
    }
}
