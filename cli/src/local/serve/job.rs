//! Work that repeats on a thread of its own, and that the console can start at once.

use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use wardmesh_model::system::faults::Fault;

/// The result of one run.
pub(super) struct Outcome {
    pub(super) fault: Option<Fault>,
    /// The time until the next run.
    pub(super) pause: Duration,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Progress {
    is_requested: bool,
    is_running: bool,
    /// The failure or warning of the latest run.
    pub(super) fault: Option<Fault>,
}

impl Progress {
    /// Why the latest run failed.
    pub(super) fn error(&self) -> Option<String> {
        self.fault.as_ref().filter(|fault| fault.failed).map(|fault| fault.message.clone())
    }

    pub(super) const fn is_busy(&self) -> bool {
        self.is_requested || self.is_running
    }
}

#[derive(Debug, Default)]
pub(super) struct Job {
    progress: Mutex<Progress>,
    requested: Condvar,
}

impl Job {
    fn lock(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn progress(&self) -> Progress {
        self.lock().clone()
    }

    pub(super) fn request(&self) {
        self.lock().is_requested = true;
        self.requested.notify_one();
    }

    /// Runs `work` now, after each pause and on request, until the process ends.
    ///
    /// `work` is told whether it was requested.
    pub(super) fn repeat(
        self: &Arc<Self>,
        name: &str,
        mut work: impl FnMut(bool) -> Outcome + Send + 'static,
    ) -> std::io::Result<()> {
        let job = Arc::clone(self);
        let mut pause = Duration::ZERO;
        let run = move || loop {
            let waited =
                job.requested.wait_timeout_while(job.lock(), pause, |now| !now.is_requested);
            let (mut progress, _) = waited.unwrap_or_else(PoisonError::into_inner);
            let is_requested = std::mem::take(&mut progress.is_requested);
            progress.is_running = true;
            drop(progress);
            let outcome = work(is_requested);
            let mut progress = job.lock();
            progress.is_running = false;
            progress.fault = outcome.fault;
            pause = outcome.pause;
        };
        std::thread::Builder::new().name(name.to_owned()).spawn(run).map(drop)
    }
}
