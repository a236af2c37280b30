//! The HTTPS certificate. `serve` renews the one that it issued, and only checks the hospital's.

use std::path::Path;

use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::ParsedCertificate;
use rustls::sign::CertifiedKey;
use wardmesh_api::tls::TlsFiles;
use wardmesh_common::clock;
use wardmesh_common::time::Timestamp;
use wardmesh_common::tls::Validity;
use wardmesh_common::tls::key::fingerprints;
use wardmesh_sensor::enrolment::is_due;

use super::directory::{AUTHORITY, Directory};
use crate::commands::prelude::*;
use crate::commands::system::certs;

/// The name of every CA that `serve` has created for its API.
const ISSUER: &[u8] = b"wardmesh api";

pub(super) fn own_files(directory: &Directory) -> TlsFiles {
    let file = |name| directory.path(AUTHORITY).join(name);
    TlsFiles { certificate: file("api.pem"), key: file("api.key") }
}

/// Whether the first certificate of a file is valid for a DNS name or an IP address.
pub(super) fn covers(file: &Path, name: &str) -> bool {
    let verify = || {
        let leaf = CertificateDer::from_pem_file(file).ok()?;
        let parsed = ParsedCertificate::try_from(&leaf).ok()?;
        rustls::client::verify_server_name(&parsed, &ServerName::try_from(name).ok()?).ok()
    };
    verify().is_some()
}

/// Whether a file of certificates has the CA of another file in its chain.
pub(super) fn has_issuer(chain: &Path, ca: &Path) -> bool {
    let keys = |file| fingerprints(&std::fs::read_to_string(file).unwrap_or_default());
    keys(ca).first().is_some_and(|key| keys(chain).contains(key))
}

/// Pasted certificates and their key, with the key's own certificate first. No error quotes the text.
pub(super) fn in_order(pem: &str) -> anyhow::Result<String> {
    const BEGIN: &str = "-----BEGIN ";
    anyhow::ensure!(
        !pem.contains("ENCRYPTED"),
        "a passphrase protects the private key: remove it with 'openssl pkey -in KEY'"
    );
    anyhow::ensure!(
        !pem.contains("BEGIN PKCS7"),
        "this is a PKCS #7 bundle: convert it with 'openssl pkcs7 -print_certs -in FILE'"
    );
    let blocks = Vec::from_iter(
        pem.split(BEGIN).skip(1).map(|rest| format!("{BEGIN}{}\n", rest.trim_end())),
    );
    let (mut chain, others): (Vec<_>, Vec<_>) =
        blocks.into_iter().partition(|block| block.starts_with("-----BEGIN CERTIFICATE-"));
    anyhow::ensure!(
        !chain.is_empty(),
        "there is no certificate in PEM: convert a .pfx file with 'openssl pkcs12 -noenc -in FILE'"
    );
    let others = others.concat();
    let key = PrivateKeyDer::from_pem_slice(others.as_bytes())
        .ok()
        .context("there is no private key in PEM")?;
    let provider = rustls::crypto::aws_lc_rs::default_provider();
    anyhow::ensure!(
        provider.key_provider.load_private_key(key.clone_key()).is_ok(),
        "the private key is damaged, or is not RSA of 2048 bits or more, ECDSA or Ed25519"
    );
    let fits = |block: &String| {
        CertificateDer::from_pem_slice(block.as_bytes())
            .is_ok_and(|one| CertifiedKey::from_der(vec![one], key.clone_key(), &provider).is_ok())
    };
    let place = chain
        .iter()
        .position(fits)
        .context("the private key belongs to none of the certificates")?;
    // A chain from the root down has the issuers before the server's certificate.
    chain[..=place].reverse();
    Ok(chain.concat() + &others)
}

/// Fails unless the certificate fits its key and is valid now.
pub(super) fn check(files: &TlsFiles) -> anyhow::Result<Validity> {
    files.load().map_err(anyhow::Error::msg)?;
    let validity =
        Validity::in_file(&files.certificate).context("the certificate cannot be read")?;
    let [from, until] = [validity.from, validity.until].map(|at| at.to_rfc3339_millis());
    anyhow::ensure!(
        (validity.from..validity.until).contains(&clock::now()),
        "by this machine's clock the certificate is not valid: it lasts from {from:.10} to {until:.10}"
    );
    Ok(validity)
}

