//! The key that every node has in a file. It protects local accounts in the log, in snapshots and in backups.

use aws_lc_rs::aead::{AES_256_GCM, Aad, NONCE_LEN, Nonce, RandomizedNonceKey};
use aws_lc_rs::hmac;
use data_encoding::BASE64URL_NOPAD;
use std::path::Path;

use super::AdminToken;

/// The key of `http.account_key`.
#[derive(Clone)]
pub struct AccountKey([u8; 32]);

impl AccountKey {
    /// Reads a file that has the form of an admin token's.
    ///
    /// # Errors
    /// The file cannot be read, or holds too little.
    pub fn load(path: &Path) -> Result<Self, String> {
        AdminToken::load(path)?;
        let text = std::fs::read_to_string(path).map_err(|cause| cause.to_string())?;
        Ok(Self::of(text.trim()))
    }

    /// The plain hash is not the key, because the cluster stores that of an admin token.
    pub fn of(text: &str) -> Self {
        Self(keyed(text.as_bytes(), "account key"))
    }

    /// A key for one purpose.
    pub(super) fn subkey(&self, purpose: &str) -> [u8; 32] {
        keyed(&self.0, purpose)
    }

    /// A keyed hash of a text.
    pub fn tag(&self, purpose: &str, text: &str) -> String {
        BASE64URL_NOPAD.encode(&keyed(&self.subkey(purpose), text))
    }

    /// Tells keys apart without revealing them.
    pub fn fingerprint(&self) -> String {
        format!("{:.12}", self.tag("fingerprint", ""))
    }

    /// Encrypts bytes so that they open only for the same `owner`.
    pub(crate) fn seal(&self, owner: &str, bytes: &[u8]) -> Option<String> {
        let mut sealed = bytes.to_vec();
        let nonce = self.cipher()?.seal_in_place_append_tag(Aad::from(owner), &mut sealed).ok()?;
        Some(BASE64URL_NOPAD.encode(&[nonce.as_ref().as_slice(), &sealed].concat()))
    }

    pub fn open(&self, owner: &str, sealed: &str) -> Option<Vec<u8>> {
        let mut bytes = BASE64URL_NOPAD.decode(sealed.as_bytes()).ok()?;
        let (nonce, rest) = bytes.split_first_chunk_mut::<NONCE_LEN>()?;
        let opened = self.cipher()?.open_in_place(Nonce::from(&*nonce), Aad::from(owner), rest);
        opened.ok().map(|plain| plain.to_vec())
    }

    fn cipher(&self) -> Option<RandomizedNonceKey> {
        RandomizedNonceKey::new(&AES_256_GCM, &self.subkey("seeds")).ok()
    }
}

fn keyed(key: &[u8], text: &str) -> [u8; 32] {
    let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), text.as_bytes());
    std::array::from_fn(|at| tag.as_ref()[at])
}

impl std::fmt::Debug for AccountKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("AccountKey")
    }
}

#[test]
fn a_sealed_seed_opens_only_with_its_key_and_for_its_owner() {
    let (key, other) = (AccountKey::of("one"), AccountKey::of("two"));
    let sealed = key.seal("a", b"seed").unwrap_or_default();
    assert_eq!(key.open("a", &sealed).as_deref(), Some(&b"seed"[..]));
    assert_eq!(
        [key.open("b", &sealed), other.open("a", &sealed), key.open("a", "")],
        [None, None, None]
    );
}
