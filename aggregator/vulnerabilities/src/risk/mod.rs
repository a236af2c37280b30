//! Scores a device's risk, with the reasons and the remedies. Derived on demand and never stored.
//!
//! ```text
//! device + exposures + findings ─► concerns ─► score ─► remedy, tally
//! ```

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::sync::Arc;

use wardmesh_common::id::DeviceId;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wording::rule_name;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::resources::weights::Factor;
use wardmesh_domain::state::vulnerabilities::device_dispositions::Treatments;
use wardmesh_inventory::cmms::unseen::Unseen;
use wardmesh_inventory::local_time::iso_date;

use crate::exposures::{Assessed, Catalogue, Checked, Equipment, Feeds, Matcher, Urgency};

mod concerns;
mod end_of_life;
mod main_reason;
mod open_findings;
mod profile;
mod remedy;
mod score;
pub mod tally;

pub use concerns::OpenFinding;
use concerns::{Cause, Concern};
use end_of_life::EndOfLife;
pub use end_of_life::count_passed as ended_systems;
pub use open_findings::{DeviceFindings, FindingCursor};
pub use profile::{Named, Profile, ProfileKey};
pub use remedy::Step;
pub use remedy::{Kind, Remedy};
use score::THREATS;
pub use score::{LEVELS, RiskLevel, Weights};

/// Concerns that one reason names. It counts the others.
const NAMED_MAX: usize = 3;

pub type OpenFindings = BTreeMap<DeviceId, Vec<Arc<OpenFinding>>>;

/// Every input of the score but the device.
pub struct Assessor {
    pub catalogue: Arc<Catalogue>,
    pub treatments: Treatments,
    /// Those of the devices that are to be scored.
    pub findings: OpenFindings,
    pub weights: Weights,
    /// The feeds that are complete and recent.
    pub current: Feeds,
    pub now: Timestamp,
}

/// Scores a series of devices.
pub struct Scorer<'a> {
    inputs: &'a Assessor,
    matcher: Matcher<'a>,
    /// Cached lookups: a fleet has few operating systems.
    systems: BTreeMap<String, Option<EndOfLife>>,
}

impl Scorer<'_> {
    /// Passes a device's risk to `read`. For the stand-in of listed equipment, `unseen` is that equipment.
    pub fn assess<T>(
        &mut self,
        device: &Device,
        unseen: Option<&Unseen>,
        read: impl FnOnce(&Risk<'_>) -> T,
    ) -> T {
        let assessed = self.matcher.assess_equipment(&device.tenant, Equipment::of(device, unseen));
        let findings = self.inputs.findings.get(&device.id).map_or(&[][..], Vec::as_slice);
        self.score(device, &assessed, findings, read)
    }

    fn score<T>(
        &mut self,
        device: &Device,
        assessed: &Assessed<'_>,
        findings: &[Arc<OpenFinding>],
        read: impl FnOnce(&Risk<'_>) -> T,
    ) -> T {
        let Assessor { weights, current, now, .. } = self.inputs;
        let system = device.os().and_then(|os| Some((os, self.end_of_life(os)?)));
        let model =
            assessed.model_support().map(|one| (one.model.as_str(), EndOfLife::on(one.ends_at)));
        let ended = [system, model].map(|one| one.filter(|(_, end)| end.at < *now));
        let ended = [
            ended[0].map(|(os, end)| Cause::EndOfLife(os, end)),
            ended[1].map(|(name, end)| Cause::Unsupported(name, end)),
        ];
        let leading = assessed.leading().into_iter();
        let mut concerns: Vec<_> = leading
            .filter_map(|rated| Concern::exposure(rated, assessed.reach(&rated), weights))
            .collect();
        concerns.sort_by(|a, b| b.strength.total_cmp(&a.strength));
        let mut concerns =
            concerns.into_iter().fold(Vec::new(), |mut kept: Vec<Concern<'_>>, one| {
                kept.extend(Some(one).filter(|one| !kept.iter().any(|other| one.repeats(other))));
                kept
            });
        concerns.extend(findings.iter().map(|finding| Concern::finding(finding)));
        concerns.extend(ended.into_iter().flatten().map(|cause| Concern { cause, strength: 1.0 }));
        concerns.extend(Concern::services(device).chain(Concern::internet(device)));
        concerns.sort_by(|a, b| b.strength.total_cmp(&a.strength));
        let criticality = f64::from(assessed.criticality().weight.min(1_000)) / 1e3;
        read(&Risk {
            device,
            weights,
            concerns,
            criticality,
            checked: assessed.checked(*current),
            support_ends: system.into_iter().chain(model).map(|(_, end)| end.at).min(),
            assessed,
        })
    }

    fn end_of_life(&mut self, os: &str) -> Option<EndOfLife> {
        match self.systems.get(os) {
            Some(known) => *known,
            None => *self.systems.entry(os.to_owned()).or_insert(end_of_life::of(os)),
        }
    }
}

