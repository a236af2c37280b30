//! Exports sensors' key fingerprints separately from a backup, and imports them on restore.
//!
//! A sensor renews its key every 20 days. Without the exported fingerprints, a restored cluster
//! would refuse every sensor that has renewed or enrolled since the backup was taken.

use wardmesh_common::id::{SensorId, SiteId, TenantId};

use crate::state::State;
use crate::state::sensing::registry::{DefineSite, Enrol};
use crate::state::sensing::sensors::Certification;
use crate::state::storage::digest;
use crate::state::storage::record::{Record, record};

struct SensorKey {
    sensor: SensorId,
    tenant: TenantId,
    site: SiteId,
    site_title: String,
    name: String,
    certification: Option<Certification>,
}

record!(SensorKey { sensor, tenant, site, site_title, name, certification });

struct SensorKeys {
    lineage: u64,
    keys: Vec<SensorKey>,
}

record!(SensorKeys { lineage, keys });

impl State {
    /// An id shared by a cluster and by every cluster restored from its backups.
    fn lineage(&self) -> u64 {
        self.lineage_hash(b"lineage")
    }

    /// A hash that only a cluster and its backups can compute.
    pub(crate) fn lineage_hash(&self, bytes: &[u8]) -> u64 {
        digest::keyed(self.hash_key(), bytes)
    }

    /// Encodes the identities and key fingerprints of the sensors that are neither revoked nor
    /// quarantined. The first eight bytes are the cluster's lineage: an id that it shares with
    /// every cluster restored from its backups.
    pub fn sensor_keys(&self) -> Vec<u8> {
        let admitted = self
            .tables
            .sensors
            .in_row_order()
            .filter(|one| one.revoked_at.or(one.quarantined_at).is_none());
        let keys = admitted.map(|one| SensorKey {
            sensor: one.id,
            tenant: one.tenant.clone(),
            site: one.site.clone(),
            site_title: self
                .site(&one.tenant, &one.site)
                .map(|site| site.title.clone())
                .unwrap_or_default(),
            name: one.name.clone(),
            certification: one.certification,
        });
        let mut bytes = Vec::new();
        SensorKeys { lineage: self.lineage(), keys: keys.collect() }.write(&mut bytes);
        bytes
    }

    /// Imports the output of `sensor_keys`: adds missing sites and sensors, and takes keys that are
    /// newer than the stored ones. Returns `false` if `bytes` is malformed or comes from a cluster
    /// of another lineage.
    pub fn adopt_sensor_keys(&mut self, mut bytes: &[u8]) -> bool {
        let Some(all) = SensorKeys::read(&mut bytes).filter(|all| all.lineage == self.lineage())
        else {
            return false;
        };
        for SensorKey { sensor, tenant, site, site_title, name, certification } in all.keys {
            if self.site(&tenant, &site).is_none() {
                self.define_site(&DefineSite {
                    tenant: tenant.clone(),
                    site: site.clone(),
                    title: site_title,
                });
            }
            if self.sensor(sensor).is_none() {
                self.enrol(&Enrol { sensor, tenant, site, name });
            }
            let since = |own: Option<Certification>| own.map(|own| own.since);
            if let Some(row) = self.tables.sensors.get_mut(&sensor)
                && since(row.certification) < since(certification)
            {
                row.certification = certification;
            }
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use crate::state::sensing::sensor_keys::*;
    use crate::state::testkit::{Fleet, at, sensor};

    #[test]
    fn a_backup_takes_newer_keys_and_no_older_ones() {
        let with_key = |key: u8| {
            let mut state = Fleet::at(&["north"]).state;
            let own = Certification {
                token: 1,
                first: [1; 32],
                key: [key; 32],
                previous: None,
                since: at(key.into()),
            };
            state.tables.sensors.update(&|_| true, &mut |row| row.certification = Some(own));
            state
        };
        let mut backup = with_key(2);
        for (offered, kept) in [(1, 2), (3, 3)] {
            assert!(backup.adopt_sensor_keys(&with_key(offered).sensor_keys()));
            assert!(
                backup.sensor(sensor(1)).is_some_and(|one| one.refusal(Some([kept; 32])).is_none())
            );
        }
        assert!(backup.adopt_sensor_keys(&Fleet::at(&["north", "south"]).state.sensor_keys()));
        assert_eq!([backup.site_count(), backup.sensor_count()], [2, 2]);
        assert!(!backup.adopt_sensor_keys(&State::new().sensor_keys()));
    }
}
