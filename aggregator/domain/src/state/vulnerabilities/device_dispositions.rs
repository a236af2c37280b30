//! The disposition of one device's exposure: fixed, mitigated, or accepted for a time.

use std::ops::Bound;

use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_common::time::Timestamp;

use super::advisories::ID_BYTES_MAX;
use super::dispositions::Disposition;
use super::records::Origin;
use crate::state::State;
use crate::state::actor::{Actor, Handler, Scope};
use crate::state::inventory::merging::Whole;
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, words};
use crate::state::storage::table::{Entity, Removable, Table};
use crate::state::storage::text::{REASON_LENGTH_MAX, clipped, clipped_to};

/// Devices and advisories of which somebody decided something, of all tenants.
pub(crate) const TREATMENTS_MAX: usize = if cfg!(test) { 64 } else { 262_144 };

/// What was done.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Remedy {
    /// Something else keeps it from harm: a filter, a network of its own.
    Mitigated,
    /// It is lived with.
    Accepted,
    /// It was mended, whatever version it says.
    Fixed,
}

words!(Remedy { Mitigated => "mitigated", Accepted => "accepted", Fixed => "fixed" });
wardmesh_common::words_in_json!(Remedy);

/// What is decided about a device and an advisory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Treat {
    /// The device.
    pub device: DeviceId,
    /// The advisory's id.
    pub advisory: String,
    /// What was done; none takes back what was decided.
    pub remedy: Option<Remedy>,
    /// Until when that holds (the leader's time); for ever where none is given.
    pub until: Option<Timestamp>,
}

record!(Treat { device, advisory, remedy, until });

/// What was decided last about a device and an advisory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Treatment {
    /// Whose device it is.
    pub tenant: TenantId,
    /// What was decided.
    pub treat: Treat,
    /// Why.
    pub reason: String,
    /// By whom.
    pub by: String,
    /// The leader's time.
    pub at: Timestamp,
}

record!(Treatment { tenant, treat, reason, by, at });

impl Entity for Treatment {
    type Key = (TenantId, DeviceId, String);
    const KIND: u8 = 13;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.treat.device, self.treat.advisory.clone())
    }
}

impl Removable for Treatment {}

impl Treatment {
    pub(super) fn new(actor: &Actor<'_>, treat: Treat, at: Timestamp) -> Self {
        let (reason, by) =
            (clipped_to(actor.reason, REASON_LENGTH_MAX).to_owned(), clipped(actor.by).to_owned());
        Self { tenant: actor.tenant.clone(), treat, reason, by, at }
    }

    fn holds(&self, now: Timestamp, (changed, used): (Timestamp, Option<Timestamp>)) -> bool {
        let is_graver = used.is_some_and(|used| self.at < used);
        let is_outdated =
            self.at < changed || (is_graver && self.treat.remedy == Some(Remedy::Accepted));
        self.treat.until.is_none_or(|until| now < until)
            && self.treat.remedy.is_some()
            && !is_outdated
    }
}

impl Treat {
    pub(super) fn told(&self) -> String {
        let remedy = self.remedy.map_or("taken back", Remedy::as_str);
        let until = self.until.map(|until| format!(" until {until}"));
        format!("{}: {remedy}{}", self.advisory, until.unwrap_or_default())
    }
}

pub(in crate::state) const TREAT: Handler<Treat> = Handler {
    apply: |state, call, treat| state.treat(&call.actor, treat),
    audit: Some(|treat| ("exposure", treat.device.to_string(), treat.told())),
    scope: |treat| Scope::Devices(vec![treat.device]),
};

impl State {
    pub(in crate::state) fn treat(&mut self, actor: &Actor<'_>, treat: &Treat) -> Receipt {
        let (tenant, device) = (actor.tenant.clone(), self.whole_of(treat.device));
        if self.device(&tenant, device).is_none() {
            return Receipt::NotFound;
        }
        let length = treat.advisory.len();
        if !(1..=ID_BYTES_MAX).contains(&length) {
            return Receipt::Refused(format!(
                "the advisory id has {length} bytes; it must have 1 to {ID_BYTES_MAX}"
            ));
        }
        let treatment = Treatment::new(actor, Treat { device, ..treat.clone() }, self.core.at);
        let known = self.tables.treatments.get(&treatment.key()).is_some();
        if !known
            && self.tables.treatments.len() >= TREATMENTS_MAX
            && !self.remove_lapsed_treatments()
        {
            let most = format!("the limit of {TREATMENTS_MAX} is reached");
            return Receipt::Refused(format!("cannot store the disposition: {most}"));
        }
        self.tables.treatments.insert(treatment);
        Receipt::Accepted
    }

