//! Issues certificates to sensors. A sensor enrols with a token, or renews with the key of its
//! previous certificate.
//!
//! A connection carries one request and one answer. The client is unauthenticated, so a request is
//! trusted only after both its new key and its token or previous key have signed this TLS session.
//! Refusals are delayed, to slow down token guessing.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Semaphore;
use wardmesh_common::id::{SensorId, TenantId};
use wardmesh_common::link::{self, Connection, Sender, Stream};
use wardmesh_common::quota::Shares;
use wardmesh_common::random;
use wardmesh_common::tls::authority::{Authority, LIFE};
use wardmesh_common::tls::keeper::Keeper;
use wardmesh_common::tls::key::PublicKey;
use wardmesh_common::tls::token::{is_proven, statement};
use wardmesh_common::tls::{Principal, Validity};
use wardmesh_common::wire::Lane;
use wardmesh_common::wire::enrolment::{
    CertificateRequest, Certified, KeyProof, Right, TokenProof,
};
use wardmesh_common::wire::message::{Message, NotAMessage, Reason, Refusal};
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::intents::{Decision, Intent};
use wardmesh_domain::state::receipt::{Admitted, Receipt};
use wardmesh_domain::state::sensing::enrolment::{Redeem, Rekey};
use wardmesh_query::access::denials::{Refusals, Refused};
use wardmesh_raft::consensus::Consistency;

use super::Ingest;
use super::hello::{refusal, refuse, transmit};

/// The most enrolment requests served at once. A valid one costs two signature checks and a log
/// entry.
const SLOTS: usize = 16;

/// The most requests served at once for one IPv4 address or IPv6 /64. Further ones wait.
const SLOTS_PER_HOST: usize = 4;

/// The most requests that may be waiting or in progress for one IPv4 address or IPv6 /64.
/// `WAITING_MAX` is the overall limit. Beyond either limit, the connection is closed with a request
/// to retry.
const WAITING_PER_HOST_MAX: usize = 64;
const WAITING_MAX: usize = 512;

/// How long a client may hold a slot without sending its request: a few round trips on a poor link.
const READ_TIMEOUT: Duration = Duration::from_secs(4);

/// The timeout for getting a slot, and again for serving the request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);

/// The delay before a refusal, during which the client keeps its slot. This allows at most one
/// token guess a second for each slot.
const REFUSAL_DELAY: Duration = Duration::from_secs(1);

/// The longest machine name in a request, in bytes.
const NAME_LENGTH_MAX: usize = 128;

/// Certificates are backdated by this much, because the clock of a node that verifies them may be
/// behind.
const BACKDATING: Duration = Duration::from_hours(24);

/// Serves sensors' enrolment and renewal requests.
pub struct Registrar {
    ingest: Arc<Ingest>,
    keeper: Arc<Keeper>,
    slots: Semaphore,
    shares: Arc<Shares>,
    waiting: (Semaphore, Arc<Shares>),
    refusals: Arc<Refusals>,
}

/// A verified request: the key to certify, its requester, and the intent to commit.
struct VerifiedRequest {
    tenant: TenantId,
    key: PublicKey,
    by: String,
    intent: Intent,
}

impl Registrar {
    /// Creates a registrar that signs with the CA in `keeper`. Without a CA, it refuses every
    /// request.
    #[must_use]
    pub fn new(ingest: Ingest, keeper: Arc<Keeper>) -> Self {
        let slots = Semaphore::new(SLOTS);
        let shares = Shares::of(SLOTS_PER_HOST);
        let waiting = (Semaphore::new(WAITING_MAX), Shares::of(WAITING_PER_HOST_MAX));
        let ingest = Arc::new(ingest);
        let telling = Arc::clone(&ingest);
        let refusals = Refusals::told_by(move |action| {
            let ingest = Arc::clone(&telling);
            Box::pin(async move {
                let agreed = ingest.consensus.propose(action).await;
                agreed.map(drop).map_err(|cause| cause.to_string())
            })
        });
        Self { ingest, keeper, slots, shares, waiting, refusals }
    }

    /// The context for serving the sessions of sensors that already have a certificate.
    #[must_use]
    pub fn ingest(&self) -> Arc<Ingest> {
        Arc::clone(&self.ingest)
    }

