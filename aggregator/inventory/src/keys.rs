//! Keys of a fixed size, by which texts are sorted and identified.

use sha2::{Digest, Sha256};

/// Texts that agree in this many bytes are ordered by device ID.
pub const KEY_LENGTH: usize = 64;

pub type Key = [u8; KEY_LENGTH];

/// A key that ignores ASCII case and sorts numbers by value: `9.2` before `10.1`.
pub fn natural_key(text: &str) -> Key {
    let (mut key, mut length, mut rest) = ([0; KEY_LENGTH], 0, text.as_bytes());
    let mut append = |byte: u8| {
        key.get_mut(length).into_iter().for_each(|free| *free = byte);
        length += 1;
    };
    while let [first, others @ ..] = rest {
        if first.is_ascii_digit() {
            let zeros = rest.iter().take_while(|byte| **byte == b'0').count();
            let digits = rest[zeros..].iter().take_while(|byte| byte.is_ascii_digit()).count();
            append(b'0');
            append(digits as u8);
            rest[zeros..zeros + digits].iter().copied().for_each(&mut append);
            rest = &rest[zeros + digits..];
        } else {
            append(first.to_ascii_lowercase());
            rest = others;
        }
    }
    key
}

/// The key of a row's ID. Watches store it.
pub fn key_of(id: &str) -> u128 {
    Sha256::digest(id).iter().take(16).fold(0, |key, byte| key << 8 | u128::from(*byte))
}
