//! Runs `advisories update` once a day and soon after a new product appears, if `serve` was asked to.

use std::sync::Arc;
use std::time::{Duration, Instant};

use wardmesh_model::system::faults::Fault;

use super::Running;
use super::job::Outcome;
use crate::commands::prelude::*;
use crate::commands::vulnerabilities::advisories::Update;

const INTERVAL: Duration = Duration::from_hours(24);

/// The wait after an update that failed or was rate-limited.
const RETRY: Duration = Duration::from_hours(1);

/// The wait between two looks for products that the latest update did not know.
const NEW_PRODUCTS_EVERY: Duration = Duration::from_mins(10);

/// The time limit of a request to a publisher.
const TIMEOUT: Duration = Duration::from_secs(300);

/// The number of devices whose products the feeds were not filtered for.
fn not_yet_assessed(client: &Client) -> u64 {
    let answer = client.get("/api/v1/exposures", &[("limit", "1".to_owned())]).unwrap_or_default();
    answer["meta"]["coverage"]["reasons"]["not_yet_assessed"].as_u64().unwrap_or(0)
}

/// Whether an update follows a successful one, which `left` some devices unassessed. Publishers are asked at most hourly.
fn is_due(since: Duration, left: u64, waiting: impl FnOnce() -> u64) -> bool {
    since >= INTERVAL || since >= RETRY && waiting() > left
}

/// Updates on request, and daily while that is chosen.
pub(super) fn start(update: Update, running: &Arc<Running>) -> std::io::Result<()> {
    let own = Arc::clone(running);
    let mut latest = None::<(Instant, u64)>;
    running.feeds.repeat("advisories-update", move |is_requested| {
        if !is_requested && !own.choices().daily_feeds {
            return Outcome { fault: None, pause: INTERVAL };
        }
        let waiting = || not_yet_assessed(&own.client);
        if !is_requested && latest.is_some_and(|(at, left)| !is_due(at.elapsed(), left, waiting)) {
            return Outcome { fault: None, pause: NEW_PRODUCTS_EVERY };
        }
        latest = None;
        let Err(failure) = update.run_with(&own.client, TIMEOUT, |_| Ok(())) else {
            note("the vulnerability feeds are updated");
            latest = Some((Instant::now(), waiting()));
            return Outcome { fault: None, pause: NEW_PRODUCTS_EVERY };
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_product_brings_the_update_forward() {
        for (hours, left, waiting, expected) in [
            (24, 0, 0, true),
            (1, 0, 0, false),
            (1, 0, 1, true),
            (0, 0, 1, false),
            (5, 2, 2, false),
        ] {
            assert_eq!(is_due(Duration::from_hours(hours), left, || waiting), expected, "{hours}");
        }
    }
}
