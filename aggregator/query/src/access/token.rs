//! The token of whoever may found the cluster from afar, and is its administrator afterwards.

use std::path::Path;

use aws_lc_rs::hmac;
use sha2::{Digest, Sha256};
use wardmesh_common::net::hex_digits;

use crate::{Error, ErrorKind};

/// Characters at least: fewer could be guessed.
const LENGTH_MIN: usize = 32;

/// Draws a token: 256 random bits as hexadecimal digits behind a prefix, by which people and scanners for secrets know it.
///
/// # Errors
/// Where the machine has no randomness.
pub fn draw(prefix: &str) -> Result<String, String> {
    let mut bytes = [0; 32];
    getrandom::fill(&mut bytes)
        .map_err(|cause| format!("the machine has no randomness: {cause}"))?;
    let digits = bytes.iter().flat_map(|byte| hex_digits(*byte)).map(char::from);
    Ok(prefix.chars().chain(digits).collect())
}

/// Derives 43 URL-safe characters for one purpose from a secret, which they do not reveal.
pub fn derive(purpose: &str, secret: &[u8]) -> String {
    let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), purpose.as_bytes());
    data_encoding::BASE64URL_NOPAD.encode(tag.as_ref())
}

/// An administrator's token that was given to the node in a file.
#[derive(Clone, PartialEq, Eq)]
pub struct AdminToken {
    hash: [u8; 32],
}

impl AdminToken {
    /// Reads the file; blanks around the token do not count.
    ///
    /// # Errors
    /// Where it cannot be read, or holds no token that is hard to guess.
    pub fn load(path: &Path) -> Result<Self, String> {
        let text = std::fs::read_to_string(path);
        let text = text.map_err(|cause| format!("{}: cannot be read: {cause}", path.display()))?;
        Self::of(text.trim()).map_err(|cause| format!("{}: {cause}", path.display()))
    }

    fn of(token: &str) -> Result<Self, String> {
        let is_plain = token.bytes().all(|byte| byte.is_ascii_graphic());
        if token.len() < LENGTH_MIN || !is_plain {
            return Err(format!("a token is {LENGTH_MIN} visible ASCII characters or more"));
        }
        Ok(Self { hash: Sha256::digest(token).into() })
    }

    /// SHA-256 of it: what the cluster keeps.
    #[must_use]
    pub const fn hash(&self) -> [u8; 32] {
        self.hash
    }
}

/// Without its hash: nobody needs to see that either.
impl std::fmt::Debug for AdminToken {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("AdminToken")
    }
}

pub fn random_secret() -> Result<String, Error> {
    draw("").map_err(|cause| Error::new(ErrorKind::Internal, cause))
}

pub fn hash(secret: &str) -> [u8; 32] {
    Sha256::digest(secret).into()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    /// Security checklist C16: no weak credentials.
    #[test]
    fn what_can_be_guessed_is_no_token() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("token");
        assert!(AdminToken::load(&file).is_err());
        let good = "0123456789abcdef0123456789abcdef";
        for (text, is_good) in [
            ("", false),
            ("admin\n", false),
            (&good[1..], false),
            ("0123 56789abcdef0123456789abcdef", false),
        ] {
            std::fs::write(&file, text).unwrap();
            assert_eq!(AdminToken::load(&file).is_ok(), is_good, "{text}");
        }
        std::fs::write(&file, format!("{good}\n")).unwrap();
        assert_eq!(AdminToken::load(&file).unwrap().hash(), <[u8; 32]>::from(Sha256::digest(good)));
    }
}
