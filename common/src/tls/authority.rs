//! A certificate authority that signs identities: sensors' at their enrolment, and the nodes' own.
//!
//! Keys are ECDSA P-256 where they are made here; an authority that is brought may have any that rustls knows.

use std::path::PathBuf;
use std::time::Duration;

use pem::{EncodeConfig, LineEnding, Pem};
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, KeyPair,
    KeyUsagePurpose, PublicKeyData, SanType, date_time_ymd,
};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use x509_parser::prelude::{FromDer, X509Certificate};

use super::issuer::Issuer;
use super::key::{Fingerprint, fingerprint, generate};
use super::{
    Identity, Principal, TlsError, Validity, certificates, private_key, server_name, unfit,
};

/// How long what is signed for a running mesh may be used.
pub const LIFE: Duration = Duration::from_secs(30 * 24 * 60 * 60);

/// The PEM files of an authority.
#[derive(Clone, Debug, PartialEq, Eq, serde::Deserialize, serde::Serialize)]
#[serde(deny_unknown_fields)]
pub struct AuthorityFiles {
    /// The CA certificate.
    pub certificate: PathBuf,
    /// Its private key (PKCS #8, SEC 1 or PKCS #1).
    pub key: PathBuf,
    /// Further CAs to accept during a rotation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trusted: Option<PathBuf>,
}

/// Signs certificates of one purpose: sensors' ingest, or the nodes among each other.
pub struct Authority {
    issuer: Issuer,
    certificate: CertificateDer<'static>,
    fingerprint: Fingerprint,
    others: Vec<CertificateDer<'static>>,
}

impl std::fmt::Debug for Authority {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Authority(key withheld)")
    }
}

/// A signed identity as PEM texts, ready to be written to three files.
#[derive(Clone)]
pub struct Issued {
    /// The certificate chain, leaf first.
    pub certificate: String,
    /// Its private key (PKCS #8).
    pub key: String,
    /// The certificates of the authorities that it accepts.
    pub authority: String,
    identity: Identity,
}

impl Issued {
    /// The identity without the way over files.
    #[must_use]
    pub fn identity(&self) -> Identity {
        self.identity.clone()
    }
}

impl std::fmt::Debug for Issued {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Issued(key withheld)")
    }
}

/// Certificates (X.509, DER) as PEM.
#[must_use]
pub fn to_pem<D: AsRef<[u8]>>(certificates: &[D]) -> String {
    let form = EncodeConfig::new().set_line_ending(LineEnding::LF);
    let text = |der: &D| pem::encode_config(&Pem::new("CERTIFICATE", der.as_ref()), form);
    certificates.iter().map(text).collect()
}

fn limit(params: &mut CertificateParams, Validity { from, until }: Validity) {
    let [from, until] = [from, until].map(|at| Duration::from_nanos(at.as_nanos()));
    params.not_before = date_time_ymd(1970, 1, 1) + from;
    params.not_after = date_time_ymd(1970, 1, 1) + until;
}

impl Authority {
    /// Makes a new authority with a fresh key.
    ///
    /// # Errors
    /// [`TlsError::Unfit`] where the machine has no randomness.
    pub fn new(name: &str) -> Result<Self, TlsError> {
        Self::draw(name).map(|(authority, _)| authority)
    }