    /// Serves one enrolment or renewal request over QUIC.
    pub async fn serve(&self, connection: quinn::Connection) {
        self.enrol(&connection, connection.remote_address()).await;
    }

    /// The node's TLS identity on the ingest port.
    pub(crate) fn keeper(&self) -> &Keeper {
        &self.keeper
    }

    /// Answers one enrolment or renewal request over QUIC or TCP, and closes the connection. If too
    /// many requests are waiting or a timeout expires, closes it without an answer.
    pub(crate) async fn enrol(&self, connection: &dyn Connection, remote: SocketAddr) {
        let busy = || connection.close(3, "others are being enrolled: try again");
        let (all, of_one) = &self.waiting;
        let (Ok(_one), Some(_more)) = (all.try_acquire(), of_one.take(remote.ip())) else {
            return busy();
        };
        let slot = async { (self.shares.wait(remote.ip()).await, self.slots.acquire().await) };
        let Ok(_slot) = tokio::time::timeout(REQUEST_TIMEOUT, slot).await else {
            return busy();
        };
        if tokio::time::timeout(REQUEST_TIMEOUT, self.answer(connection, remote)).await.is_err() {
            tracing::warn!(%remote, "gave up on a stranger who asked for a certificate");
        }
        connection.close(0, "");
    }

    async fn answer(&self, connection: &dyn Connection, remote: SocketAddr) {
        let Ok(Some((mut send, request))) =
            tokio::time::timeout(READ_TIMEOUT, read_request(connection)).await
        else {
            return;
        };
        let certified = match request {
            Ok(Message::CertificateRequest(request)) => {
                self.certify(connection, remote, request).await
            }
            Ok(_) => Err(refusal(Reason::OutOfTurn, &"a request for a certificate was due")),
            Err(cause) => Err(refusal(Reason::Malformed, &cause)),
        };
        match certified {
            Ok(certified) => {
                let sensor = SensorId(certified.sensor);
                tracing::info!(%sensor, %remote, "certified");
                deliver(&mut send, certified).await;
            }
            Err(refused) => {
                self.ingest.metrics.rejected(refused.reason);
                let Refusal { reason, detail } = &refused;
                tracing::warn!(%remote, %reason, detail, "no certificate is given");
                if *reason != Reason::NotReady {
                    self.refusals.note(Refused {
                        tenant: TenantId::default_tenant(),
                        what: "unauthorized",
                        by: String::new(),
                        from: remote.ip().to_string(),
                        about: format!("enrol: {reason}"),
                    });
                }
                tokio::time::sleep(REFUSAL_DELAY).await;
                refuse(&mut send, &refused).await;
            }
        }
    }

    async fn certify(
        &self,
        connection: &dyn Connection,
        remote: SocketAddr,
        request: CertificateRequest,
    ) -> Result<Certified, Refusal> {
        let authority = self.keeper.authority().ok_or_else(|| {
            let detail =
                "this cluster's certificates come from elsewhere: ask whoever runs it for one";
            refusal(Reason::NotReady, &detail)
        })?;
        let session = connection.channel_binding();
        let session = session
            .ok_or_else(|| refusal(Reason::NotReady, &"the session has no secret to sign"))?;
        let verified = self.check(&session, request).await?;
        let action = Action::Decide(Decision {
            tenant: verified.tenant,
            by: format!("{} from {}", verified.by, remote.ip()),
            reason: String::new(),
            intent: verified.intent,
        });
        let agreed = self.ingest.consensus.propose(action).await;
        match agreed.map_err(|cause| refusal(Reason::NotReady, &cause))? {
            (Receipt::Admitted(admitted), _) => self.sign(&authority, admitted, &verified.key),
            (Receipt::Refused(detail), _) => Err(refusal(Reason::NotInvited, &detail)),
            (other, _) => Err(refusal(Reason::NotReady, &format!("unexpected answer {other:?}"))),
        }
    }

