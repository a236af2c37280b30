//! Creates and migrates the tables, and drops expired days.
//!
//! On a cluster, `NAME` is a `Distributed` table over each shard's `NAME_local`.

use wardmesh_common::time::Timestamp;

use super::binary::Value;
use super::filter::{list, one_of};
use super::{History, HistoryError, day, midnight, row};

/// A step must be repeatable, and must leave the tables usable by the previous release.
struct Migration {
    version: u32,
    /// The step waits until ClickHouse has this major version.
    server: u64,
    statements: fn(&History) -> Vec<String>,
}

const MIGRATIONS: &[Migration] = &[
    Migration { version: 1, server: 0, statements: History::create_tables },
    Migration { version: 2, server: 21, statements: History::index_devices },
];

impl History {
    /// Applies the migrations that are due, or all of them if a table is missing.
    pub fn migrate(&self) -> Result<(), HistoryError> {
        let database = &self.config.database;
        let mut names = vec![
            "events".to_owned(),
            self.local("events"),
            "migrations".to_owned(),
            self.local("migrations"),
        ];
        names.dedup();
        let survey = format!(
            "SELECT toUInt64(splitByChar('.', version())[1]), count() FROM system.tables WHERE {} AND {}",
            one_of("database", &[database]),
            one_of("name", &names)
        );
        let (server, tables) =
            self.client.select(&survey, <(u64, u64)>::read)?.pop().unwrap_or_default();
        let applied = match tables == names.len() as u64 {
            true => self
                .client
                .select(&format!("SELECT version FROM `{database}`.migrations"), u32::read)?,
            false => Vec::new(),
        };
        for step in MIGRATIONS
            .iter()
            .filter(|step| step.server <= server && !applied.contains(&step.version))
        {
            (step.statements)(self)
                .iter()
                .try_for_each(|statement| self.client.execute(statement))?;
            let insert = format!("INSERT INTO `{database}`.migrations (version) FORMAT RowBinary");
            self.client.write(&insert, &step.version.to_le_bytes())?;
            tracing::info!(version = step.version, "migrated the ClickHouse tables");
        }
        Ok(())
    }

    fn create_tables(&self) -> Vec<String> {
        let columns = list(row::columns().map(|(name, kind)| format!("{name} {kind}")));
        let layout = "PARTITION BY day ORDER BY (origin, log_index, batch, position)";
        [
            vec![format!(
                "CREATE DATABASE IF NOT EXISTS `{}`{}",
                self.config.database,
                self.on_cluster()
            )],
            // Copies of a row reach the same shard, where they are merged.
            self.create_table("events", &columns, layout, "intHash64(log_index)"),
            self.create_table("migrations", "version UInt32", "ORDER BY version", "version"),
        ]
        .concat()
    }

    fn create_table(
        &self,
        name: &str,
        columns: &str,
        layout: &str,
        shard_key: &str,
    ) -> Vec<String> {
        let (database, cluster, local) =
            (&self.config.database, &self.config.cluster, self.local(name));
        let create = |table: &str, engine: String| {
            format!(
                "CREATE TABLE IF NOT EXISTS `{database}`.{table}{} ({columns}) ENGINE = {engine}",
                self.on_cluster()
            )
        };
        let engine = match self.config.is_replicated() {
            true => format!(
                "ReplicatedReplacingMergeTree('/clickhouse/tables/{{shard}}/{database}/{name}', '{{replica}}')"
            ),
            false => "ReplacingMergeTree".to_owned(),
        };
        let distributed = cluster.iter().map(|cluster| {
            create(name, format!("Distributed('{cluster}', '{database}', '{local}', {shard_key})"))
        });
        std::iter::once(create(&local, format!("{engine} {layout}"))).chain(distributed).collect()
    }

    fn index_devices(&self) -> Vec<String> {
        vec![self.alter_events(
            "ADD INDEX IF NOT EXISTS by_device device TYPE bloom_filter(0.01) GRANULARITY 1",
        )]
    }

    /// Drops the events that arrived on days before that of `limit`.
    pub fn drop_before(&self, limit: Timestamp) -> Result<(), HistoryError> {
        let date = |day| format!("'{:.10}'", midnight(day).to_rfc3339_millis());
        let select =
            format!("SELECT DISTINCT day FROM {} WHERE day < {}", self.events(), date(day(limit)));
        for expired in self.client.select(&select, u16::read)? {
            self.client
                .execute(&self.alter_events(&format!("DROP PARTITION {}", date(expired))))?;
            tracing::info!(day = date(expired), "dropped expired events from ClickHouse");
        }
        Ok(())
    }

    fn alter_events(&self, change: &str) -> String {
        format!(
            "ALTER TABLE `{}`.{}{} {change}",
            self.config.database,
            self.local("events"),
            self.on_cluster()
        )
    }

    fn local(&self, table: &str) -> String {
        format!("{table}{}", if self.config.cluster.is_some() { "_local" } else { "" })
    }

    fn on_cluster(&self) -> String {
        self.config.cluster.as_ref().map(|name| format!(" ON CLUSTER `{name}`")).unwrap_or_default()
    }
}
