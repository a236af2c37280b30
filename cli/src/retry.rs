//! Repeats a request until a condition holds or `--timeout` has passed.

use std::time::{Duration, Instant};

use crate::access::Access;
use crate::api::Client;
use crate::failure::{Exit, Failure};

/// Between two tries: a cluster that comes up takes seconds.
const STEP: Duration = Duration::from_millis(500);

/// Seconds that one exchange may take, however long the whole may: a node answers within 30, or never.
const EXCHANGE_MAX: u64 = 35;

/// So much time for something that comes to be by itself.
pub(crate) struct Patience {
    client: Client,
    begun: Instant,
    whole: Duration,
}

impl Patience {
    /// As much as `--timeout` says, from now on.
    pub(crate) fn of(access: &Access) -> Self {
        let timeout = access.timeout.min(EXCHANGE_MAX);
        let client = Access { timeout, ..access.clone() }.client();
        Self { client, begun: Instant::now(), whole: Duration::from_secs(access.timeout) }
    }

    /// Tries until it goes well, or fails for a reason that does not pass by itself.
    ///
    /// # Errors
    /// The last try's.
    pub(crate) fn until<T>(
        &self,
        mut attempt: impl FnMut(&Client) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        loop {
            let failure = match attempt(&self.client) {
                Ok(done) => return Ok(done),
                Err(failure) => failure,
            };
            let left = self.whole.saturating_sub(self.begun.elapsed());
            if left.is_zero() || !may_pass(&failure) {
                return Err(failure);
            }
            std::thread::sleep(STEP.min(left));
        }
    }
}

/// Whether the same may go well a moment later.
fn may_pass(failure: &Failure) -> bool {
    match failure {
        Failure::Problem(problem) if problem.code == "change-under-way" => true,
        failure => matches!(failure.exit(), Exit::Unavailable | Exit::Partial),
    }
}
