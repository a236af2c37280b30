//! Runs `advisories update` once a day, if `serve` was asked to.

use std::sync::Arc;
use std::time::Duration;

use super::controls::Controls;
use crate::commands::advisories::Update;
use crate::commands::prelude::*;

const INTERVAL: Duration = Duration::from_hours(24);

/// The wait after an update that failed or was rate-limited.
const RETRY: Duration = Duration::from_hours(1);

/// The time limit of a request to a publisher.
const TIMEOUT: Duration = Duration::from_secs(300);

/// Updates on request, and daily while that is chosen.
pub(super) fn start(
    update: Update,
    controls: &Arc<Controls>,
    client: Arc<Client>,
) -> std::io::Result<()> {
    let (job, controls) = (&controls.feeds, Arc::clone(controls));
    job.repeat("advisories-update", Duration::ZERO, move |is_requested| {
        if !is_requested && !controls.has_daily_feeds() {
            return (None, INTERVAL);
        }
        let Err(failure) = update.run_with(&client, TIMEOUT, |_| Ok(())) else {
            note("the vulnerability feeds are updated");
            return (None, INTERVAL);
        };
        let (next, pause) = if controls.has_daily_feeds() {
            ("will be retried in an hour", RETRY)
        } else {
            ("failed", INTERVAL)
        };
        note(&format!("the update of the vulnerability feeds {next}: {failure}"));
        (Some(failure.to_string()), pause)
    })
}
