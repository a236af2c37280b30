//! Lets a node parse one large or compressed file at a time.
//!
//! The memory budget goes by the length of a request, but 50 KiB of gzip may take 500 MiB to parse.

use std::sync::Arc;

use axum::body::Bytes;
use tokio::sync::{Mutex, OwnedMutexGuard};
use wardmesh_files::may_expand;

use super::problem::Problem;
use crate::access::principal::Principal;
use crate::query::budget::{Budget, Claim, within_wait};

/// Uncompressed files up to this size need no turn.
pub(super) const SMALL_BYTES_MAX: usize = 1 << 20;

#[derive(Clone, Debug)]
pub(crate) struct Unpacking {
    /// Each caller has one place in the queue, so callers alternate.
    queue: Arc<Budget>,
    turn: Arc<Mutex<()>>,
}

pub(super) type Turn = (Claim, OwnedMutexGuard<()>);

struct Admitted {
    file: Bytes,
    _turn: Turn,
}

impl AsRef<[u8]> for Admitted {
    fn as_ref(&self) -> &[u8] {
        &self.file
    }
}

impl Unpacking {
    pub(crate) fn new() -> Self {
        Self { queue: Budget::new(u64::MAX, 1), turn: Arc::default() }
    }

    /// Waits for the file's turn. The returned bytes hold it, because parsing goes on if the client disconnects.
    pub(super) async fn admit(&self, caller: &Principal, file: Bytes) -> Result<Bytes, Problem> {
        if file.len() <= SMALL_BYTES_MAX && !may_expand(&file) {
            return Ok(file);
        }
        Ok(Bytes::from_owner(Admitted { file, _turn: self.turn(caller).await? }))
    }

    pub(super) async fn turn(&self, caller: &Principal) -> Result<Turn, Problem> {
        let turn = async {
            (self.queue.wait_for(caller, 1).await, Arc::clone(&self.turn).lock_owned().await)
        };
        Ok(within_wait(turn, "The node is reading another large or compressed file.").await?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GZIP: Bytes = Bytes::from_static(b"\x1f\x8b\x08");

    #[tokio::test(start_paused = true)]
    async fn only_small_plain_files_pass_while_a_file_is_held() {
        let (unpacking, [one, other]) = (Unpacking::new(), ["one", "other"].map(Principal::admin));
        let held = unpacking.admit(&one, GZIP).await.unwrap();
        assert_eq!(held, GZIP);
        let tar = [&[0; 257][..], b"ustar"].concat();
        for file in [GZIP, "PK\x03\x04".into(), tar.into(), vec![b' '; SMALL_BYTES_MAX + 1].into()]
        {
            assert!(unpacking.admit(&other, file).await.is_err());
        }
        assert!(unpacking.admit(&other, "mac,name".into()).await.is_ok());
        drop(held);
        assert!(unpacking.admit(&other, GZIP).await.is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn a_second_caller_overtakes_the_backlog_of_the_first() {
        let (unpacking, order) = (Unpacking::new(), std::cell::RefCell::new(Vec::new()));
        let upload = async |name| {
            let _file = unpacking.admit(&Principal::admin(name), GZIP).await.unwrap();
            order.borrow_mut().push(name);
            tokio::time::sleep(std::time::Duration::from_secs(1)).await;
        };
        tokio::join!(upload("busy"), upload("busy"), upload("busy"), upload("other"));
        assert_eq!(order.into_inner(), ["busy", "other", "busy", "busy"]);
    }
}
