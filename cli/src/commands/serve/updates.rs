//! Runs `advisories update` once a day, if `serve` was asked to.

use std::sync::Arc;
use std::time::Duration;

use wardmesh_query::backend::machine::Fault;

use super::Running;
use super::job::Outcome;
use crate::commands::advisories::Update;
use crate::commands::prelude::*;

const INTERVAL: Duration = Duration::from_hours(24);

/// The wait after an update that failed or was rate-limited.
const RETRY: Duration = Duration::from_hours(1);

/// The time limit of a request to a publisher.
const TIMEOUT: Duration = Duration::from_secs(300);

/// Updates on request, and daily while that is chosen.
pub(super) fn start(update: Update, running: &Arc<Running>) -> std::io::Result<()> {
    let own = Arc::clone(running);
    running.feeds.repeat("advisories-update", move |is_requested| {
        if !is_requested && !own.choices().daily_feeds {
            return Outcome { fault: None, pause: INTERVAL };
        }
        let Err(failure) = update.run_with(&own.client, TIMEOUT, |_| Ok(())) else {
            note("the vulnerability feeds are updated");
            return Outcome { fault: None, pause: INTERVAL };
        };
        let (next, pause) = if own.choices().daily_feeds {
            ("will be retried in an hour", RETRY)
        } else {
            ("failed", INTERVAL)
        };
        note(&format!("the update of the vulnerability feeds {next}: {failure}"));
        let message = format!("the vulnerability feeds cannot be updated: {failure}");
        let remedy =
            "check the proxy and the firewall, and update them again in the set-up checklist";
        Outcome { fault: Some(Fault::failure("feeds", message, remedy)), pause }
    })
}
