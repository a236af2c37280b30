//! Reads, changes and long-running jobs within a caller's tenant and sites, without a transport.
//!
//! ```text
//! route ─► View ─► state, locked for one row or one page
//!   ├────► long_reads ─► pin ─────────────────────────► archive, rollups, ClickHouse
//!   └────► derived: catalogue + inventory ─► assessment ─► search, survey
//! ```
//!
//! The reads of one console page share its first pin, and need no derived value that is newer.
//! Everything that outlives a request is here, so that a route only parses, authorises, calls and serialises.
//!
//! # Locks and pins
//!
//! A `View` holds the state's lock, so it reads one page at most. Longer work, including any finding that may be a campaign,
//! reads a pin, a copy-on-write clone, on a blocking thread. While a pin lives, each first write to a row copies that row.
//! Pins are therefore taken on demand and shared, and a long job renews its own every second.
//!
//! # Derived values
//!
//! A derived value declares a `Recipe`: its key, the version of its inputs and its build. `derived.rs` runs one build for each key,
//! and stamps the result with a log index. If the inputs are unchanged, only the stamp advances.
//! The router, the console and leader tasks share one set of values.
//!
//! A request waits until its inputs include everything that the node had applied when it arrived, and its answer reports the oldest stamp.
//! With `max_age` (docs/reference/api.md#consistency), it takes the previous value instead of waiting for a slow build.
//!
//! | File | Holds | Changes with |
//! |---|---|---|
//! | `vulnerabilities/catalogue.rs` | Compiled packs; advisories and CVE records, matched once for each distinct software and version | Packs; vulnerability data and the lists' unconfirmed firmware. Matches of unchanged advisories carry over |
//! | `inventory/units.rs` | Equipment list entries grouped by device, with service states, labels and the firmware that counts. A listed device gets a stand-in row in the inventory | Lists, their documents and retired sites |
//! | `inventory/index.rs` | A tenant's search index. Each row names a *profile*: everything that the risk score reads from the device | Devices, findings and annotations, row by row. Networks, packs and label rules rebuild it |
//! | `vulnerabilities/assessment.rs` | Each profile's exposures, score and remedies | The catalogue, feed states and risk weights |
//! | `vulnerabilities/exposures.rs`, `long_reads.rs` | The exposures of one scope, or the traffic totals of one query, within one byte budget | Their inputs; any command |
//!
//! A site scope is a mask of inventory rows. A device that does not belong wholly to one site gets a further row for each scope in use,
//! built through that scope's `View`.
//!
//! # Lists
//!
//! Each kind of row has one table of fields. `lists::language` filters, groups and sorts any such table, and `lists.rs` gathers
//! a caller's rows and words the answer. The console, the CLI, exports and mail only draw that answer.
//! Devices are read from the inventory, which tests each distinct value once; other rows reach it through fields such as `server.class`.
//!
//! # Example
//!
//! A filter is read once, wherever it came from, and a fault names the parameter:
//!
//! ```
//! use wardmesh_query::ErrorKind;
//! use wardmesh_query::inventory::device_filter;
//!
//! let Err(error) = device_filter::stored("vendr=Acme") else { unreachable!() };
//! assert_eq!(error.kind, ErrorKind::UnknownParameter);
//! assert_eq!(error.hint.as_deref(), Some("Did you mean 'vendor'?"));
//! ```

pub mod access;
pub mod backend;
pub mod budget;
pub mod consistency;
pub mod derived;
pub mod detection;
mod error;
pub mod format;
#[cfg(any(test, feature = "testkit"))]
pub mod fuzzing;
pub mod inventory;
pub mod lists;
pub mod long_reads;
pub mod parameters;
pub mod propose;
pub mod requester;
pub mod segmentation;
pub mod system;
pub mod table;
#[cfg(any(test, feature = "testkit"))]
pub mod testkit;
pub mod upkeep;
pub mod view;
pub mod vulnerabilities;
pub mod work;

use std::any::Any;
use std::sync::Arc;

use tokio::sync::Semaphore;
use wardmesh_common::quota::Shares;
use wardmesh_inventory::profiling::Library;

pub use error::{Error, ErrorKind};

use access::SignInSettings;
use access::denials::Refusals;
use backend::Backend;
use budget::Budget;
use consistency::WAITING_MAX;
use derived::Derived;
use upkeep::Upkeep;

/// Scans of the event archive at once: each reads files and expands batches on a thread.
const SCANS_MAX: usize = 16;

/// Hunts at once: each reads all that there is, and leaves a core to others.
const HUNTS_MAX: usize = 2;

/// A node's queries and changes, with the limits and derived values that they share. Clones share them too.
#[derive(Clone)]
pub struct QueryApi {
    pub backend: Arc<dyn Backend>,
    scans: Arc<Semaphore>,
    pub waiting: Arc<Semaphore>,
    /// Anonymous requests by host.
    strangers: Arc<Shares>,
    pub memory: Arc<Budget>,
    derived: Arc<Derived>,
    pub upkeep: Arc<Upkeep>,
    library: Arc<Library>,
    hunts: Arc<Semaphore>,
    pub sign_in: Arc<SignInSettings>,
    pub known: Arc<access::known::Known>,
    refusals: Arc<Refusals>,
    guard: Arc<access::accounts::Guard>,
    /// The earliest time at which waiting scan results are joined again.
    next_scan_join: Arc<parking_lot::Mutex<Option<std::time::Instant>>>,
}

impl QueryApi {
    pub fn new(backend: Arc<dyn Backend>) -> Self {
        let telling = Arc::clone(&backend);
        let refusals = Refusals::told_by(move |action| {
            let backend = Arc::clone(&telling);
            Box::pin(async move {
                backend.propose(action).await.map(drop).map_err(|cause| cause.to_string())
            })
        });
        Self {
            sign_in: Arc::new(backend.sign_in()),
            library: backend.library(),
            backend,
            derived: Arc::default(),
            upkeep: Arc::default(),
            scans: Arc::new(Semaphore::new(SCANS_MAX)),
            waiting: Arc::new(Semaphore::new(WAITING_MAX)),
            strangers: Shares::of(WAITING_MAX / 8),
            memory: Budget::of_memory(),
            hunts: Arc::new(Semaphore::new(HUNTS_MAX)),
            known: Arc::default(),
            refusals,
            guard: Arc::default(),
            next_scan_join: Arc::default(),
        }
    }
}

/// Does what takes long on a thread of its own.
pub async fn aside<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Error> {
    let done = spawn_boxed(Box::new(move || Box::new(work()))).await;
    let done = done.map_err(|cause| Error::new(ErrorKind::Internal, cause.to_string()))?;
    let done = done
        .downcast()
        .map_err(|_| Error::new(ErrorKind::Internal, "A job returned another type."))?;
    Ok(*done)
}

/// Like `collect`, which for a B-tree compiles some 6 kB of sorting code for each caller.
fn inserted<T, C: Default + Extend<T>>(items: impl IntoIterator<Item = T>) -> C {
    let mut all = C::default();
    all.extend(items);
    all
}

type Outcome = Box<dyn Any + Send>;

/// Tokio compiles some 10 kB of code for each type of task, so all work has this one.
fn spawn_boxed(work: Box<dyn FnOnce() -> Outcome + Send>) -> tokio::task::JoinHandle<Outcome> {
    tokio::task::spawn_blocking(work)
}
