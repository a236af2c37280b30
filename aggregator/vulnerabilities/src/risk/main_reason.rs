//! The largest threat in a score, in a few words for a list.

use wardmesh_common::rule::RuleName;
use wardmesh_common::wording;

use super::Risk;
use super::concerns::{Cause, Concern};
use super::score::THREATS;
use crate::exposures::{Rated, Standing};

impl<'a> Risk<'a> {
    /// The strongest concern of the largest factor, after mitigations. Empty without a threat.
    pub fn main_reason(&self) -> String {
        self.main_concern().map(|concern| in_words(concern.cause)).unwrap_or_default()
    }

    fn main_concern(&self) -> Option<&Concern<'a>> {
        let strengths = self.concerns.iter().map(|one| (one.factor(), self.remaining(one)));
        let terms = THREATS.into_iter().zip(self.weights.terms(strengths));
        let (factor, _) =
            terms.filter(|(_, term)| *term > 0.0).min_by(|a, b| b.1.total_cmp(&a.1))?;
        let own = self.concerns.iter().filter(|one| one.factor() == factor);
        own.min_by(|a, b| self.remaining(b).total_cmp(&self.remaining(a)))
    }
}

fn in_words(cause: Cause<'_>) -> String {
    match cause {
        Cause::Exposure(rated, _) => exposure(&rated),
        Cause::Finding(finding) => match RuleName::find(&finding.rule) {
            Some(whole) if whole.has_parts() => format!("Part of an open {whole}"),
            _ => format!("Finding: {}", wording::rule_name(&finding.rule)),
        },
        Cause::EndOfLife(name, _) | Cause::Unsupported(name, _) => {
            format!("Support for {name} has ended")
        }
        Cause::Legacy(protocol) => format!("Uses {protocol}"),
        Cause::Cleartext(protocol) => format!("Unencrypted {protocol}"),
        Cause::Inbound => "Reached from the internet".to_owned(),
        Cause::Outbound { .. } => "Contacts the internet".to_owned(),
    }
}

fn exposure(rated: &Rated<'_>) -> String {
    let state = match rated.standing {
        Standing::Mitigated => return "Mitigated vulnerability".to_owned(),
        Standing::Affected if rated.hit.is_exploited => {
            return "Known exploited vulnerability".to_owned();
        }
        Standing::Likely if rated.hit.is_exploited => {
            return "Known exploit likely applies".to_owned();
        }
        Standing::Affected => "Vulnerable",
        Standing::Likely => "Likely vulnerable",
        _ => "Possibly vulnerable",
    };
    match rated.fixed_version() {
        Some(version) => format!("{state}, fixed in {version}"),
        None => state.to_owned(),
    }
}
