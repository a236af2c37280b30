//! Obtains the sensor's certificate: with an enrolment token at first, and later with the current
//! key.
//!
//! [`Papers`] manages the identity files, and [`renew_in_time`] renews the certificate in the
//! background. The private key is generated here and never leaves the machine. It is written to
//! disk before the request is sent, so that the request can be repeated if the response is lost.
//! Certificate and key share one file, so they are replaced atomically.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt, fchown};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use tokio::time::timeout;
use wardmesh_common::id::SensorId;
use wardmesh_common::link::{Connection, Stream};
use wardmesh_common::time::Timestamp;
use wardmesh_common::tls::authority::to_pem;
use wardmesh_common::tls::key::{Fingerprint, OwnKey, fingerprints};
use wardmesh_common::tls::token::{Token, statement};
use wardmesh_common::tls::{self, Identity, IdentityFiles, Principal, TlsError, Validity};
use wardmesh_common::wire::Lane;
use wardmesh_common::wire::enrolment::{
    CertificateRequest, Certified, KeyProof, Right, TokenProof,
};
use wardmesh_common::wire::message::{Message, Reason, Refusal};
use wardmesh_common::{clock, link};

use crate::uplink::route::{Attempt, Route};

mod renewal;

pub use renewal::renew_in_time;

/// Timeout for connecting to a node, and again for its response. It allows for the second by which
/// a node delays a refusal.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);

/// A placeholder TLS server name. During enrolment and renewal, the node is verified by a pinned
/// CA, not by name.
const ANY_NAME: &str = "enrol.wardmesh.internal";