impl Assessor {
    /// The same for other devices, at the time of newer dispositions.
    pub fn renewed(&self, treatments: Treatments, findings: OpenFindings) -> Self {
        let (catalogue, weights) = (Arc::clone(&self.catalogue), self.weights.clone());
        Self {
            catalogue,
            now: treatments.at(),
            treatments,
            findings,
            weights,
            current: self.current,
        }
    }

    pub fn scorer(&self) -> Scorer<'_> {
        Scorer {
            inputs: self,
            matcher: Matcher::new(&self.catalogue, &self.treatments),
            systems: BTreeMap::new(),
        }
    }
}

/// The assessment of one device.
pub struct Risk<'a> {
    device: &'a Device,
    weights: &'a Weights,
    /// The strongest first.
    concerns: Vec<Concern<'a>>,
    criticality: f64,
    /// How far its software was checked for vulnerabilities.
    pub checked: Checked,
    /// The earlier end of support of its operating system and its model, past or future.
    pub support_ends: Option<Timestamp>,
    pub assessed: &'a Assessed<'a>,
}

/// The way in which a text names rules and classes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Names {
    Identifiers,
    Display,
}

/// One factor's part in a score.
pub struct Reason {
    pub factor: Factor,
    pub points: i16,
    pub detail: String,
    /// `detail` with the display names of its rules or class, if it names any.
    pub display_detail: Option<String>,
}

impl<'a> Risk<'a> {
    pub fn score(&self) -> u8 {
        self.score_of(|_| true).round() as u8
    }

