//! Checks that ClickHouse still holds the events of shipped spans, because it acknowledges an
//! insert before that is synced or replicated.

use anyhow::Result;
use tokio::time::sleep;
use wardmesh_connectors::clickhouse::loss;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::shipped::Span;

use super::{Shipper, UPKEEP_PERIOD};

/// The log indexes after which recounting continues. Spans that are entirely in the archive have
/// their own cursor, so that older spans do not delay their repair.
#[derive(Default)]
pub(super) struct Cursors {
    archived: u64,
    older: u64,
    /// The last index of the latest span that was still incomplete after its archived part was
    /// shipped again. Shipping that part once more would not help, so `repair` skips it.
    salvaged: u64,
}

impl Shipper {
    /// Recounts the next span that is entirely in the archive, and the next older one. Repairs
    /// either if it is incomplete.
    pub(super) async fn verify(&self, cursors: &mut Cursors) -> Result<()> {
        let from = self.replica.store().history_from();
        let spans = [
            self.next_span(&mut cursors.archived, |span| span.first >= from),
            self.next_span(&mut cursors.older, |span| span.first < from),
        ];
        // ClickHouse replicas need time to fetch the newest rows.
        sleep(UPKEEP_PERIOD).await;
        for span in spans.into_iter().flatten() {
            if !self.is_stored(span).await? {
                self.repair(span, &mut cursors.salvaged).await?;
            }
        }
        Ok(())
    }

    /// The first wanted span after `cursor` that has events and is not expired, wrapping around at
    /// the end. Advances the cursor.
    fn next_span(&self, cursor: &mut u64, is_wanted: impl Fn(&Span) -> bool) -> Option<Span> {
        let state = self.replica.state();
        let first_from = |index| {
            let mut spans = state.shipped_from(index).filter(|span| span.first >= index);
            spans.find(|span| span.events > 0 && !span.is_expired && is_wanted(span))
        };
        first_from(*cursor + 1).or_else(|| first_from(0)).inspect(|span| *cursor = span.last)
    }

    /// Ships the part of a span that is still in the archive again. If part of the span has left
    /// the archive and ClickHouse still lacks events, raises a finding. A span that was shipped
    /// again in full is recounted in a later round.
    async fn repair(&self, span: Span, salvaged: &mut u64) -> Result<()> {
        let first = span.first.max(self.replica.store().history_from());
        if first <= span.last && *salvaged != span.last {
            self.ship_again(span, first).await?;
            if first == span.first {
                return Ok(());
            }
            sleep(UPKEEP_PERIOD).await;
            if self.is_stored(span).await? {
                return Ok(());
            }
            *salvaged = span.last;
        }
        let alerts = loss::alerts(&self.replica.state(), &span);
        let Some(alerts) = alerts else { return Ok(()) };
        tracing::error!(
            span.first,
            span.last,
            "ClickHouse lacks events that have left the archive"
        );
        self.commit(Intent::Alerts(alerts)).await
    }

    async fn ship_again(&self, span: Span, mut next: u64) -> Result<()> {
        tracing::warn!(first = next, span.last, "ClickHouse lacks events; shipping them again");
        while next <= span.last {
            next = self.blocking(move |this| this.ship(span.cluster, next..=span.last)).await?.last
                + 1;
        }
        Ok(())
    }

    async fn is_stored(&self, span: Span) -> Result<bool> {
        self.blocking(move |this| Ok(this.history.holds(&span)?)).await
    }
}
