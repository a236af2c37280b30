//! ClickHouse's `RowBinary` format: little-endian integers, LEB128 lengths, and a flag byte before a nullable value.

use std::borrow::Cow;

pub(super) trait Value: Sized {
    fn write(&self, out: &mut Vec<u8>);

    /// Advances `input`; `None` if it is malformed.
    fn read(input: &mut &[u8]) -> Option<Self>;
}

macro_rules! integers {
    ($($type:ty),*) => {$(
        impl Value for $type {
            fn write(&self, out: &mut Vec<u8>) {
                out.extend_from_slice(&self.to_le_bytes());
            }

            fn read(input: &mut &[u8]) -> Option<Self> {
                input.split_off(..size_of::<Self>())?.try_into().ok().map(Self::from_le_bytes)
            }
        }
    )*};
}

integers!(u8, u16, u32, u64);

fn write_length(mut length: usize, out: &mut Vec<u8>) {
    while length >= 0x80 {
        out.push(length as u8 | 0x80);
        length >>= 7;
    }
    out.push(length as u8);
}

fn read_length(input: &mut &[u8]) -> Option<usize> {
    let last = input.iter().take(4).position(|byte| *byte < 0x80)?;
    let bytes = input.split_off(..=last)?;
    Some(bytes.iter().rev().fold(0, |length, byte| length << 7 | usize::from(byte & 0x7f)))
}

impl Value for Cow<'_, str> {
    fn write(&self, out: &mut Vec<u8>) {
        write_length(self.len(), out);
        out.extend_from_slice(self.as_bytes());
    }

    fn read(input: &mut &[u8]) -> Option<Self> {
        let length = read_length(input)?;
        String::from_utf8(input.split_off(..length)?.to_vec()).ok().map(Cow::Owned)
    }
}

impl<T: Value> Value for Vec<T> {
    fn write(&self, out: &mut Vec<u8>) {
        write_length(self.len(), out);
        self.iter().for_each(|value| value.write(out));
    }

    fn read(input: &mut &[u8]) -> Option<Self> {
        (0..read_length(input)?).map(|_| T::read(input)).collect()
    }
}

impl<T: Value> Value for Option<T> {
    fn write(&self, out: &mut Vec<u8>) {
        out.push(self.is_none().into());
        self.iter().for_each(|value| value.write(out));
    }

    fn read(input: &mut &[u8]) -> Option<Self> {
        if u8::read(input)? == 0 { T::read(input).map(Some) } else { Some(None) }
    }
}

impl<A: Value, B: Value> Value for (A, B) {
    fn write(&self, out: &mut Vec<u8>) {
        self.0.write(out);
        self.1.write(out);
    }

    fn read(input: &mut &[u8]) -> Option<Self> {
        Some((A::read(input)?, B::read(input)?))
    }
}