    /// Verifies that this TLS session was signed by the new key, and by the token or the previous
    /// key.
    async fn check(
        &self,
        session: &[u8; 32],
        request: CertificateRequest,
    ) -> Result<VerifiedRequest, Refusal> {
        let CertificateRequest { key, possession, right, name, .. } = request;
        let malformed = |what: &'static str| refusal(Reason::Malformed, &what);
        let key = PublicKey::read(&key).ok_or_else(|| malformed("the key is no point of P-256"))?;
        let statement = statement(session, &key);
        if name.len() > NAME_LENGTH_MAX || !key.signed(&statement, &possession) {
            return Err(malformed("the key did not sign this session"));
        }
        match right {
            Right::Token(TokenProof { number, proof }) => {
                let unknown =
                    || refusal(Reason::NotInvited, &"the token is not known: make another one");
                let (tenant, known) = self.token(number).await.ok_or_else(unknown)?;
                if !is_proven(&known, &statement, &proof) {
                    return Err(unknown());
                }
                let sensor = SensorId::from_random(random_bytes());
                let redeem = Redeem { token: number, key: key.fingerprint(), sensor, name };
                Ok(VerifiedRequest {
                    tenant,
                    key,
                    by: format!("token {number}"),
                    intent: Intent::Redeem(redeem),
                })
            }
            Right::Key(KeyProof { sensor, key: from, proof }) => {
                let sensor = SensorId(sensor);
                let from = PublicKey::read(&from).filter(|from| from.signed(&statement, &proof));
                let from =
                    from.ok_or_else(|| malformed("the key before did not sign this session"))?;
                let unknown =
                    || refusal(Reason::NotEnrolled, &format!("sensor {sensor} is not enrolled"));
                let tenant = self.ingest.registry.tenant(sensor).ok_or_else(unknown)?;
                let rekey = Rekey { sensor, from: from.fingerprint(), to: key.fingerprint() };
                Ok(VerifiedRequest {
                    tenant,
                    key,
                    by: format!("sensor {sensor}"),
                    intent: Intent::Rekey(rekey),
                })
            }
        }
    }

    /// Looks up a token's tenant and public key. On a miss, catches up with the leader and retries,
    /// because a new token may not be applied here yet.
    async fn token(&self, number: u64) -> Option<(TenantId, [u8; 32])> {
        let registry = &self.ingest.registry;
        if let Some(known) = registry.token(number) {
            return Some(known);
        }
        let read = self.ingest.consensus.read_index(Consistency::Leader).await;
        read.ok().and_then(|_| registry.token(number))
    }

    fn sign(
        &self,
        authority: &Authority,
        Admitted { sensor, tenant, site, since }: Admitted,
        key: &PublicKey,
    ) -> Result<Certified, Refusal> {
        let principal = Principal::Sensor { cluster: self.ingest.cluster.clone(), tenant, sensor };
        let validity = Validity { from: since.minus(BACKDATING), until: since.plus(LIFE) };
        let chain = authority.certify(&principal, key, Some(validity));
        let chain = chain.map_err(|cause| refusal(Reason::NotReady, &cause))?;
        let members = self.ingest.consensus.status().members.into_values();
        // Deduplicate: behind a load balancer, all nodes advertise the same address.
        let nodes: BTreeSet<_> = members.map(|member| member.ingest_address).collect();
        Ok(Certified {
            sensor: sensor.0,
            site: site.to_string(),
            certificate: chain.iter().map(|der| der.to_vec()).collect(),
            authorities: authority.accepted().iter().map(|der| der.to_vec()).collect(),
            nodes: nodes.into_iter().collect(),
        })
    }
}

/// Reads the client's request, and returns it with the stream for the answer. Returns `None` if no
/// frame can be read.
async fn read_request(
    connection: &dyn Connection,
) -> Option<(Sender, Result<Message, NotAMessage>)> {
    let Stream { send, mut receive } = connection.accept().await.ok()?;
    let (_, bytes) = link::receive(&mut receive).await.ok()??;
    Some((send, Message::open(&bytes)))
}

/// 16 random bytes for a sensor ID. They must be unique, but need not be secret.
fn random_bytes() -> [u8; 16] {
    let mut bytes = [0; 16];
    bytes[..8].copy_from_slice(&random::u64().to_le_bytes());
    bytes[8..].copy_from_slice(&random::u64().to_le_bytes());
    bytes
}

async fn deliver(send: &mut Sender, certified: Certified) {
    // A lost answer is harmless, because a retry with the same key gets a certificate for the same
    // sensor.
    let _ = transmit(send, Lane::Urgent, Message::Certified(certified)).await;
    send.finish().await;
}
