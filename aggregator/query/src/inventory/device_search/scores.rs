//! The half of the index that depends on vulnerability data: the score and remedies of each profile.

use std::collections::BTreeMap;
use std::sync::Arc;

use wardmesh_common::map::HashKey;
use wardmesh_common::time::Timestamp;
use wardmesh_vulnerabilities::exposures::{Checked, Gap};
use wardmesh_vulnerabilities::risk::{Assessor, Profile, Risk, Step};

use super::{Attribute, Dictionary, Index};

const ASSESSED: usize = Attribute::ASSESSED.len();

pub(super) struct Scored {
    /// The number of its list of remedies.
    pub(super) plan: u32,
    pub(super) score: u8,
    /// A number in [`Scores::main_reasons`].
    pub(super) main_reason: u32,
    pub(super) end_of_life: Option<Timestamp>,
    pub(super) support_ends: Option<Timestamp>,
    /// It is retired and not seen.
    pub(super) is_retired: bool,
    pub(super) checked: Checked,
    /// Numbers in [`Scores::columns`].
    pub(super) cells: [u32; ASSESSED],
}

const UNSCORED: Scored = Scored {
    plan: 0,
    score: 0,
    main_reason: 0,
    end_of_life: None,
    support_ends: None,
    is_retired: false,
    checked: Checked::Not(Gap::NotYetAssessed),
    cells: [0; ASSESSED],
};

/// The scores of one index's profiles under one [`Assessor`].
pub struct Scores {
    by_profile: Vec<Scored>,
    pub(super) columns: [Dictionary; ASSESSED],
    pub(super) main_reasons: Dictionary,
    /// Distinct lists of remedies. The first is empty.
    pub(super) plans: Vec<Arc<[Step]>>,
    plan_numbers: BTreeMap<Arc<[Step]>, u32>,
}

/// Profiles to score. They outlive the index's lock.
pub struct Unscored {
    first: usize,
    profiles: Vec<Option<Arc<Profile>>>,
}

impl Scores {
    pub fn new(key: HashKey) -> Self {
        Self {
            by_profile: Vec::new(),
            columns: std::array::from_fn(|_| Dictionary::new(key)),
            main_reasons: Dictionary::new(key),
            plans: vec![Arc::default()],
            plan_numbers: BTreeMap::from([(Arc::default(), 0)]),
        }
    }

    /// The profiles that an index has gained; `None` if there are none.
    pub fn missing(&self, index: &Index) -> Option<Unscored> {
        let (first, profiles) = (self.by_profile.len(), index.profiles.from(self.by_profile.len()));
        (!profiles.is_empty()).then(|| Unscored { first, profiles: profiles.to_vec() })
    }

    /// Scores those of the profiles that are still missing.
    pub fn extend(&mut self, Unscored { first, profiles }: Unscored, assessor: &Assessor) {
        let mut scorer = assessor.scorer();
        for profile in profiles.iter().skip(self.by_profile.len() - first) {
            let scored = match profile {
                Some(profile) => scorer.assess_profile(profile, |risk| self.record(risk)),
                None => UNSCORED,
            };
            self.by_profile.push(scored);
        }
    }

    pub(super) fn get(&self, profile: u32) -> &Scored {
        self.by_profile.get(profile as usize).unwrap_or(&UNSCORED)
    }

    fn record(&mut self, risk: &Risk<'_>) -> Scored {
        let (score, values) = (risk.score(), Attribute::assessed_values(risk));
        let plan = *self.plan_numbers.entry(risk.steps().into()).or_insert_with_key(|steps| {
            self.plans.push(Arc::clone(steps));
            self.plans.len() as u32 - 1
        });
        Scored {
            plan,
            score,
            main_reason: self.main_reasons.intern(&risk.main_reason()),
            end_of_life: risk.support_ended(),
            support_ends: risk.support_ends,
            is_retired: risk.assessed.is_retired,
            checked: risk.checked,
            cells: std::array::from_fn(|at| self.columns[at].intern(values[at])),
        }
    }
}
