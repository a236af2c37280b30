//! A machine's private key, its public key, and the fingerprint that identifies it.
//!
//! ECDSA over P-256 with SHA-256 (FIPS 186-5). A public key travels as an uncompressed point (SEC
//! 1, section 2.3.3).

use aws_lc_rs::digest::{SHA256, digest};
use aws_lc_rs::signature::{ECDSA_P256_SHA256_ASN1, UnparsedPublicKey};
use rcgen::{KeyPair, PKCS_ECDSA_P256_SHA256, PublicKeyData, SignatureAlgorithm, SigningKey};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use x509_parser::prelude::{FromDer, X509Certificate};

use super::{TlsError, unfit};

/// SHA-256 over a key's SubjectPublicKeyInfo (the pin of RFC 7469, section 2.4).
pub type Fingerprint = [u8; 32];

/// The length of an uncompressed P-256 point, in bytes.
const POINT_LENGTH: usize = 65;

/// Generates a P-256 key. rcgen's default curve differs between its releases.
pub(super) fn generate() -> Result<KeyPair, TlsError> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).map_err(unfit)
}

/// The fingerprint of a certificate's key; `None` if the certificate cannot be parsed.
#[must_use]
pub fn fingerprint(certificate: &CertificateDer<'_>) -> Option<Fingerprint> {
    let (_, certificate) = X509Certificate::from_der(certificate).ok()?;
    Some(hash(certificate.public_key().raw))
}

/// The fingerprints of all certificates in a PEM text, skipping any that cannot be parsed.
#[must_use]
pub fn fingerprints(text: &str) -> Vec<Fingerprint> {
    let certificates = CertificateDer::pem_slice_iter(text.as_bytes()).flatten();
    certificates.filter_map(|certificate| fingerprint(&certificate)).collect()
}

fn hash(bytes: &[u8]) -> Fingerprint {
    let mut hash = Fingerprint::default();
    hash.copy_from_slice(digest(&SHA256, bytes).as_ref());
    hash
}

/// A private key that never leaves its machine.
pub struct OwnKey(KeyPair);

impl std::fmt::Debug for OwnKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("OwnKey(withheld)")
    }
}

impl OwnKey {
    /// Generates a new key.
    ///
    /// # Errors
    /// [`TlsError::Unfit`] if the cryptography library fails.
    pub fn draw() -> Result<Self, TlsError> {
        generate().map(Self)
    }

    /// Reads the first private key of a PEM text.
    ///
    /// # Errors
    /// [`TlsError::Unfit`] if there is no private key, or it is not a P-256 key.
    pub fn from_pem(text: &str) -> Result<Self, TlsError> {
        let key = PrivateKeyDer::from_pem_slice(text.as_bytes()).map_err(unfit)?;
        let key = KeyPair::try_from(&key).map_err(unfit)?;
        if key.algorithm() != &PKCS_ECDSA_P256_SHA256 {
            return Err(unfit("the private key is none over P-256"));
        }
        Ok(Self(key))
    }

    /// The public key.
    ///
    /// # Errors
    /// Not expected for a key from [`OwnKey::draw`] or [`OwnKey::from_pem`].
    pub fn public(&self) -> Result<PublicKey, TlsError> {
        PublicKey::read(self.0.public_key_raw()).ok_or_else(|| unfit("no point of P-256"))
    }

    /// Signs the message `statement`, and returns the signature in ASN.1 DER.
    ///
    /// # Errors
    /// [`TlsError::Unfit`] if the cryptography library fails.
    pub fn sign(&self, statement: &[u8]) -> Result<Vec<u8>, TlsError> {
        self.0.sign(statement).map_err(unfit)
    }

    /// The key as PEM (PKCS #8), for a file that only its owner may read.
    #[must_use]
    pub fn to_pem(&self) -> String {
        self.0.serialize_pem()
    }
}

/// The public half of an [`OwnKey`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PublicKey([u8; POINT_LENGTH]);

impl PublicKey {
    /// Reads an uncompressed point; `None` if the length or the leading byte is wrong. Whether the
    /// point lies on the curve is checked only by [`signed`](Self::signed).
    #[must_use]
    pub fn read(bytes: &[u8]) -> Option<Self> {
        let point: [u8; POINT_LENGTH] = bytes.try_into().ok()?;
        (point[0] == 4).then_some(Self(point))
    }

    /// The key as an uncompressed point.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// The fingerprint under which the sensor registry stores this key.
    #[must_use]
    pub fn fingerprint(&self) -> Fingerprint {
        hash(&self.subject_public_key_info())
    }

    /// Verifies that `signature` was made over `statement` with the matching private key.
    #[must_use]
    pub fn signed(&self, statement: &[u8], signature: &[u8]) -> bool {
        let key = UnparsedPublicKey::new(&ECDSA_P256_SHA256_ASN1, self.0);
        key.verify(statement, signature).is_ok()
    }
}

impl PublicKeyData for PublicKey {
    fn der_bytes(&self) -> &[u8] {
        &self.0
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        &PKCS_ECDSA_P256_SHA256
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn a_key_is_known_by_what_it_signed() {
        let (own, other) = (OwnKey::draw().unwrap(), OwnKey::draw().unwrap());
        let signature = own.sign(b"this").unwrap();
        let public = own.public().unwrap();
        assert!(public.signed(b"this", &signature));
        assert!(!public.signed(b"that", &signature));
        assert!(!other.public().unwrap().signed(b"this", &signature));
        let read = OwnKey::from_pem(&own.to_pem()).unwrap();
        assert_eq!(read.public().unwrap(), public);
        assert!(!format!("{own:?}").contains("PRIVATE"));
        assert!(OwnKey::from_pem("nothing").is_err());
    }

    #[test]
    fn what_is_no_point_is_no_key() {
        assert_eq!(PublicKey::read(&[4; 64]), None);
        assert_eq!(PublicKey::read(&[3; 65]), None);
        let nowhere = PublicKey::read(&[4; 65]).unwrap();
        assert!(!nowhere.signed(b"this", &[0; 70]));
    }
}