    /// The same, and its private key as PEM (PKCS #8), for who keeps it.
    ///
    /// # Errors
    /// As [`new`](Self::new).
    pub fn draw(name: &str) -> Result<(Self, String), TlsError> {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, name);
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        let key = generate()?;
        let certificate = params.self_signed(&key).map_err(unfit)?.der().clone();
        let text = key.serialize_pem();
        Ok((Self::of(certificate, key, Vec::new())?, text))
    }

    /// Reads an authority that somebody else made, such as cert-manager.
    ///
    /// # Errors
    /// [`TlsError`], which names the file.
    pub fn load(files: &AuthorityFiles) -> Result<Self, TlsError> {
        let certificate = certificates(&files.certificate)?.remove(0);
        let key = KeyPair::try_from(&private_key(&files.key)?).map_err(unfit)?;
        let others = files.trusted.as_deref().map(certificates).transpose()?;
        Self::of(certificate, key, others.unwrap_or_default())
    }

    fn of(
        certificate: CertificateDer<'static>,
        key: KeyPair,
        others: Vec<CertificateDer<'static>>,
    ) -> Result<Self, TlsError> {
        let (_, read) = X509Certificate::from_der(&certificate).map_err(unfit)?;
        if !read.is_ca() {
            return Err(unfit("the certificate is no authority's (CA:TRUE is missing)"));
        }
        if read.public_key().subject_public_key.data != key.der_bytes() {
            return Err(unfit("the key is not the one of the authority's certificate"));
        }
        let issuer = Issuer::new(read.subject().as_raw(), key);
        let fingerprint = fingerprint(&certificate).ok_or_else(|| unfit("it has no key"))?;
        Ok(Self { issuer, certificate, fingerprint, others })
    }

    /// By what a token names it.
    #[must_use]
    pub const fn fingerprint(&self) -> Fingerprint {
        self.fingerprint
    }

    /// Its certificate.
    #[must_use]
    pub const fn certificate(&self) -> &CertificateDer<'static> {
        &self.certificate
    }

    /// All authorities whose certificates are accepted, this one first.
    #[must_use]
    pub fn accepted(&self) -> Vec<CertificateDer<'static>> {
        std::iter::once(&self.certificate).chain(&self.others).cloned().collect()
    }

    /// Signs a new key for `principal`, without an end. A node may serve and dial, a sensor may only dial.
    ///
    /// # Errors
    /// [`TlsError::Unfit`] where the name cannot stand in a certificate.
    pub fn issue(&self, principal: &Principal) -> Result<Issued, TlsError> {
        self.issue_for(principal, None)
    }

    /// The same for a time.
    ///
    /// # Errors
    /// As [`issue`](Self::issue).
    pub fn issue_for(
        &self,
        principal: &Principal,
        validity: Option<Validity>,
    ) -> Result<Issued, TlsError> {
        let key = generate()?;
        let chain = self.certify(principal, &key, validity)?;
        let accepted = self.accepted();
        Ok(Issued {
            certificate: to_pem(&chain),
            key: key.serialize_pem(),
            authority: to_pem(&accepted),
            identity: Identity::new(chain, PrivateKeyDer::from(key), accepted)?,
        })
    }

    /// Signs a trial certificate and verifies it as a peer would. The clock plays no part.
    ///
    /// # Errors
    /// [`TlsError::Unfit`] if peers would reject it.
    pub fn verify(&self, principal: &Principal) -> Result<(), TlsError> {
        let trial = self.issue(principal)?.identity;
        let (Some(leaf), Some(validity)) = (trial.chain.first(), trial.validity()) else {
            return Err(unfit("a certificate signed by this CA cannot be read"));
        };
        let at = UnixTime::since_unix_epoch(Duration::from_nanos(validity.from.as_nanos()));
        let verifier = trial.clients().build().map_err(unfit)?;
        verifier.verify_client_cert(leaf, &[], at).map(drop).map_err(|cause| {
            unfit(format!(
                "peers would reject certificates signed by this CA ({cause}); use a CA without \
                 name constraints"
            ))
        })
    }

    /// Signs a new key for an HTTPS server of these names, until then: certificate chain and key as PEM.
    ///
    /// # Errors
    /// [`TlsError::Unfit`] where one is no DNS name.
    pub fn issue_server(
        &self,
        names: &[String],
        validity: Validity,
    ) -> Result<(String, String), TlsError> {
        let mut params = CertificateParams::new(names.to_vec()).map_err(unfit)?;
        limit(&mut params, validity);
        params.distinguished_name.push(DnType::CommonName, "wardmesh-api");
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        let key = generate()?;
        let leaf = self.issuer.sign(&params, &key)?;
        Ok((to_pem(&[&leaf, &self.certificate]), key.serialize_pem()))
    }

    /// Signs the key of `principal`: its certificate, and this authority's, by which who has only a
    /// fingerprint knows it.
    ///
    /// # Errors
    /// As [`issue`](Self::issue).
    pub fn certify(
        &self,
        principal: &Principal,
        key: &impl PublicKeyData,
        validity: Option<Validity>,
    ) -> Result<Vec<CertificateDer<'static>>, TlsError> {
        let mut params = CertificateParams::default();
        if let Some(validity) = validity {
            limit(&mut params, validity);
        }
        params.distinguished_name.push(DnType::CommonName, "wardmesh");
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
        let uri = principal.to_string().try_into().map_err(unfit)?;
        params.subject_alt_names = vec![SanType::URI(uri)];
        if matches!(principal, Principal::Node { .. }) {
            params.extended_key_usages.push(ExtendedKeyUsagePurpose::ServerAuth);
            let name = server_name(principal.cluster()).try_into().map_err(unfit)?;
            params.subject_alt_names.push(SanType::DnsName(name));
        }
        let leaf = self.issuer.sign(&params, key)?;
        Ok(vec![leaf, self.certificate.clone()])
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::id::{SensorId, TenantId};

    #[test]
    fn issues_what_it_is_asked_for() {
        let authority = Authority::new("test").unwrap();
        let sensor = Principal::Sensor {
            cluster: "demo".into(),
            tenant: TenantId::default_tenant(),
            sensor: SensorId([5; 16]),
        };
        let node = Principal::Node { cluster: "demo".into(), node: 7 };
        for principal in [sensor, node] {
            let issued = authority.issue(&principal).unwrap();
            let identity = issued.identity();
            assert_eq!(identity.principal(), Ok(principal));
            identity.server(super::super::INGEST_ALPN).unwrap();
            identity.client(super::super::INGEST_ALPN).unwrap();
            assert!(!format!("{issued:?}").contains("PRIVATE"));
        }
    }

    #[test]
    fn generated_keys_are_p256() {
        let (authority, own) = Authority::draw("test").unwrap();
        let issued = authority.issue(&Principal::Node { cluster: "demo".into(), node: 7 }).unwrap();
        for text in [&own, &issued.key] {
            let key = KeyPair::from_pem(text).unwrap();
            assert_eq!(key.algorithm(), &rcgen::PKCS_ECDSA_P256_SHA256);
        }
    }

    #[test]
    fn an_authority_is_read_back_from_its_files() {
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str| folder.path().join(name);
        let (made, key) = Authority::draw("ours").unwrap();
        let other = Authority::new("next").unwrap();
        std::fs::write(file("ca.pem"), to_pem(&made.accepted())).unwrap();
        std::fs::write(file("ca.key"), &key).unwrap();
        std::fs::write(file("next.pem"), to_pem(&other.accepted())).unwrap();
        let files = |certificate: &str| AuthorityFiles {
            certificate: file(certificate),
            key: file("ca.key"),
            trusted: Some(file("next.pem")),
        };
        let read = Authority::load(&files("ca.pem")).unwrap();
        assert_eq!(read.fingerprint(), made.fingerprint());
        assert_eq!(read.accepted(), [made.certificate().clone(), other.certificate().clone()]);
        let node = Principal::Node { cluster: "demo".into(), node: 7 };
        let identity = read.issue(&node).unwrap().identity();
        assert_eq!(identity.principal(), Ok(node.clone()));
        let refused = Authority::load(&files("next.pem")).unwrap_err().to_string();
        assert!(refused.contains("not the one"), "{refused}");
        std::fs::write(file("leaf.pem"), made.issue(&node).unwrap().certificate).unwrap();
        let refused = Authority::load(&files("leaf.pem")).unwrap_err().to_string();
        assert!(refused.contains("no authority"), "{refused}");
    }
}
