//! The catalogue of known exploited vulnerabilities (KEV), as CISA and others publish it.

use std::collections::BTreeSet;

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;

use super::advisories::{self, Advisory, ID_BYTES_MAX, TooMuch};
use crate::state::State;
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::Entity;

/// Vulnerabilities of one catalogue: CISA's has 1,400.
pub(crate) const EXPLOITED_MAX: usize = 65_536;

/// Bytes of a CVE id: `CVE-2022-1234567` has 16.
const CVE_BYTES_MAX: usize = 24;

/// The vulnerabilities that are used in attacks, as a tenant imported them last.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exploited {
    /// Who imported them.
    pub tenant: TenantId,
    /// The leader's time when they came.
    pub imported_at: Timestamp,
    /// The catalogue's version, which is its day.
    pub version: String,
    /// Their CVE ids, in order.
    pub cves: Vec<String>,
}

record!(Exploited { tenant, imported_at, version, cves });

impl Exploited {
    /// Whether a catalogue can be held.
    ///
    /// # Errors
    /// [`TooMuch`].
    pub fn check(version: &str, cves: &[String]) -> Result<(), TooMuch> {
        if version.len() > ID_BYTES_MAX {
            return Err(TooMuch::Id(version.len()));
        }
        let are_ids = cves.iter().all(|cve| cve.len() <= CVE_BYTES_MAX);
        let is_good = cves.len() <= EXPLOITED_MAX && are_ids;
        if is_good { Ok(()) } else { Err(TooMuch::Catalogue(cves.len())) }
    }
}

impl Entity for Exploited {
    type Key = TenantId;
    const KIND: u8 = 9;

    fn key(&self) -> Self::Key {
        self.tenant.clone()
    }
}

impl State {
    /// Takes a catalogue of exploited vulnerabilities in place of the last one.
    pub(in crate::state) fn list_exploited(
        &mut self,
        tenant: &TenantId,
        version: &str,
        cves: &[String],
    ) -> Receipt {
        if let Err(why) = Exploited::check(version, cves) {
            return Receipt::Refused(why.to_string());
        }
        let known = self.tables.exploited.get(tenant);
        if known.is_none_or(|known| known.version != version || known.cves != cves) {
            let before: BTreeSet<_> = known.into_iter().flat_map(|known| &known.cves).collect();
            let used = cves.iter().filter(|cve| !before.contains(cve)).cloned().collect();
            self.renew(tenant, &used);
            self.mark_records_exploited(tenant, |cve| used.contains(cve));
            let (version, cves) = (version.to_owned(), cves.to_vec());
            let imported_at = self.core.at;
            self.tables.exploited.insert(Exploited {
                tenant: tenant.clone(),
                imported_at,
                version,
                cves,
            });
        }
        Receipt::Accepted
    }

    /// Notes that advisories are graver now: vulnerabilities of theirs are used in attacks.
    fn renew(&mut self, tenant: &TenantId, used: &BTreeSet<String>) {
        let is_graver = |known: &&Advisory| known.notice.cves.iter().any(|cve| used.contains(cve));
        let graver = advisories::of(&self.tables.advisories, tenant, None).filter(is_graver);
        let graver: Vec<_> = graver.map(Advisory::key).collect();
        for key in graver {
            if let Some(known) = self.tables.advisories.get_mut(&key) {
                known.used_at = Some(self.core.at);
            }
        }
    }

    /// The vulnerabilities that are used in attacks, where a catalogue was imported.
    #[must_use]
    pub fn exploited(&self, tenant: &TenantId) -> Option<&Exploited> {
        self.tables.exploited.get(tenant)
    }
}
