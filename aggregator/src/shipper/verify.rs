//! Recounts shipped spans, because ClickHouse acknowledges an insert before it is synced or replicated.

use anyhow::Result;
use tokio::time::sleep;

use super::{Shipper, UPKEEP_PERIOD};
use crate::history::loss;
use crate::state::decisions::Intent;
use crate::state::shipped::Span;

/// Where the counts continue. Spans in the archive have their own turn, so that a repair is never late.
#[derive(Default)]
pub(super) struct Cursors {
    archived: u64,
    older: u64,
    /// The end of the last span that was shipped again in part. It stays incomplete.
    salvaged: u64,
}

impl Shipper {
    /// Counts the next span that the archive holds whole, and the next older one.
    pub(super) async fn verify(&self, cursors: &mut Cursors) -> Result<()> {
        let from = self.replica.store().history_from();
        let spans = [
            self.next_span(&mut cursors.archived, |span| span.first >= from),
            self.next_span(&mut cursors.older, |span| span.first < from),
        ];
        // Replicas need time to fetch the newest rows.
        sleep(UPKEEP_PERIOD).await;
        for span in spans.into_iter().flatten() {
            if !self.blocking(move |this| Ok(this.history.holds(&span)?)).await? {
                self.repair(span, &mut cursors.salvaged).await?;
            }
        }
        Ok(())
    }

    /// The first wanted span after a cursor, which starts again at the end.
    fn next_span(&self, cursor: &mut u64, is_wanted: impl Fn(&Span) -> bool) -> Option<Span> {
        let state = self.replica.state();
        let first_from = |index| {
            let mut spans = state.shipped_from(index).filter(|span| span.first >= index);
            spans.find(|span| span.events > 0 && !span.is_expired && is_wanted(span))
        };
        first_from(*cursor + 1).or_else(|| first_from(0)).inspect(|span| *cursor = span.last)
    }

    /// Ships again what the archive has of a span, and reports the rest as lost.
    async fn repair(&self, span: Span, salvaged: &mut u64) -> Result<()> {
        let mut next = span.first.max(self.replica.store().history_from());
        let is_whole = next == span.first;
        let alerts = loss::alerts(&self.replica.state(), &span).filter(|_| !is_whole);
        if let Some(alerts) = alerts {
            tracing::error!(
                span.first,
                span.last,
                "ClickHouse lacks events that have left the archive"
            );
            self.commit(Intent::Alerts(alerts)).await?;
        }
        if next > span.last || *salvaged == span.last {
            return Ok(());
        }
        tracing::warn!(first = next, span.last, "ClickHouse lacks events; shipping them again");
        while next <= span.last {
            next = self.blocking(move |this| this.ship(span.cluster, next..=span.last)).await?.last
                + 1;
        }
        if !is_whole {
            *salvaged = span.last;
        }
        Ok(())
    }
}