/// The reason why enrolment or renewal failed.
#[derive(Debug, thiserror::Error)]
pub enum EnrolError {
    /// A node refused the request, or every node that answered was not ready.
    #[error("the cluster gives no certificate ({reason}): {detail}")]
    Refused {
        /// The reason code.
        reason: Reason,
        /// The node's explanation of the refusal.
        detail: String,
    },
    /// No node could be reached, or none gave a valid response.
    #[error("no node could be asked; {0}")]
    Unreachable(String),
    /// The identity's files cannot be read or written.
    #[error("{path}: {cause}")]
    File {
        /// The file's path.
        path: PathBuf,
        /// The underlying error.
        cause: io::Error,
    },
    /// A key or the stored identity cannot be loaded or used, or TLS cannot be set up.
    #[error(transparent)]
    Tls(#[from] TlsError),
}

/// The credential that authorises a certificate request.
enum Claim<'a> {
    Token(&'a Token),
    Key(SensorId, &'a OwnKey),
}

/// The identity files that enrolment writes and renews.
#[derive(Clone, Debug)]
pub struct Papers {
    files: IdentityFiles,
    route: Route,
}

impl Papers {
    /// Manages these identity files. Returns `None` if certificate and key are separate files,
    /// which means that they are managed externally.
    #[must_use]
    pub fn kept(files: &IdentityFiles) -> Option<Self> {
        (files.certificate == files.key)
            .then(|| Self { files: files.clone(), route: Route::default() })
    }

    /// Sets the transport and proxy for enrolment and renewal.
    pub(crate) fn via(self, route: Route) -> Self {
        Self { route, ..self }
    }

    /// Whether the certificate file exists.
    #[must_use]
    pub fn exist(&self) -> bool {
        self.files.certificate.exists()
    }

    /// The folder of the identity files.
    #[must_use]
    pub fn folder(&self) -> PathBuf {
        self.files.certificate.parent().map(Path::to_owned).unwrap_or_default()
    }

    /// Requests a certificate from these nodes with an enrolment token, and stores it.
    ///
    /// # Errors
    /// [`EnrolError`].
    pub async fn enrol(
        &self,
        nodes: &[String],
        token: &Token,
        name: &str,
    ) -> Result<Certified, EnrolError> {
        self.ask(nodes, vec![token.pin], (Claim::Token(token), name)).await
    }

    /// Requests a new certificate, authenticated with the current key, and stores it.
    ///
    /// # Errors
    /// [`EnrolError`].
    pub async fn renew(&self, nodes: &[String]) -> Result<Certified, EnrolError> {
        let identity = Identity::load(&self.files)?;
        let Ok(Principal::Sensor { sensor, .. }) = identity.principal() else {
            return Err(TlsError::Unfit("the certificate is no sensor's".to_owned()).into());
        };
        let key = OwnKey::from_pem(&self.read(&self.files.key)?)?;
        let pins = fingerprints(&self.read(&self.files.authority)?);
        self.ask(nodes, pins, (Claim::Key(sensor, &key), "")).await
    }

    async fn ask(
        &self,
        nodes: &[String],
        pins: Vec<Fingerprint>,
        (claim, name): (Claim<'_>, &str),
    ) -> Result<Certified, EnrolError> {
        let next = self.files.key.with_extension("next");
        let key = match fs::read_to_string(&next) {
            Ok(text) => OwnKey::from_pem(&text)?,
            Err(_) => {
                let key = OwnKey::draw()?;
                self.write(&next, &key.to_pem())?;
                key
            }
        };
        let claim = (&claim, name);
        let certified =
            ask_in_turn(nodes, |node| ask(&self.route, node, &pins, &key, claim)).await?;
        self.keep(&certified, &key)?;
        // If the removal fails, the next request merely reuses this key.
        let _ = fs::remove_file(&next);
        Ok(certified)
    }

    fn keep(&self, certified: &Certified, key: &OwnKey) -> Result<(), EnrolError> {
        // Write the certificate last, so that its existence implies a complete identity.
        self.write(&self.files.authority, &to_pem(&certified.authorities))?;
        self.write(&nodes_file(&self.files), &(certified.nodes.join("\n") + "\n"))?;
        self.write(&self.files.certificate, &(to_pem(&certified.certificate) + &key.to_pem()))
    }

    fn read(&self, path: &Path) -> Result<String, EnrolError> {
        fs::read_to_string(path).map_err(|cause| EnrolError::File { path: path.to_owned(), cause })
    }

    fn write(&self, path: &Path, text: &str) -> Result<(), EnrolError> {
        replace(&self.folder(), path, text)
            .map_err(|cause| EnrolError::File { path: path.to_owned(), cause })
    }
}

/// Replaces a file atomically. The file gets the owner of `folder`, because root may enrol on
/// behalf of the sensor's user. That user could plant a link there, so none is followed.
fn replace(folder: &Path, path: &Path, text: &str) -> io::Result<()> {
    if !folder.exists() {
        fs::create_dir_all(folder)?;
        fs::set_permissions(folder, fs::Permissions::from_mode(0o700))?;
    }
    let owner = fs::metadata(folder)?;
    let beside = path.with_extension("tmp");
    // If a leftover cannot be removed, creating the file fails.
    let _ = fs::remove_file(&beside);
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&beside)?;
    file.write_all(text.as_bytes())?;
    file.sync_all()?;
    if file.metadata()?.uid() != owner.uid() {
        fchown(&file, Some(owner.uid()), Some(owner.gid()))?;
    }
    fs::rename(&beside, path)?;
    File::open(folder)?.sync_all()
}

/// The node addresses stored at the last enrolment or renewal. Empty if their file is missing or
/// unreadable.
#[must_use]
pub(crate) fn told_nodes(files: &IdentityFiles) -> Vec<String> {
    let told = fs::read_to_string(nodes_file(files)).unwrap_or_default();
    told.lines().map(str::to_owned).collect()
}

fn nodes_file(files: &IdentityFiles) -> PathBuf {
    files.authority.with_file_name("nodes")
}

/// Asks the nodes in order, and returns the first certificate or final error. A node that is
/// unreachable or not ready is skipped, because the rest of the cluster may be healthy.
async fn ask_in_turn<'a, T, F>(
    nodes: &'a [String],
    ask_node: impl Fn(&'a str) -> F,
) -> Result<T, EnrolError>
where
    F: Future<Output = Result<T, EnrolError>>,
{
    let mut failures = Vec::new();
    let mut not_ready = None;
    for node in nodes {
        match ask_node(node).await {
            Err(EnrolError::Unreachable(cause)) => failures.push(format!("{node}: {cause}")),
            Err(refusal @ EnrolError::Refused { reason: Reason::NotReady, .. }) => {
                not_ready = Some(refusal);
            }
            decided => return decided,
        }
    }
    Err(not_ready.unwrap_or_else(|| EnrolError::Unreachable(failures.join("; "))))
}

/// Sends the certificate request to one node.
async fn ask(
    route: &Route,
    node: &str,
    pins: &[Fingerprint],
    key: &OwnKey,
    claim: (&Claim<'_>, &str),
) -> Result<Certified, EnrolError> {
    let unreachable = |cause: &dyn std::fmt::Display| EnrolError::Unreachable(cause.to_string());
    let tls = Arc::new(tls::pinned_client(tls::ENROL_ALPN, pins.to_vec())?);
    let server_name = ANY_NAME.to_owned();
    let attempt =
        Attempt { address: node, rotation: 0, tls, server_name, timeout: REQUEST_TIMEOUT };
    let connection = route.connect(&attempt, false).await.map_err(EnrolError::Unreachable)?;
    let exchange = async {
        let session = connection.channel_binding();
        let session = session.ok_or_else(|| unreachable(&"the session has no secret to sign"))?;
        let request = Message::CertificateRequest(request(&session, key, claim)?);
        let answer = converse(&*connection, &request).await.map_err(|cause| unreachable(&cause))?;
        connection.close(0, "");
        match answer {
            Message::Certified(certified) => Ok(certified),
            Message::Refusal(Refusal { reason, detail }) => {
                Err(EnrolError::Refused { reason, detail })
            }
            _ => Err(unreachable(&"it answers something else")),
        }
    };
    let silent = |_| unreachable(&"the request was not answered in time");
    timeout(REQUEST_TIMEOUT, exchange).await.map_err(silent)?
}

fn request(
    session: &[u8; 32],
    key: &OwnKey,
    (claim, name): (&Claim<'_>, &str),
) -> Result<CertificateRequest, TlsError> {
    let public = key.public()?;
    let statement = statement(session, &public);
    let right = match claim {
        Claim::Token(token) => {
            Right::Token(TokenProof { number: token.number, proof: token.prove(&statement)? })
        }
        Claim::Key(sensor, known) => Right::Key(KeyProof {
            sensor: sensor.0,
            key: known.public()?.as_bytes().to_vec(),
            proof: known.sign(&statement)?,
        }),
    };
    Ok(CertificateRequest {
        key: public.as_bytes().to_vec(),
        possession: key.sign(&statement)?,
        right,
        name: name.to_owned(),
        software: env!("CARGO_PKG_VERSION").to_owned(),
    })
}

async fn converse(connection: &dyn Connection, request: &Message) -> anyhow::Result<Message> {
    let Stream { mut send, mut receive } = connection.open().await?;
    let at = clock::now();
    link::send(&mut send, at, request.seal(Lane::Urgent, at)?).await?;
    let answer = link::receive(&mut receive).await?;
    let (_, frame) = answer.ok_or_else(|| anyhow::anyhow!("it closed without an answer"))?;
    Ok(Message::open(&frame)?)
}

/// Whether a certificate is due for renewal: two thirds of its lifetime have passed, or it is not
/// yet valid, as when the issuer's clock was ahead.
#[must_use]
pub fn is_due(Validity { from, until }: Validity, now: Timestamp) -> bool {
    now < from || now > until.minus(until.since(from) / 3)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_node_that_is_not_ready_does_not_stop_the_others_from_being_asked() {
        let refused = |reason| Err(EnrolError::Refused { reason, detail: String::new() });
        for (names, expected) in [
            ("cut-off down healthy", Ok(())),
            ("cut-off down", Err(Some(Reason::NotReady))),
            ("refusing healthy", Err(Some(Reason::NotInvited))),
            ("down", Err(None)),
        ] {
            let nodes = Vec::from_iter(names.split(' ').map(str::to_owned));
            let answer = ask_in_turn(&nodes, |node| {
                std::future::ready(match node {
                    "cut-off" => refused(Reason::NotReady),
                    "refusing" => refused(Reason::NotInvited),
                    "down" => Err(EnrolError::Unreachable(String::new())),
                    _ => Ok(()),
                })
            });
            let outcome = answer.await.map_err(|cause| match cause {
                EnrolError::Refused { reason, .. } => Some(reason),
                _ => None,
            });
            assert_eq!(outcome, expected, "{names}");
        }
    }

    #[test]
    fn a_planted_link_is_not_written_through() -> io::Result<()> {
        let folder = tempfile::tempdir()?;
        let path = |name| folder.path().join(name);
        fs::write(path("other"), "kept")?;
        std::os::unix::fs::symlink(path("other"), path("key.tmp"))?;
        replace(folder.path(), &path("key.pem"), "new")?;
        assert_eq!(fs::read_to_string(path("other"))?, "kept");
        assert_eq!(fs::read_to_string(path("key.pem"))?, "new");
        Ok(())
    }

    #[test]
    fn a_certificate_is_renewed_after_two_thirds_of_its_life() {
        let day = |day: u64| Timestamp::from_parts(day * 86_400, 0);
        let validity = Validity { from: day(100), until: day(130) };
        assert!(!is_due(validity, day(101)) && !is_due(validity, day(120)));
        assert!(is_due(validity, day(121)) && is_due(validity, day(200)));
    }
}
