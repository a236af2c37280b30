//! The action that removes a concern. All flaws of one product share one action.

use std::sync::Arc;

use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};
use wardmesh_common::wording::{counted, rule_name};

use super::concerns::{Cause, Concern};
use crate::exposures::{self, Assessed, Guidance, Outlook, Rated, Standing, Urgency};

const HASH_DIGITS: usize = 8;

/// An action. Devices with equal remedies are one row of `risks --by action`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Remedy {
    pub kind: Kind,
    /// A product, operating system, protocol or rule.
    pub subject: String,
    /// The version to update to.
    pub version: Option<String>,
    note: Note,
}

/// The part of a product's instruction that names advisories.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Note {
    None,
    /// The most severe flaw that the version leaves open, and the number of further ones.
    StaysOpen {
        advisory: String,
        others: usize,
    },
    /// The sources' advice that names no version.
    Outlook(Outlook),
    /// The product is a component of the device's firmware.
    Component,
    /// The product is Windows, whose updates include fixes for which the records give no revision.
    Windows,
    /// The advisory that the known facts do not decide.
    Undecided(String),
    /// The flaws are those of a product that the model only resembles.
    Unconfirmed,
}

wardmesh_common::closed_set! {
    pub enum Kind {
        Update = "update",
        Mitigate = "mitigate",
        Verify = "verify",
        Investigate = "investigate",
        Replace = "replace",
        Disable = "disable",
        Encrypt = "encrypt",
        BlockInbound = "block_inbound",
        RestrictOutbound = "restrict_outbound",
    }
}

/// A remedy for one device.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Step {
    pub remedy: Remedy,
    /// The fall in the score after this step alone, in tenths of a point.
    pub reduction: u16,
    /// Sorted positions in the catalogue.
    pub advisories: Vec<usize>,
    /// The positions of the flaws that an update leaves open.
    pub stays_open: Arc<[u32]>,
    /// The highest among the open flaws that it addresses.
    pub urgency: Option<Urgency>,
    /// A source's words for the step.
    pub detail: Option<String>,
}

/// The concerns that one step addresses. The flaws of a product have the kind `Update`, whatever its step is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Target<'a> {
    kind: Kind,
    subject: &'a str,
}

