//! Tests which client certificates a node refuses, also during a CA rotation, and that TLS sessions
//! cannot be resumed.
#![allow(clippy::unwrap_used)]

use std::sync::Arc;
use std::time::Duration;

use data_encoding::BASE64;
use rcgen::{
    BasicConstraints, CertificateParams, ExtendedKeyUsagePurpose, GeneralSubtree, IsCa, Issuer,
    KeyPair, KeyUsagePurpose, NameConstraints, SanType, date_time_ymd,
};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use rustls::server::ServerSessionMemoryCache;
use rustls::{
    ClientConfig, ClientConnection, HandshakeKind, ServerConfig, ServerConnection, SignatureScheme,
};

use super::authority::{Authority, AuthorityFiles, to_pem};
use super::key::generate;
use super::{Identity, Principal, provider};

const SENSOR: &str = "spiffe://demo/tenant/default/sensor/11111111-1111-1111-1111-111111111111";

/// Introduces one defect into a certificate's parameters.
type Spoil = fn(&mut CertificateParams);

fn uri(name: &str) -> SanType {
    SanType::URI(name.try_into().unwrap())
}

/// The parameters of a valid sensor certificate.
fn sensor() -> CertificateParams {
    let mut params = CertificateParams::default();
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
    params.subject_alt_names = vec![uri(SENSOR)];
    params
}

fn authority(constraints: Option<NameConstraints>) -> (CertificateParams, KeyPair) {
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    params.name_constraints = constraints;
    (params, generate().unwrap())
}

