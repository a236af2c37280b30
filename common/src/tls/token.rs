//! Enrolment tokens: one line that an operator pastes on a sensor's machine.
//!
//! The format is `wm1.<number>.<secret>.<pin>`. An Ed25519 key (RFC 8032) is derived from the
//! secret, and the cluster stores only its public half. Neither the stored data nor an intercepted
//! request lets an attacker redeem the token. The pin is the fingerprint of the server's CA, so
//! there is no trust on first use.

use std::fmt;
use std::str::FromStr;

use aws_lc_rs::digest::{Context, SHA256};
use aws_lc_rs::signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey};
use data_encoding::BASE64URL_NOPAD;

use super::key::{Fingerprint, PublicKey};
use super::{TlsError, unfit};

/// The token's prefix, which includes the format version.
const FORM: &str = "wm1";

/// The label for exporting a TLS session's channel binding (RFC 5705, section 4).
pub(crate) const EXPORTER_LABEL: &[u8] = b"EXPORTER-wardmesh-enrol";

/// The message that both proofs in a certificate request sign: the session's channel binding, which
/// prevents replay on another connection, and the key to be certified.
#[must_use]
pub fn statement(session: &[u8; 32], key: &PublicKey) -> Vec<u8> {
    [session, key.as_bytes()].concat()
}

/// A token that authorises a sensor to enrol.
#[derive(Clone, PartialEq, Eq)]
pub struct Token {
    /// The token's id in the cluster.
    pub number: u64,
    secret: [u8; 16],
    /// The fingerprint of the CA that must have issued the server's certificate.
    pub pin: Fingerprint,
}

/// Omits the secret.
impl fmt::Debug for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Token({}, withheld)", self.number)
    }
}

/// The error for text that is not a valid token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "this is no enrolment token: one begins with 'wm1.' and has four parts; copy all of what 'wardmesh token create' printed"
)]
pub struct NotAToken;

impl Token {
    /// Assembles a token from its parts.
    #[must_use]
    pub const fn new(number: u64, secret: [u8; 16], pin: Fingerprint) -> Self {
        Self { number, secret, pin }
    }

    /// Derives a secret's public key, which the cluster stores instead of the secret.
    ///
    /// # Errors
    /// Only if the cryptography library fails internally.
    pub fn key_of(secret: &[u8; 16]) -> Result<[u8; 32], TlsError> {
        let mut key = [0; 32];
        key.copy_from_slice(pair(secret)?.public_key().as_ref());
        Ok(key)
    }

    /// Signs `statement` with the token's key, to prove possession of the token.
    ///
    /// # Errors
    /// Only if the cryptography library fails internally.
    pub fn prove(&self, statement: &[u8]) -> Result<Vec<u8>, TlsError> {
        Ok(pair(&self.secret)?.sign(statement).as_ref().to_vec())
    }
}

/// Verifies a proof from [`Token::prove`] against the token's public key.
#[must_use]
pub fn is_proven(key: &[u8; 32], statement: &[u8], proof: &[u8]) -> bool {
    UnparsedPublicKey::new(&ED25519, key).verify(statement, proof).is_ok()
}

fn pair(secret: &[u8; 16]) -> Result<Ed25519KeyPair, TlsError> {
    let mut seed = Context::new(&SHA256);
    seed.update(b"wardmesh enrolment token v1");
    seed.update(secret);
    Ed25519KeyPair::from_seed_unchecked(seed.finish().as_ref()).map_err(unfit)
}

impl fmt::Display for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [secret, pin] =
            [&self.secret[..], &self.pin[..]].map(|part| BASE64URL_NOPAD.encode(part));
        write!(f, "{FORM}.{}.{secret}.{pin}", self.number)
    }
}

impl FromStr for Token {
    type Err = NotAToken;

    fn from_str(text: &str) -> Result<Self, NotAToken> {
        let parts: Vec<&str> = text.trim().split('.').collect();
        let [FORM, number, secret, pin] = parts[..] else { return Err(NotAToken) };
        let bytes = |part: &str| BASE64URL_NOPAD.decode(part.as_bytes()).map_err(|_| NotAToken);
        Ok(Self {
            number: number.parse().map_err(|_| NotAToken)?,
            secret: bytes(secret)?.try_into().map_err(|_| NotAToken)?,
            pin: bytes(pin)?.try_into().map_err(|_| NotAToken)?,
        })
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn a_token_round_trips_and_keeps_its_secret() {
        let token = Token::new(81_200, [7; 16], [9; 32]);
        let text = token.to_string();
        assert!(text.starts_with("wm1.81200.") && text.len() < 90, "{text}");
        assert_eq!(format!(" {text}\n").parse(), Ok(token.clone()));
        assert_eq!(format!("{token:?}"), "Token(81200, withheld)");
        for cut in [0, 3, 10, text.len() - 1] {
            assert_eq!(text[..cut].parse::<Token>(), Err(NotAToken), "{cut}");
        }
        assert!(text.replace("wm1", "wm2").parse::<Token>().is_err());
    }

    #[test]
    fn only_who_knows_the_token_proves_it() {
        let (token, other) = (Token::new(1, [7; 16], [0; 32]), Token::new(1, [8; 16], [0; 32]));
        let key = Token::key_of(&[7; 16]).unwrap();
        assert!(is_proven(&key, b"this", &token.prove(b"this").unwrap()));
        assert!(!is_proven(&key, b"that", &token.prove(b"this").unwrap()));
        assert!(!is_proven(&key, b"this", &other.prove(b"this").unwrap()));
        assert!(!is_proven(&key, b"this", b""));
    }
}