/// No update comes for the flaws of an unsupported system.
pub(super) fn target<'a>(concern: &Concern<'a>, all: &[Concern<'a>]) -> Option<Target<'a>> {
    let unsupported = || {
        all.iter().find_map(|one| match one.cause {
            Cause::EndOfLife(os, _) => Some(os),
            _ => None,
        })
    };
    let (kind, subject) = match concern.cause {
        Cause::Exposure(rated, _)
            if rated.part.software.kind == exposures::Kind::OperatingSystem
                && !concern.is_mitigated()
                && let Some(os) = unsupported() =>
        {
            (Kind::Replace, os)
        }
        Cause::Exposure(rated, _) => (Kind::Update, rated.part.name.as_str()),
        Cause::Finding(finding) => (Kind::Investigate, finding.rule.as_str()),
        Cause::EndOfLife(name, _) | Cause::Unsupported(name, _) => (Kind::Replace, name),
        Cause::Legacy(name) => (Kind::Disable, name),
        Cause::Cleartext(name) => (Kind::Encrypt, name),
        Cause::Inbound => (Kind::BlockInbound, ""),
        Cause::Outbound { is_expected: false } => (Kind::RestrictOutbound, ""),
        Cause::Outbound { is_expected: true } => return None,
    };
    Some(Target { kind, subject })
}

impl Step {
    /// The step for a target's flaws, the strongest first. `None` if they are all mitigated and no update helps.
    pub(super) fn new(
        Target { kind, subject }: Target<'_>,
        flaws: &[Rated<'_>],
        assessed: &Assessed<'_>,
    ) -> Option<Self> {
        let mut advisories = Vec::from_iter(flaws.iter().map(|one| one.hit.advisory as usize));
        advisories.sort_unstable();
        let mut step = Self {
            remedy: Remedy { kind, subject: subject.to_owned(), version: None, note: Note::None },
            reduction: 0,
            advisories,
            stays_open: Arc::default(),
            urgency: None,
            detail: None,
        };
        if kind != Kind::Update {
            return Some(step);
        }
        let open = Vec::from_iter(flaws.iter().copied().filter(|one| one.standing.is_open()));
        let (undecided, known): (Vec<_>, Vec<_>) =
            open.into_iter().partition(|one| one.standing == Standing::Unknown);
        let guidance = assessed.guidance(&known);
        if step.try_update(flaws, assessed) {
            step.detail = guidance.and_then(|guidance| guidance.detail);
        } else if let Some((flaw, guidance)) = known.first().zip(guidance) {
            step.mitigate(flaw, guidance);
        } else {
            step.verify(undecided.first()?);
        }
        Some(step)
    }

    /// Takes the product's advised version, unless that closes only flaws which people have settled.
    fn try_update(&mut self, flaws: &[Rated<'_>], assessed: &Assessed<'_>) -> bool {
        let Some(update) = assessed.update(&self.remedy.subject) else { return false };
        let is_closed = |one: &Rated<'_>| !update.stays_open.contains(&one.hit.advisory);
        // One flaw stands for all those of a software with many.
        if !flaws.iter().any(|one| one.part.is_folded || is_closed(one)) {
            return false;
        }
        if let [first, others @ ..] = &update.named[..] {
            let advisory = assessed.advisory_id(*first).to_owned();
            self.remedy.note = Note::StaysOpen { advisory, others: others.len() };
        }
        self.remedy.version = Some(update.version.clone());
        self.stays_open = Arc::clone(&update.stays_open);
        true
    }

    fn verify(&mut self, flaw: &Rated<'_>) {
        self.remedy.kind = Kind::Verify;
        self.remedy.note = match flaw.part.software.is_proposed {
            true => Note::Unconfirmed,
            false => Note::Undecided(flaw.advisory.notice.id.clone()),
        };
        self.detail = Some(flaw.matched().reason.clone());
    }

    fn mitigate(&mut self, flaw: &Rated<'_>, guidance: Guidance) {
        let software = &flaw.part.software;
        self.remedy.kind = Kind::Mitigate;
        self.detail = guidance.detail;
        self.remedy.note = match guidance.outlook {
            _ if software.is_from_sbom() => Note::Component,
            outlook @ Outlook::Described(_) => Note::Outlook(outlook),
            _ if software.is_windows() => Note::Windows,
            outlook => Note::Outlook(outlook),
        };
    }

    /// Whether a concern of its target remains after it.
    pub(super) fn leaves(&self, concern: &Concern<'_>) -> bool {
        concern.flaw().is_some_and(|one| self.stays_open.contains(&one.hit.advisory))
    }
}

impl Kind {
    const fn is_of_product(self) -> bool {
        matches!(self, Self::Update | Self::Mitigate | Self::Verify)
    }
}

impl Remedy {
    /// `KIND:SUBJECT`, which names the remedy in filters and work items.
    pub fn key(&self) -> String {
        format!("{}:{}", self.kind, self.subject)
    }

    /// The keys that name this remedy. Without `@VERSION` at its end, the key of a product names each step for that product.
    pub fn names(&self) -> impl Iterator<Item = String> {
        let kinds = Kind::ALL.iter().filter(|kind| {
            **kind == self.kind || kind.is_of_product() && self.kind.is_of_product()
        });
        kinds.flat_map(|kind| {
            let key = format!("{kind}:{}", self.subject);
            self.version.as_ref().map(|version| format!("{key}@{version}")).into_iter().chain([key])
        })
    }

    /// The key with the version, if there is one. It may name further remedies of the product.
    pub fn versioned_key(&self) -> String {
        self.version.iter().fold(self.key(), |key, version| format!("{key}@{version}"))
    }

    /// The key that names no other remedy. It ends in `#` and a hash of the instruction.
    pub fn exact_key(&self) -> String {
        let hash = HEXLOWER.encode(&Sha256::digest(self.instruction(None)));
        format!("{}#{hash:.HASH_DIGITS$}", self.versioned_key())
    }

    /// A key without the hash of an exact one.
    pub fn inexact(key: &str) -> &str {
        let is_hash =
            |end: &str| end.len() == HASH_DIGITS && HEXLOWER.decode(end.as_bytes()).is_ok();
        key.rsplit_once('#').filter(|(_, end)| is_hash(end)).map_or(key, |(start, _)| start)
    }

    pub fn is_named(&self, key: &str) -> bool {
        key.contains(&self.subject)
            && (self.names().any(|name| name == key)
                || key.contains('#') && key == self.exact_key())
    }

    /// The instruction for one device, with the display name of its rule.
    pub fn display_title(&self) -> String {
        match self.kind {
            Kind::Investigate => format!("Investigate “{}” findings", rule_name(&self.subject)),
            _ => self.instruction(None),
        }
    }

    /// An instruction for one device, or for a group such as `212 infusion-pump devices`.
    pub fn instruction(&self, group: Option<&str>) -> String {
        let subject = &self.subject;
        let on = group.map(|group| format!(" on {group}")).unwrap_or_default();
        let version = self.version.as_deref().unwrap_or_default();
        match (self.kind, &self.note) {
            (_, Note::StaysOpen { advisory, others: 0 }) => {
                format!("Update {subject} to {version}{on}; {advisory} stays open")
            }
            (_, Note::StaysOpen { advisory, others }) => {
                let others = counted(*others as u64, "more flaw");
                format!("Update {subject} to {version}{on}; {advisory} and {others} stay open")
            }
            (_, Note::Outlook(Outlook::Described(advisory))) => {
                format!("Apply the remediation in {advisory} to {subject}{on}")
            }
            (_, Note::Outlook(Outlook::VendorFix(cve))) => {
                format!("Install the vendor's fix for {cve} in {subject}{on}")
            }
            (_, Note::Outlook(Outlook::Unknown(flaw))) => {
                format!(
                    "Ask the vendor about a fix for {flaw} in {subject}{on}, and restrict access"
                )
            }
            (_, Note::Component) => {
                format!("Ask the manufacturer for firmware with a fixed {subject}{on}")
            }
            (_, Note::Windows) => format!("Install the latest updates for {subject}{on}"),
            (_, Note::Undecided(advisory)) => {
                format!("Check whether {advisory} applies to {subject}{on}")
            }
            (_, Note::Unconfirmed) => {
                format!("Confirm the product of {subject}{on}: answer its question")
            }
            (Kind::Update, _) => format!("Update {subject} to {version}{on}"),
            (Kind::Mitigate | Kind::Verify, _) => {
                format!(
                    "No fix is published for {subject}{on}: restrict access, and ask the vendor"
                )
            }
            (Kind::Investigate, _) => format!("Investigate {subject} findings{on}"),
            (Kind::Replace, _) => format!("Upgrade or isolate {subject}{on}"),
            (Kind::Disable, _) => format!("Disable {subject}{on}"),
            (Kind::Encrypt, _) => format!("Encrypt or segment {subject} traffic{on}"),
            (Kind::BlockInbound, _) => format!("Block connections from the internet{on}"),
            (Kind::RestrictOutbound, _) => format!("Restrict internet access{on}"),
        }
    }
}
