//! Participants' choices in drills, timed by the leader's clock.
//!
//! A drill changes this table alone. It is not audited, because sinks receive the audit log.

use std::ops::Bound::Included;

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use crate::state::State;
use crate::state::actor::{Call, Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};

/// Drills kept for one participant, who therefore cannot displace the records of others. A class may share a token.
pub const PARTICIPANT_DRILLS_MAX: usize = 200;

/// Drills kept for one tenant, at about 300 bytes each.
const DRILLS_MAX: usize = 20_000;

/// An exercise, and the site scope of the participant who starts it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DrillStart {
    pub exercise: String,
    pub sites: Vec<SiteId>,
}

record!(DrillStart { exercise, sites });

/// A choice. Steps and choices count from 0.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DrillAnswer {
    pub drill: u64,
    pub step: u8,
    pub choice: u8,
}

record!(DrillAnswer { drill, step, choice });

/// One participant's run through an exercise.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Drill {
    tenant: TenantId,
    /// The log index that started it.
    pub id: u64,
    pub participant: String,
    pub start: DrillStart,
    pub started_at: Timestamp,
    pub answers: Vec<(u8, Timestamp)>,
}

record!(Drill { tenant, id, participant, start, started_at, answers });

impl Entity for Drill {
    type Key = (TenantId, u64);
    const KIND: u8 = 182;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.id)
    }
}

impl Removable for Drill {}

pub(in crate::state) const START: Handler<DrillStart> = Handler {
    apply: |state, call, start| state.start_drill(call, start),
    audit: None,
    scope: |start| Scope::Sites(start.sites.clone()),
};

pub(in crate::state) const ANSWER: Handler<DrillAnswer> = Handler {
    apply: |state, call, answer| state.answer_drill(call, answer),
    audit: None,
    scope: |_| Scope::Tenant,
};

impl State {
    /// A tenant's drills, oldest first.
    pub fn drills(&self, tenant: &TenantId) -> impl DoubleEndedIterator<Item = &Drill> {
        self.tables
            .drills
            .range((Included((tenant.clone(), 0)), Included((tenant.clone(), u64::MAX))))
    }

    fn start_drill(&mut self, call: &Call<'_>, start: &DrillStart) -> Receipt {
        let (tenant, by) = (call.actor.tenant, call.actor.by);
        let displaced = self
            .drills(tenant)
            .filter(|one| one.participant == by && one.start.sites == start.sites)
            .nth_back(PARTICIPANT_DRILLS_MAX - 1)
            .or_else(|| self.drills(tenant).nth_back(DRILLS_MAX - 1))
            .map(Entity::key);
        self.tables.drills.remove(displaced);
        self.tables.drills.insert(Drill {
            tenant: tenant.clone(),
            id: call.entry.index,
            participant: by.to_owned(),
            start: start.clone(),
            started_at: self.core.at,
            answers: Vec::new(),
        });
        Receipt::Accepted
    }

    /// Repeating an answer changes nothing, so a request that a failover interrupted can be sent again.
    fn answer_drill(&mut self, call: &Call<'_>, answer: &DrillAnswer) -> Receipt {
        let key = (call.actor.tenant.clone(), answer.drill);
        let Some(drill) = self.tables.drills.get_mut(&key) else { return Receipt::NotFound };
        let (step, next) = (usize::from(answer.step), drill.answers.len());
        match drill.answers.get(step) {
            Some((choice, _)) if *choice == answer.choice => {}
            Some(_) => return Receipt::Refused(format!("step {} is already answered", step + 1)),
            None if step > next => {
                return Receipt::Refused(format!("answer step {} first", next + 1));
            }
            None => drill.answers.push((answer.choice, self.core.at)),
        }
        Receipt::Accepted
    }
}