fn signed(params: &CertificateParams, issuer: &Issuer<'_, KeyPair>) -> CertificateDer<'static> {
    params.signed_by(&generate().unwrap(), issuer).unwrap().der().clone()
}

/// The reason why a node that trusts `root` refuses `leaf`, or `None` if it accepts the sensor.
fn refusal(root: &CertificateDer<'static>, leaf: &CertificateDer<'static>) -> Option<String> {
    refusal_with(root, leaf, &[])
}

/// Like `refusal`, with intermediate certificates presented by the client.
fn refusal_with(
    root: &CertificateDer<'static>,
    leaf: &CertificateDer<'static>,
    shown: &[CertificateDer<'static>],
) -> Option<String> {
    let (own, key) = (sensor(), generate().unwrap());
    let chain = vec![own.self_signed(&key).unwrap().der().clone()];
    let node = Identity::new(chain, PrivateKeyDer::from(key), vec![root.clone()]).unwrap();
    refusal_by(&node, leaf, shown)
}

/// Like `refusal_with`, for an existing node identity.
fn refusal_by(
    node: &Identity,
    leaf: &CertificateDer<'static>,
    shown: &[CertificateDer<'static>],
) -> Option<String> {
    let judge = node.clients().build().unwrap();
    let now = UnixTime::since_unix_epoch(Duration::from_secs(1_800_000_000));
    if let Err(cause) = judge.verify_client_cert(leaf, shown, now) {
        return Some(format!("{cause:?}"));
    }
    match Principal::of(leaf) {
        Ok(Principal::Sensor { cluster, .. }) if cluster == "demo" => None,
        other => Some(format!("{other:?}")),
    }
}

/// Security checklist C2, C8: a certificate with one defect is refused because of that defect.
#[test]
fn what_is_wrong_with_one_thing_is_refused_for_it() {
    let (params, key) = authority(None);
    let root = params.self_signed(&key).unwrap().der().clone();
    let issuer = Issuer::new(params, key);
    assert_eq!(refusal(&root, &signed(&sensor(), &issuer)), None);
    let cases: [(&str, Spoil, &str); 10] = [
        ("ended", |it| it.not_after = date_time_ymd(2001, 1, 1), "Expired"),
        ("not begun", |it| it.not_before = date_time_ymd(2100, 1, 1), "NotValidYet"),
        (
            "a server's",
            |it| it.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth],
            "InvalidPurpose",
        ),
        ("an authority", |it| it.is_ca = IsCa::Ca(BasicConstraints::Unconstrained), "CaUsed"),
        ("no name but the subject's", |it| it.subject_alt_names.clear(), "Names(0)"),
        ("two names", |it| it.subject_alt_names.push(uri(SENSOR)), "Names(2)"),
        ("a host's", |it| it.subject_alt_names = vec![uri("https://demo/")], "Form"),
        (
            "for all",
            |it| it.subject_alt_names = vec![uri("spiffe://demo/tenant/default/sensor/*")],
            "Form",
        ),
        (
            "another cluster's",
            |it| it.subject_alt_names = vec![uri(&SENSOR.replace("demo", "other"))],
            "other",
        ),
        ("a node's", |it| it.subject_alt_names = vec![uri("spiffe://demo/node/1")], "Node"),
    ];
    for (what, spoil, why) in cases {
        let mut params = sensor();
        spoil(&mut params);
        let refused = refusal(&root, &signed(&params, &issuer)).unwrap_or_default();
        assert!(refused.contains(why), "{what}: {refused:?}");
    }
}

/// Security checklist C2: a certificate needs a chain to a trusted CA, and must meet the CA's name
/// constraints.
#[test]
fn who_was_signed_by_nobody_known_is_refused() {
    let (params, key) = authority(None);
    let root = params.self_signed(&key).unwrap().der().clone();
    let issuer = Issuer::new(params, key);
    let own = generate().unwrap();
    let itself = sensor().self_signed(&own).unwrap().der().clone();
    let (other, other_key) = authority(None);
    let elsewhere = signed(&sensor(), &Issuer::new(other, other_key));
    let (between, between_key) = authority(None);
    let shown = between.signed_by(&between_key, &issuer).unwrap().der().clone();
    let without_it = signed(&sensor(), &Issuer::new(between, between_key));
    assert_eq!(refusal_with(&root, &without_it, &[shown]), None);
    for (what, leaf) in
        [("itself", itself), ("another", elsewhere), ("who is not shown", without_it)]
    {
        let refused = refusal(&root, &leaf).unwrap_or_default();
        assert!(
            refused.contains("UnknownIssuer") || refused.contains("BadSignature"),
            "{what}: {refused:?}"
        );
    }

    let narrow = GeneralSubtree::DnsName("demo.example".to_owned());
    let constraints =
        NameConstraints { permitted_subtrees: vec![narrow], excluded_subtrees: Vec::new() };
    let (params, key) = authority(Some(constraints));
    let narrow = params.self_signed(&key).unwrap().der().clone();
    let mut params_of_leaf = sensor();
    let name = SanType::DnsName("other.example".try_into().unwrap());
    params_of_leaf.subject_alt_names.push(name);
    let refused = refusal(&narrow, &signed(&params_of_leaf, &Issuer::new(params, key)));
    assert!(refused.clone().unwrap_or_default().contains("NameConstraint"), "{refused:?}");
}

/// Security checklist C6: a CA is rotated in three steps. The sensors of both CAs are accepted
/// until the last step removes the old CA.
#[test]
fn two_authorities_are_trusted_while_one_takes_the_others_place() {
    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str| folder.path().join(name);
    let signed = ["old", "new"].map(|name| {
        let (authority, key) = Authority::draw(name).unwrap();
        std::fs::write(file(&format!("{name}.pem")), to_pem(&authority.accepted())).unwrap();
        std::fs::write(file(&format!("{name}.key")), key).unwrap();
        let key = generate().unwrap();
        authority.certify(&SENSOR.parse().unwrap(), &key, None).unwrap().remove(0)
    });
    let node = Principal::Node { cluster: "demo".into(), node: 1 };
    // (signing CA, additionally trusted CA, whether the old and the new CA's sensors are accepted)
    let steps = [
        ("old", None, [true, false]),
        ("old", Some("new.pem"), [true, true]),
        ("new", Some("old.pem"), [true, true]),
        ("new", None, [false, true]),
    ];
    for (signer, trusted, let_in) in steps {
        let files = AuthorityFiles {
            certificate: file(&format!("{signer}.pem")),
            key: file(&format!("{signer}.key")),
            trusted: trusted.map(file),
        };
        let node = Authority::load(&files).unwrap().issue(&node).unwrap().identity();
        let is_let_in = |leaf: &CertificateDer<'static>| refusal_by(&node, leaf, &[]).is_none();
        assert_eq!([&signed[0], &signed[1]].map(is_let_in), let_in, "{signer}, {trusted:?}");
    }
}

/// Security checklist C2: a weak hash and a short key are refused.
#[test]
fn weak_signatures_are_refused() {
    // ecdsa-with-SHA256 and ecdsa-with-SHA224 (RFC 5758 section 3.2) differ in their last byte.
    const SHA256: [u8; 8] = [0x2a, 0x86, 0x48, 0xce, 0x3d, 0x04, 0x03, 0x02];
    let (params, key) = authority(None);
    let root = params.self_signed(&key).unwrap().der().clone();
    let mut weak = signed(&sensor(), &Issuer::new(params, key)).to_vec();
    let places: Vec<_> =
        (0..weak.len() - 8).filter(|place| weak[*place..*place + 8] == SHA256).collect();
    assert_eq!(places.len(), 2);
    places.iter().for_each(|place| weak[place + 7] = 0x01);
    let refused = refusal(&root, &weak.into()).unwrap_or_default();
    assert!(refused.contains("UnsupportedSignatureAlgorithm"), "{refused}");

    // Each line has a key and its RSASSA-PSS SHA-256 signature of the same message. The 1024-bit
    // key must be refused.
    let algorithms = provider().signature_verification_algorithms;
    let pss = algorithms.mapping.iter().find(|(it, _)| *it == SignatureScheme::RSA_PSS_SHA256);
    let accepts = |case: &str| {
        let [key, signature] = case.split_whitespace().collect::<Vec<_>>()[..] else {
            unreachable!()
        };
        let bytes = |text: &str| BASE64.decode(text.as_bytes()).unwrap();
        pss.unwrap()
            .1
            .iter()
            .any(|it| it.verify_signature(&bytes(key), b"wardmesh", &bytes(signature)).is_ok())
    };
    let cases = include_str!("../../golden/weak-keys.txt");
    assert_eq!(cases.lines().map(accepts).collect::<Vec<_>>(), [false, true]);
}

/// Security checklist C5: sessions cannot be resumed, so a returning client must present its
/// certificate again and can be refused.
#[test]
fn nobody_comes_back_by_a_ticket() {
    let (authority, _) = Authority::draw("demo").unwrap();
    let issue = |name: &str| {
        let key = generate().unwrap();
        let chain = authority.certify(&name.parse().unwrap(), &key, None).unwrap();
        Identity::new(chain, PrivateKeyDer::from(key), authority.accepted()).unwrap()
    };
    let (node, sensor) = (issue("spiffe://demo/node/1"), issue(SENSOR));
    let server = Arc::new(node.sessions(&[b"x"], node.clients()).unwrap());
    let mut client = ClientConfig::builder_with_provider(provider())
        .with_protocol_versions(&[&rustls::version::TLS13])
        .unwrap()
        .with_root_certificates(Arc::clone(&sensor.trusted))
        .with_client_auth_cert(sensor.chain.clone(), sensor.key.clone_key())
        .unwrap();
    client.alpn_protocols = vec![b"x".to_vec()];
    let client = Arc::new(client);
    for _ in 0..2 {
        assert_eq!(shake(&client, &server), Some(HandshakeKind::Full));
    }
    // Control: the same client does resume with a server that issues tickets.
    let mut lenient = ServerConfig::clone(&server);
    lenient.session_storage = ServerSessionMemoryCache::new(8);
    lenient.send_tls13_tickets = 2;
    let lenient = Arc::new(lenient);
    shake(&client, &lenient);
    assert_eq!(shake(&client, &lenient), Some(HandshakeKind::Resumed));
}

/// Runs a TLS handshake in memory, and returns whether it was full or resumed.
fn shake(client: &Arc<ClientConfig>, server: &Arc<ServerConfig>) -> Option<HandshakeKind> {
    let name = "node.demo.wardmesh.internal".try_into().unwrap();
    let mut client = ClientConnection::new(Arc::clone(client), name).unwrap();
    let mut server = ServerConnection::new(Arc::clone(server)).unwrap();
    while client.wants_write() || server.wants_write() {
        let mut sent = Vec::new();
        client.write_tls(&mut sent).unwrap();
        server.read_tls(&mut sent.as_slice()).unwrap();
        server.process_new_packets().unwrap();
        sent.clear();
        server.write_tls(&mut sent).unwrap();
        client.read_tls(&mut sent.as_slice()).unwrap();
        client.process_new_packets().unwrap();
    }
    server.handshake_kind()
}
