//! Initialises the cluster and its admin token. A repeated request returns the same token.
//!
//! The command's outcome can be unknown after a timeout. A generated token therefore stays in memory until it is certain
//! which one was committed, and only that one is returned. A node with a configured token generates none.

use sha2::{Digest, Sha256};
use tokio::sync::Mutex;
use wardmesh_common::id::ClusterId;
use wardmesh_common::map::HashKey;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_query::access::{AdminToken, draw};
use wardmesh_query::backend::{Founded, InitError, InitRequest};
use wardmesh_raft::consensus::{self, Consensus, Consistency};

use crate::replica::Replica;

#[cfg(test)]
mod tests;

/// What a founding needs of its node.
pub(super) trait Agreement: Sync {
    /// The cluster that the node's volume was admitted to.
    fn cluster(&self) -> Option<ClusterId>;

    /// The hash of the admin token that holds; `None` before the node has applied a founding.
    fn token(&self) -> Option<[u8; 32]>;

    /// Proposes the first command of the cluster of these members. Where it comes second, the node has
    /// applied what came first.
    fn found(
        &self,
        request: &InitRequest,
        found: Action,
    ) -> impl Future<Output = Result<Receipt, InitError>> + Send;
}

/// The founding that a node was asked for.
#[derive(Default)]
pub(super) struct Founding {
    draft: Mutex<Option<Draft>>,
    given: Option<AdminToken>,
}

impl Founding {
    /// One whose administrator is known before.
    pub(super) fn by(given: Option<AdminToken>) -> Self {
        Self { given, ..Self::default() }
    }

    /// The hash of the token that was given.
    pub(super) fn founder(&self) -> Option<[u8; 32]> {
        self.given.as_ref().map(AdminToken::hash)
    }

    /// Founds a cluster, or finds out that an earlier call here did whose caller was not told.
    ///
    /// # Errors
    /// [`InitError`]; after [`InitError::Unknown`], and where a caller did not wait for the answer, the
    /// next call proposes the same again.
    pub(super) async fn ask(
        &self,
        node: &impl Agreement,
        request: &InitRequest,
    ) -> Result<Founded, InitError> {
        // One at a time. Whoever goes away in the middle leaves the draft behind.
        let mut slot = self.draft.lock().await;
        let exists = || InitError::Exists { cluster: node.cluster() };
        if let Some(holds) = node.token() {
            let applied = slot.take().filter(|draft| draft.hash == holds);
            return applied.map(|draft| draft.founded(node)).ok_or_else(exists);
        }
        // A forgotten argument must not found a cluster of one node where three were meant.
        if request.expect.is_none() && request.seeds.is_empty() {
            let detail = "'expect' or 'seeds' is required: expect 1 for a single node, or list every node \
                 as a seed";
            return Err(InitError::Refused(detail.to_owned()));
        }
        let drawn = match slot.take() {
            Some(drawn) => drawn,
            None => Draft::draw(self.founder())?,
        };
        let draft = slot.insert(drawn);
        let holds = match node.found(request, draft.action()).await? {
            Receipt::Accepted => true,
            Receipt::Founded(_) => match node.token() {
                Some(token) => token == draft.hash,
                None => return Err(InitError::Unknown("this node has not caught up".to_owned())),
            },
            other => return Err(InitError::Refused(format!("unexpected result {other:?}"))),
        };
        // From here on it is certain whose token holds.
        match slot.take() {
            Some(draft) if holds => Ok(draft.founded(node)),
            _ => Err(exists()),
        }
    }
}

/// What is drawn for a cluster before there is one.
struct Draft {
    cluster: ClusterId,
    key: HashKey,
    /// `None` where it was given.
    admin_token: Option<String>,
    /// Of the token.
    hash: [u8; 32],
}

impl Draft {
    fn draw(founder: Option<[u8; 32]>) -> Result<Self, InitError> {
        let unrandom = |cause| {
            InitError::Refused(format!("the system random number generator failed: {cause}"))
        };
        let (mut id, mut key) = ([0; 16], [0; 16]);
        getrandom::fill(&mut id).and_then(|()| getrandom::fill(&mut key)).map_err(unrandom)?;
        let drawn = draw("wma_").map_err(InitError::Refused)?;
        let hash = founder.unwrap_or_else(|| Sha256::digest(&drawn).into());
        let admin_token = founder.is_none().then_some(drawn);
        Ok(Self { cluster: ClusterId::from_random(id), key: HashKey(key), admin_token, hash })
    }

    /// An earlier init may have named the cluster already.
    fn founded(self, node: &impl Agreement) -> Founded {
        let cluster = node.cluster().unwrap_or(self.cluster);
        Founded { cluster, admin_token: self.admin_token }
    }

    fn action(&self) -> Action {
        Action::Found { cluster: self.cluster, key: self.key, admin_token: self.hash }
    }
}

/// A node that runs.
pub(super) struct Running<'a> {
    pub(super) consensus: &'a Consensus,
    pub(super) replica: &'a Replica,
}

impl Agreement for Running<'_> {
    fn cluster(&self) -> Option<ClusterId> {
        self.consensus.cluster()
    }

    fn token(&self) -> Option<[u8; 32]> {
        self.replica.state().admin_token()
    }

    async fn found(&self, request: &InitRequest, found: Action) -> Result<Receipt, InitError> {
        let expect = request.expect.map_or(request.seeds.len(), |expect| expect as usize);
        let proposed = self.consensus.initialise(expect, &request.seeds, found).await;
        let (receipt, _) = proposed.map_err(failed)?;
        if matches!(receipt, Receipt::Founded(_)) {
            let read = self.consensus.read_index(Consistency::Leader).await;
            read.map_err(|cause| InitError::Unknown(cause.to_string()))?;
        }
        Ok(receipt)
    }
}

fn failed(cause: consensus::InitError) -> InitError {
    match cause {
        consensus::InitError::Silent { .. } => InitError::Unreachable(cause.to_string()),
        consensus::InitError::Exists(cluster) => InitError::Exists { cluster: Some(cluster) },
        consensus::InitError::NotFounded(_) => InitError::Unknown(cause.to_string()),
        cause => InitError::Refused(cause.to_string()),
    }
}
