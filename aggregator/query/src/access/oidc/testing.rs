//! For tests: an identity provider with keys of its own.

#![allow(clippy::unwrap_used)]

use std::path::Path;

use jsonwebtoken::jwk::{Jwk, JwkSet};
use jsonwebtoken::{Algorithm, EncodingKey, Header, encode};
use serde_json::Value;

use super::OidcConfig;

pub(crate) const ISSUER: &str = "https://login.example";
pub(crate) const AUDIENCE: &str = "wardmesh";

/// Signs tokens with the key of a name.
pub struct Issuer {
    pub key: EncodingKey,
    pub id: String,
}

impl Issuer {
    pub fn new(id: &str) -> Self {
        let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
        Self { key: EncodingKey::from_ec_der(&key.serialize_der()), id: id.to_owned() }
    }

    pub fn public(&self) -> Jwk {
        let mut key = Jwk::from_encoding_key(&self.key, Algorithm::ES256).unwrap();
        key.common.key_id = Some(self.id.clone());
        key
    }

    pub fn sign(&self, claims: &Value) -> String {
        let header = Header { kid: Some(self.id.clone()), ..Header::new(Algorithm::ES256) };
        encode(&header, claims, &self.key).unwrap()
    }

    /// Writes the keys of some and says how they are used.
    pub fn publish(folder: &Path, issuers: &[&Self]) -> OidcConfig {
        let jwks = folder.join("jwks.json");
        let keys = JwkSet { keys: issuers.iter().map(|issuer| issuer.public()).collect() };
        std::fs::write(&jwks, serde_json::to_vec(&keys).unwrap()).unwrap();
        OidcConfig {
            issuer: ISSUER.to_owned(),
            audience: AUDIENCE.to_owned(),
            jwks,
            role_claim: "realm.roles".to_owned(),
            site_claim: Some("sites".to_owned()),
            name_claim: "email".to_owned(),
            ..OidcConfig::default()
        }
    }
}
