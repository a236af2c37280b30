//! Serves this node's archive files to peers, and fetches theirs.
//!
//! Consensus only transports the bytes. The archive interprets and verifies them.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use wardmesh_common::id::NodeId;

use super::Consensus;
use super::node::{self, Node};
use crate::network::CallError;
use crate::rpc::{
    Failure, HISTORY_BYTES_MAX, HISTORY_FILES_MAX, HistoryFile, HistoryName, Reply, Request,
};

/// Timeout for listing or reading a peer's archive files, allowing for a busy peer.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);

/// A node's event archive, as served to its peers. Register it with [`Consensus::serve_history`].
///
/// # Example
///
/// ```
/// use std::io;
///
/// use wardmesh_raft::consensus::History;
/// use wardmesh_raft::rpc::{HistoryFile, HistoryName};
///
/// /// An archive of one file, held in memory.
/// struct OneFile {
///     name: HistoryName,
///     bytes: Vec<u8>,
/// }
///
/// impl History for OneFile {
///     fn files(&self, below: u64) -> Vec<HistoryFile> {
///         let file = HistoryFile { name: self.name, bytes: self.bytes.len() as u64 };
///         if self.name.first < below { vec![file] } else { Vec::new() }
///     }
///
///     fn read(&self, file: HistoryName, offset: u64, length: usize) -> io::Result<Vec<u8>> {
///         if file != self.name {
///             return Err(io::ErrorKind::NotFound.into());
///         }
///         Ok(self.bytes.iter().skip(offset as usize).take(length).copied().collect())
///     }
/// }
///
/// let name = HistoryName { first: 1, through: 9 };
/// let archive = OneFile { name, bytes: vec![1, 2, 3] };
/// assert_eq!(archive.files(10).len(), 1);
/// assert_eq!(archive.read(name, 1, 8)?, [2_u8, 3]);
/// # Ok::<(), io::Error>(())
/// ```
pub trait History: Send + Sync + 'static {
    /// The files that start below log index `below`, ordered by index. The implementation should
    /// soon archive any applied entries below that index that are not in a file yet.
    fn files(&self, below: u64) -> Vec<HistoryFile>;

    /// Reads up to `length` bytes of a file from `offset`. Blocking.
    ///
    /// # Errors
    /// Any I/O error; `NotFound` if the file does not exist or was deleted.
    fn read(&self, file: HistoryName, offset: u64, length: usize) -> io::Result<Vec<u8>>;
}

/// Why a peer's archive cannot be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum HistoryError {
    /// The node is not a member.
    #[error("node {0} is no member of this cluster")]
    Stranger(NodeId),
    /// The call got no reply, or one that cannot be decoded.
    #[error(transparent)]
    Call(#[from] CallError),
    /// The peer replied with a failure.
    #[error(transparent)]
    Failed(#[from] Failure),
    /// The peer's reply does not match the request.
    #[error("it gave an answer to another call")]
    Unexpected,
}

impl Consensus {
    /// Lets peers fetch this node's archive. Only the first call has an effect.
    pub fn serve_history(&self, history: Arc<dyn History>) {
        let _ = self.node.history.set(history);
    }

    /// Lists the archive files of member `of` that start below log index `below`, ordered by index.
    /// Returns only the newest `HISTORY_FILES_MAX` if there are more.
    ///
    /// # Errors
    /// [`HistoryError`].
    pub async fn history_files(
        &self,
        of: NodeId,
        below: u64,
    ) -> Result<Vec<HistoryFile>, HistoryError> {
        match self.ask(of, Request::HistoryFiles { below }).await? {
            Reply::HistoryFiles(files) => Ok(files),
            _ => Err(HistoryError::Unexpected),
        }
    }

    /// Reads up to [`HISTORY_BYTES_MAX`] bytes of an archive file of member `of`, from `offset`.
    ///
    /// # Errors
    /// [`HistoryError`].
    pub async fn history_bytes(
        &self,
        of: NodeId,
        file: HistoryName,
        offset: u64,
    ) -> Result<Bytes, HistoryError> {
        let length = HISTORY_BYTES_MAX as u32;
        match self.ask(of, Request::HistoryBytes { file, offset, length }).await? {
            Reply::HistoryBytes(bytes) => Ok(bytes),
            _ => Err(HistoryError::Unexpected),
        }
    }

    async fn ask(&self, of: NodeId, request: Request) -> Result<Reply, HistoryError> {
        let membership = self.node.membership();
        let member = membership.get_node(&of).ok_or(HistoryError::Stranger(of))?;
        match self.node.peers.call(&node::peer(of, member), &request, CALL_TIMEOUT).await? {
            Reply::Failed(failure) => Err(failure.into()),
            reply => Ok(reply),
        }
    }
}

impl Node {
    pub(super) async fn history_files(&self, below: u64) -> Result<Reply, Failure> {
        let mut files = self.read_history(move |history| Ok(history.files(below))).await?;
        let older = files.len().saturating_sub(HISTORY_FILES_MAX);
        Ok(Reply::HistoryFiles(files.split_off(older)))
    }

    pub(super) async fn history_bytes(
        &self,
        file: HistoryName,
        offset: u64,
        length: u32,
    ) -> Result<Reply, Failure> {
        let length = (length as usize).min(HISTORY_BYTES_MAX);
        let bytes = self.read_history(move |history| history.read(file, offset, length)).await?;
        Ok(Reply::HistoryBytes(bytes.into()))
    }

    async fn read_history<T: Send + 'static>(
        &self,
        read: impl FnOnce(&dyn History) -> io::Result<T> + Send + 'static,
    ) -> Result<T, Failure> {
        let refused = |cause: &dyn std::fmt::Display| Failure::Refused(cause.to_string());
        let history = self.history.get().ok_or_else(|| refused(&"it has no archive"))?;
        let history = Arc::clone(history);
        let reading = tokio::task::spawn_blocking(move || read(&*history));
        let read = reading.await.map_err(|cause| refused(&cause))?;
        read.map_err(|cause| refused(&cause))
    }
}