/// Issues the API's certificate if it is missing, damaged, due or lacks a name. One from another CA stays.
///
/// `earliest` is the time if the clock is wrongly ahead. Browsers must accept the certificate then too.
pub(super) fn mend(
    directory: &Directory,
    names: &[String],
    earliest: Timestamp,
) -> anyhow::Result<()> {
    let files = own_files(directory);
    let authority = directory.path(AUTHORITY);
    let is_from_the_ca = has_issuer(&files.certificate, &authority.join("api-ca.pem"));
    let is_foreign =
        |leaf: CertificateDer<'_>| !leaf.windows(ISSUER.len()).any(|part| part == ISSUER);
    if !is_from_the_ca && CertificateDer::from_pem_file(&files.certificate).is_ok_and(is_foreign) {
        return Ok(());
    }
    // No certificate covers a host name that is not a DNS name.
    let names: Vec<_> =
        names.iter().filter(|name| certs::parse_host(name).is_ok()).cloned().collect();
    let is_fit = is_from_the_ca
        && check(&files).is_ok_and(|validity| !is_due(validity, earliest))
        && names.iter().all(|name| covers(&files.certificate, name));
    if is_fit { Ok(()) } else { certs::renew(&authority, &names, earliest, &mut std::io::sink()) }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn a_pasted_chain_is_put_in_order_or_refused_with_its_cause() {
        let [root, middle, own] = ["root", "middle", "own"]
            .map(|name| rcgen::generate_simple_self_signed([name.to_owned()]).unwrap());
        let key = own.signing_key.serialize_pem();
        let stranger = rcgen::KeyPair::generate().unwrap().serialize_pem();
        let [root, middle, own] = [root, middle, own].map(|one| one.cert.pem());
        let right = format!("{own}{middle}{root}{key}");
        for pasted in [&right, &format!("Bag Attributes\n{key}{root}{middle}{own}")] {
            assert_eq!(in_order(pasted).unwrap(), right);
        }
        for (pasted, cause) in [
            (own.clone(), "no private key"),
            (key.clone(), "no certificate"),
            (own.clone() + &stranger, "belongs to none"),
            (own + &key.replace("PRIVATE", "ENCRYPTED PRIVATE"), "passphrase"),
        ] {
            assert!(in_order(&pasted).unwrap_err().to_string().contains(cause), "{cause}");
        }
    }

    #[test]
    fn only_its_own_certificate_is_renewed_and_only_when_needed() {
        let folder = tempfile::tempdir().unwrap();
        let directory = Directory::open(folder.path()).unwrap();
        directory.prepare_credentials().unwrap();
        let files = own_files(&directory);
        let is_renewed_for = |name: &str| {
            let before = std::fs::read(&files.certificate).ok();
            mend(&directory, &[name.to_owned()], clock::now()).unwrap();
            std::fs::read(&files.certificate).ok() != before
        };
        assert!(is_renewed_for("a.example.org") && !is_renewed_for("a.example.org"));
        assert!(is_renewed_for("192.0.2.1") && covers(&files.certificate, "192.0.2.1"));
        std::fs::write(&files.key, "damaged").unwrap();
        assert!(is_renewed_for("192.0.2.1"));
        let now = clock::now();
        let ahead = now.plus(std::time::Duration::from_hours(24 * 3_650));
        clock::substitute(Some(std::rc::Rc::new(move || ahead)));
        assert!(is_renewed_for("192.0.2.1"));
        mend(&directory, &["192.0.2.1".to_owned()], now).unwrap();
        assert!(check(&files).unwrap().from < now, "valid on both sides of an unconfirmed step");
        assert!(is_renewed_for("192.0.2.1"), "and of the usual length once it is confirmed");
        clock::substitute(None);
        assert!(is_renewed_for("192.0.2.1") && check(&files).is_ok());

        let hospital = rcgen::generate_simple_self_signed(["b.example.org".to_owned()]).unwrap();
        std::fs::write(&files.certificate, hospital.cert.pem()).unwrap();
        assert!(!is_renewed_for("192.0.2.1"));
    }
}
