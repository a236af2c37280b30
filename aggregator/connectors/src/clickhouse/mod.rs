//! Event history in ClickHouse: its tables, and writing and reading their rows. Everything here blocks.
//!
//! ```text
//! events ─► row ─► client ─► ClickHouse ─► read, with coverage ─► events
//! ```
//!
//! A row's key is the event's place in the log, which is the same on every node. Writing a row again is
//! therefore harmless: merges remove the copy, and readers skip it until then.

use std::time::Duration;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::resources::shipped::Span;

mod binary;
mod client;
mod config;
pub mod coverage;
mod filter;
mod keys;
pub mod lag;
pub mod loss;
mod read;
pub mod row;
mod schema;
#[cfg(test)]
mod tests;

pub(crate) use client::HistoryError;
pub use config::ClickHouseConfig;
pub use keys::KeyFilter;
pub use read::{Recall, Recalled};
pub use row::encode;

use binary::Value;
use client::Client;

const DAY: Duration = Duration::from_secs(86_400);

/// A ClickHouse database of events.
pub struct History {
    config: ClickHouseConfig,
    client: Client,
}

impl History {
    /// Reads the CA and password files, and does not connect yet.
    pub fn new(config: ClickHouseConfig) -> Result<Self, String> {
        Ok(Self { client: Client::new(&config)?, config })
    }

    /// Returns when every shard has written its part of the [encoded](encode) rows.
    pub fn insert(&self, rows: &[u8]) -> Result<(), HistoryError> {
        self.client.write(
            &format!(
                "INSERT INTO {} ({}) FORMAT RowBinary",
                self.events(),
                row::names(row::columns())
            ),
            rows,
        )
    }

    /// Whether every event of a span is stored.
    pub fn holds(&self, span: &Span) -> Result<bool, HistoryError> {
        Ok(self.count(&filter::of_span(span))?.0 >= span.events)
    }

    /// The number of distinct events that meet a condition, and their earliest observation.
    fn count(&self, condition: &str) -> Result<(u64, Option<Timestamp>), HistoryError> {
        let select = format!(
            "SELECT count(), min(observed_ns) FROM {} FINAL WHERE {condition}",
            self.events()
        );
        let (count, earliest) =
            self.client.select(&select, <(u64, u64)>::read)?.pop().unwrap_or_default();
        Ok((count, (count > 0).then_some(Timestamp::from_nanos(earliest))))
    }

    /// The start of the oldest UTC day that is retained; `None` if all are.
    pub fn retained_from(&self, now: Timestamp) -> Option<Timestamp> {
        let days = self.config.retention_days;
        (days > 0).then(|| midnight(day(now).saturating_sub(days)))
    }

    fn events(&self) -> String {
        format!("`{}`.events", self.config.database)
    }
}

/// Days since 1970, as in a `Date` column.
fn day(at: Timestamp) -> u16 {
    u16::try_from(at.since(Timestamp::EPOCH).as_secs() / DAY.as_secs()).unwrap_or(u16::MAX)
}

fn midnight(day: u16) -> Timestamp {
    Timestamp::EPOCH.plus(DAY * day.into())
}
