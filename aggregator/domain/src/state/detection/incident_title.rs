//! The title of an incident: its gravest step, or at apply version 4 its first steps.

use wardmesh_common::id::{FindingId, SiteId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::expectations::TARGET;
use super::findings::Finding;
use super::steps::Action;
use crate::correlate::catalogue;
use crate::correlate::titles::counted;
use crate::state::State;

/// Separates the parts of the title.
const ACTOR_SEPARATOR: &str = "; ";

const ACTORS_MAX: usize = 2;
const STEPS_MAX: usize = 4;

/// The start of a stored title about an acting host, or of a part of one.
pub fn actor_at(address: &str, site: &SiteId) -> String {
    format!("{address} at {site}")
}

/// The one reader of [`actor_at`]. Puts `name(address, site)` in place of each acting host's address.
pub fn with_actor_names(title: &str, name: &dyn Fn(&str, &str) -> Option<String>) -> String {
    let parts = title.split(ACTOR_SEPARATOR).map(|part| {
        let named = part.split_once(" at ").and_then(|(address, rest)| {
            let site = rest.split([' ', ':', ',']).next()?;
            Some(format!("{} at {rest}", name(address, site)?))
        });
        named.unwrap_or_else(|| part.to_owned())
    });
    Vec::from_iter(parts).join(ACTOR_SEPARATOR)
}

/// The reason for which an incident ends when it goes on as a part of another.
pub(super) fn merged_into(kept: FindingId) -> String {
    format!("merged into {kept}")
}

/// The one reader of that reason.
pub fn is_merge_reason(reason: &str) -> bool {
    reason.starts_with("merged into")
}

/// When a finding's behaviour began, which may be before there was enough evidence.
pub fn began(finding: &Finding) -> Timestamp {
    let stated = finding.detail.get("began").and_then(|time| time.parse().ok());
    stated.unwrap_or(finding.first_seen).min(finding.first_seen)
}

/// `a`, `a and b`, or `a, b, c, d and took 2 more steps`.
fn sequence(steps: &[&str]) -> String {
    match steps {
        _ if let Some((first, rest @ [_, ..])) = steps.split_at_checked(STEPS_MAX) => {
            format!("{} and took {}", first.join(", "), counted(rest.len(), "more step"))
        }
        [before @ .., last] if !before.is_empty() => format!("{} and {last}", before.join(", ")),
        _ => steps.concat(),
    }
}

impl State {
    /// The target of a step as its title names it: an internet domain, or else an address.
    pub fn step_target(&self, step: &Finding) -> Option<String> {
        let is_outbound = catalogue::find(&step.rule)?.is_outbound;
        let named = step.detail.get(TARGET).filter(|_| is_outbound).cloned();
        named.or_else(|| self.context_of(step)?.facts.peer?.address())
    }

    /// `10.0.3.5 at north rewrote many files on 10.0.0.70`.
    pub(super) fn title_of_gravest(&self, parts: &[&Finding]) -> String {
        let Some(step) = self.gravest_step(parts.iter().copied()) else { return String::new() };
        let actor = self.source_of(step).and_then(|source| source.address());
        let (Some(actor), Some(site), Some(action)) = (actor, step.sites.first(), Action::of(step))
        else {
            return step.title.clone();
        };
        let mut title = format!("{} {}", actor_at(&actor, site), action.words);
        if let Some(target) = self.step_target(step).filter(|_| action.has_target) {
            title.extend([" ", &target]);
        }
        if let Some(silence) = parts
            .iter()
            .find(|part| part.rule == RuleName::DevicesSilent)
            .and_then(|part| Action::of(part))
        {
            title.extend([ACTOR_SEPARATOR, silence.words]);
        }
        title
    }

    /// `parts` are in the order in which they began.
    pub(super) fn incident_title(&self, parts: &[&Finding]) -> String {
        let (mut actors, mut effects) = (Vec::<(String, Vec<&str>)>::new(), Vec::new());
        for part in parts {
            let Some((_, words)) = catalogue::find(&part.rule).and_then(|rule| rule.step) else {
                continue;
            };
            let address = self.source_of(part).and_then(|source| source.address());
            let steps = match address.zip(part.sites.first()) {
                Some((address, site)) => {
                    let actor = actor_at(&address, site);
                    let known = actors.iter().position(|(known, _)| *known == actor);
                    let at = known.unwrap_or(actors.len());
                    actors.extend(known.is_none().then(|| (actor, Vec::new())));
                    &mut actors[at].1
                }
                None => &mut effects,
            };
            if !steps.contains(&words) {
                steps.push(words);
            }
        }
        let named = actors.iter().take(ACTORS_MAX);
        let named = named.map(|(actor, steps)| format!("{actor} {}", sequence(steps)));
        let others = actors.len().saturating_sub(ACTORS_MAX);
        let others = (others > 0).then(|| format!("{} took part", counted(others, "more host")));
        let effects = (!effects.is_empty()).then(|| sequence(&effects));
        Vec::from_iter(named.chain(others).chain(effects)).join(ACTOR_SEPARATOR)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::testkit::site;

    #[test]
    fn each_actor_is_read_back_with_its_site() {
        let [north, south] = ["north", "south"].map(|name| actor_at("10.0.0.5", &site(name)));
        let title = [north + " scanned", south + ": ran code", "devices fell silent".to_owned()];
        let name = |address: &str, site: &str| (site == "south").then(|| format!("pc ({address})"));
        assert_eq!(
            with_actor_names(&title.join(ACTOR_SEPARATOR), &name),
            "10.0.0.5 at north scanned; pc (10.0.0.5) at south: ran code; devices fell silent"
        );
    }

    #[test]
    fn a_merge_is_read_back_from_its_reason() {
        assert!(is_merge_reason(&merged_into(FindingId::default())));
        assert!(!is_merge_reason("marked as expected"));
    }
}