    /// Whether a disposition was cleared, has expired, or predates a change of its advisory.
    pub fn has_lapsed(&self, one: &Treatment) -> bool {
        let (tenant, id) = (&one.tenant, &one.treat.advisory);
        let since =
            self.advisory(tenant, id).map(|row| (row.imported_at, row.used_at)).or_else(|| {
                let rows =
                    Origin::ALL.iter().filter_map(|origin| self.cve_record(tenant, *origin, id));
                Some((Timestamp::EPOCH, rows.filter_map(|row| row.exploited_at).max()))
            });
        !one.holds(self.times().earlier(), since.unwrap_or_default())
    }

    /// Returns whether that made room. Apply version 1 removes no row.
    fn remove_lapsed_treatments(&mut self) -> bool {
        let rows = self
            .tables
            .treatments
            .in_row_order()
            .filter(|one| !self.is_v1() && self.has_lapsed(one));
        let lapsed: Vec<_> = rows.map(Entity::key).collect();
        self.tables.treatments.remove(lapsed) > 0
    }

    /// All that was decided about exposures as it is now, at the cost of some references.
    #[must_use]
    pub fn treatments(&self) -> Treatments {
        Treatments {
            rows: Some(self.tables.treatments.clone()),
            shared: Some(self.tables.dispositions.clone()),
            wholes: Some(self.tables.wholes.clone()),
            at: self.core.at,
        }
    }
}

/// What was decided about exposures, as it was.
#[derive(Debug, Default)]
pub struct Treatments {
    rows: Option<Table<Treatment>>,
    shared: Option<Table<Disposition>>,
    wholes: Option<Table<Whole>>,
    at: Timestamp,
}

impl Treatments {
    /// What holds for a device and an advisory. What was done before it named other products or vulnerabilities was done about
    /// something else; who accepted it before it was used in attacks has accepted less.
    #[must_use]
    pub fn of(
        &self,
        tenant: &TenantId,
        device: DeviceId,
        (advisory, since): (&str, (Timestamp, Option<Timestamp>)),
    ) -> Option<&Treatment> {
        let rows = self.rows.as_ref().filter(|rows| rows.len() > 0)?;
        let known = rows.get(&(tenant.clone(), device, advisory.to_owned()))?;
        self.holds(known, since).then_some(known)
    }

    /// A device's own dispositions, lapsed ones included.
    pub fn of_device(&self, tenant: &TenantId, device: DeviceId) -> Vec<&Treatment> {
        let Some(rows) = self.rows.as_ref().filter(|rows| rows.len() > 0) else {
            return Vec::new();
        };
        let rows = rows
            .range((Bound::Included((tenant.clone(), device, String::new())), Bound::Unbounded));
        rows.take_while(|row| row.treat.device == device && row.tenant == *tenant).collect()
    }

    /// The devices that have dispositions of their own. Some may repeat.
    pub fn devices(&self, tenant: &TenantId) -> impl Iterator<Item = DeviceId> {
        let rows = self.rows.iter().flat_map(Table::in_row_order);
        rows.filter(move |row| row.tenant == *tenant).map(|row| row.treat.device)
    }

    /// The devices that are merged into one.
    pub fn parts_of(&self, tenant: &TenantId, device: DeviceId) -> &[DeviceId] {
        let whole = self.wholes.as_ref().and_then(|all| all.get(&(tenant.clone(), device)));
        whole.map_or(&[], |whole| &whole.parts)
    }

    /// The time of this snapshot.
    pub const fn at(&self) -> Timestamp {
        self.at
    }

    /// Whether a disposition is in force, given the times at which its advisory changed.
    pub fn holds(&self, one: &Treatment, since: (Timestamp, Option<Timestamp>)) -> bool {
        one.holds(self.at, since)
    }

    /// All tenants' dispositions for models, CMMS entries and virtual patches, lapsed ones included.
    pub fn shared(&self) -> impl Iterator<Item = &Disposition> {
        self.shared.iter().flat_map(Table::in_row_order)
    }

    /// The time at which the next disposition expires.
    pub fn next_expiry(&self) -> Option<Timestamp> {
        let all = self
            .rows
            .iter()
            .flat_map(Table::in_row_order)
            .chain(self.shared().map(|row| &row.treatment));
        all.filter_map(|one| one.treat.until).filter(|until| self.at < *until).min()
    }

    /// Another number whenever something else was decided.
    #[must_use]
    pub fn print(&self) -> u64 {
        self.rows
            .as_ref()
            .map_or(0, Table::sum)
            .wrapping_add(self.shared.as_ref().map_or(0, Table::sum))
    }
}
