//! The title of an incident: its gravest step, or at apply version 4 its first steps.

use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::expectations::TARGET;
use super::findings::Finding;
use super::steps::Action;
use crate::correlate::catalogue;
use crate::correlate::titles::counted;
use crate::state::State;

/// Separates the parts of the title. Each begins with `ADDRESS at SITE`, for which readers may put the host's name.
pub const ACTOR_SEPARATOR: &str = "; ";

const ACTORS_MAX: usize = 2;
const STEPS_MAX: usize = 4;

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
        let mut title = format!("{actor} at {site} {}", action.words);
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
                    let actor = format!("{address} at {site}");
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