    fn score_of(&self, counts: impl Fn(&Concern<'a>) -> bool) -> f64 {
        let counted = self.concerns.iter().filter(|one| counts(one));
        let strengths = counted.map(|one| (one.factor(), self.remaining(one)));
        self.weights.score(self.weights.terms(strengths), self.criticality)
    }

    /// A concern's strength after its mitigation.
    fn remaining(&self, concern: &Concern<'a>) -> f64 {
        match concern.is_mitigated() {
            true => concern.strength * (1.0 - self.weights.fraction(Factor::Mitigations)),
            false => concern.strength,
        }
    }

    /// The factor by which its criticality raises the points of its threats, in tenths.
    pub fn multiplier(&self) -> u8 {
        let [own, least] =
            [self.criticality, 0.0].map(|criticality| self.weights.ceiling(criticality));
        (own / least.max(1.0) * 10.0).round().min(255.0) as u8
    }

    /// The day on which support for the operating system ended.
    pub fn end_of_life(&self) -> Option<String> {
        self.support_ended().map(iso_date)
    }

    pub fn support_ended(&self) -> Option<Timestamp> {
        self.concerns.iter().find_map(|concern| match concern.cause {
            Cause::EndOfLife(_, end) => Some(end.at),
            _ => None,
        })
    }

    /// Whether its operating system or its model has lost support.
    pub fn is_unsupported(&self) -> bool {
        self.concerns.iter().any(|concern| concern.factor() == Factor::EndOfLife)
    }

    /// The threats, largest first, then criticality and mitigations. Their points add up to the score.
    pub fn reasons(&self) -> Vec<Reason> {
        let terms =
            self.weights.terms(self.concerns.iter().map(|one| (one.factor(), one.strength)));
        let scale = self.weights.score(terms, 0.0) / terms.iter().sum::<f64>();
        // Rounding the running total keeps the sum exact.
        let mut awarded = 0;
        let mut up_to = |total: f64| {
            let total = total.round() as i16;
            total - std::mem::replace(&mut awarded, total)
        };
        let unmitigated = self.weights.score(terms, self.criticality);
        let (mut reasons, mut total) = (Vec::new(), 0.0);
        for (factor, term) in THREATS.into_iter().zip(terms).filter(|(_, term)| *term > 0.0) {
            total = unmitigated.min(total + term * scale);
            let is_own = |concern: &Concern<'a>| concern.factor() == factor;
            let detail = self.describe(is_own, Names::Identifiers);
            let display_detail =
                (factor == Factor::Findings).then(|| self.describe(is_own, Names::Display));
            reasons.push(Reason { factor, points: up_to(total), detail, display_detail });
        }
        reasons.sort_by_key(|reason| Reverse(reason.points));
        if let points @ 1.. = up_to(unmitigated) {
            let detail = self.describe_criticality(Names::Identifiers);
            let display_detail =
                Some(self.describe_criticality(Names::Display)).filter(|text| *text != detail);
            reasons.push(Reason { factor: Factor::Criticality, points, detail, display_detail });
        }
        if self.concerns.iter().any(Concern::is_mitigated) {
            let points = up_to(self.score().into());
            let detail = self.describe(Concern::is_mitigated, Names::Identifiers);
            reasons.push(Reason {
                factor: Factor::Mitigations,
                points,
                detail,
                display_detail: None,
            });
        }
        reasons
    }

    fn describe(&self, is_wanted: impl Fn(&Concern<'a>) -> bool, names: Names) -> String {
        let mut wanted = self.concerns.iter().filter(|concern| is_wanted(concern));
        let mut text = String::with_capacity(64);
        for concern in wanted.by_ref().take(NAMED_MAX) {
            let comma = if text.is_empty() { "" } else { ", " };
            let _ = match (concern.cause, names) {
                (Cause::Finding(finding), Names::Display) => {
                    write!(
                        text,
                        "{comma}open “{}” finding ({})",
                        rule_name(&finding.rule),
                        finding.severity.as_str()
                    )
                }
                (cause, _) => write!(text, "{comma}{cause}"),
            };
        }
        if let more @ 1.. = wanted.count() {
            let _ = write!(text, " and {more} more");
        }
        text
    }

    fn describe_criticality(&self, names: Names) -> String {
        let value = |field| self.device.value(field);
        match (value(Field::LifeSupport), value(Field::Criticality), value(Field::Class)) {
            (Some("yes"), ..) => "life support".to_owned(),
            (_, Some(label), _) => ["criticality labelled ", label].concat(),
            (_, None, Some(class)) if names == Names::Display => {
                ["criticality of class ", &class.replace('-', " ")].concat()
            }
            (_, None, Some(class)) => ["criticality of class ", class].concat(),
            (_, None, None) => "device type unknown: default criticality".to_owned(),
        }
    }

    /// The highest urgency among its remedies.
    pub fn urgency(&self) -> Option<Urgency> {
        self.steps().iter().filter_map(|step| step.urgency).min()
    }

    /// The remedies, the most effective first.
    pub fn steps(&self) -> Vec<Step> {
        let weighted = self.concerns.iter().filter(|one| self.weights.get(one.factor()) > 0);
        let target_of = |concern: &Concern<'a>| remedy::target(concern, &self.concerns);
        let targets = BTreeSet::from_iter(weighted.filter_map(target_of));
        let before = self.score_of(|_| true);
        // A software's strongest flaw need not be its most urgent one.
        let urgencies = self.assessed.leading().into_iter().filter_map(|rated| {
            let concern = Concern::exposure(rated, self.assessed.reach(&rated), self.weights)?;
            Some((target_of(&concern)?, self.assessed.urgency(&rated)?))
        });
        let urgencies: Vec<_> = urgencies.collect();
        let step = |target| {
            let is_own = |concern: &Concern<'a>| target_of(concern) == Some(target);
            let flaws = self.concerns.iter().filter(|one| is_own(one)).filter_map(Concern::flaw);
            let mut step = Step::new(target, &Vec::from_iter(flaws), self.assessed)?;
            let after = self.score_of(|concern| !is_own(concern) || step.leaves(concern));
            let own = urgencies.iter().filter(|(other, _)| *other == target);
            step.reduction = ((before - after) * 10.0).round() as u16;
            step.urgency = own.map(|(_, urgency)| *urgency).min();
            Some(step)
        };
        let mut steps: Vec<_> = targets.into_iter().filter_map(step).collect();
        steps.sort_by_key(|step| Reverse(step.reduction));
        steps
    }
}
