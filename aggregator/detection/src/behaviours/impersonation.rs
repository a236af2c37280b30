//! A known MAC address with another system behind it.

use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::alerts::Alert;
use wardmesh_domain::state::detection::expectations::TARGET;
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::facts::DNS_NAME;
use wardmesh_inventory::profiling::reclassified;
use wardmesh_inventory::summary::built_in;
use wardmesh_inventory::uses::holders::{family, plain_name};

use super::acts::{Object, Topic};
use super::baseline::{Among, Key};
use super::case::Case;
use super::statements::Report;

const TRAITS: [&str; 2] = ["tcp.syn", "dhcp.parameter_list"];

/// A value that was usual, and the one that has appeared since.
type Change<'a> = [&'a str; 2];

impl Case<'_> {
    fn change<'a>(&self, values: impl Iterator<Item = (&'a str, Timestamp)>) -> Option<Change<'a>> {
        let (new, old): (Vec<_>, Vec<_>) =
            values.partition(|(_, first)| self.period.is_new(*first, self.now));
        let [old, new] = [old, new].map(|values| {
            values.into_iter().max_by_key(|(_, first)| *first).map(|(value, _)| value)
        });
        Some([old?, new?])
    }

    /// A change that other units of the model share comes from an update.
    fn own_change(&self, key: &str) -> Option<Change<'_>> {
        let facts = self.device.profile().facts.iter().filter(|fact| fact.key() == key);
        let change = self.change(facts.map(|fact| (fact.value(), fact.first_seen)))?;
        let system = Object::Name(change[1].into());
        let users =
            self.baseline.users(Key::new(Topic::System, &system, Among::Kind(self.host.kind)));
        (users.iter().filter(|user| user.id != self.host.id).count() < 2).then_some(change)
    }

    /// Whether the record was that of an ordinary computer before its new traits appeared.
    fn was_computer(&self) -> bool {
        let traits = TRAITS.into_iter().flat_map(|key| self.device.facts_of(key));
        let times = traits.map(|fact| fact.first_seen);
        let changed = times.filter(|at| self.period.is_new(*at, self.now)).min();
        let before = changed.and_then(|at| self.device.as_of(at.shifted(-1)));
        let is_computer =
            |class: &str| built_in().is_a(class, "computer") || class == "workstation";
        // A label or an imported pack may have known it for equipment all along.
        let is_new_class = self
            .device
            .class()
            .is_some_and(|class| !class.source.is_given() && Some(class.first_seen) >= changed);
        is_new_class
            && before.is_some_and(|before| {
                before.value(Field::Class).is_none_or(is_computer)
                    && reclassified(built_in(), before).value(Field::Class).is_some_and(is_computer)
            })
    }

    pub(super) fn impersonation(&self) -> Option<Alert> {
        let (mac, (.., used)) = (
            self.device.mac()?,
            self.history
                .recent(|topic| topic == Topic::System)
                .max_by_key(|(.., used)| used.first)?,
        );
        let names = self.device.evidence.iter().filter(|one| {
            one.field == Field::Hostname
                && !one.source.is_given()
                && one.source.as_str() != DNS_NAME
        });
        let names = names.map(|one| (&*one.value, one.first_seen));
        let is_known = |name| {
            names.clone().any(|(old, first)| {
                self.period.is_usual(first, self.now) && plain_name(old) == plain_name(name)
            })
        };
        let name = self.change(names.clone()).filter(|[_, new]| !is_known(new));
        let [stack, client] = TRAITS.map(|key| self.own_change(key));
        // The initial TTL tells families of operating systems apart. An update changes neither it nor the name.
        let is_other_family = stack.is_some_and(|[old, new]| family(old) != family(new));
        let is_other = is_other_family || name.is_some() && (stack.is_some() || client.is_some());
        (self.host.has_purpose()
            && is_other
            && self.device.macs().count() == 1
            && !self.was_computer())
        .then_some(())?;
        let changes = [("host name", name), ("TCP stack", stack), ("DHCP request", client)];
        let side = |at: usize| {
            Vec::from_iter(
                changes
                    .iter()
                    .filter_map(|(what, change)| Some(format!("{what} {}", (*change)?[at]))),
            )
            .join("; ")
        };
        let report = Report {
            did: format!("is another system behind the MAC address of a known {}", self.kind()),
            evidence: format!("It now shows {}", side(1)),
            techniques: Vec::new(),
        };
        let (mac, at) = (mac.to_string(), used.latest.counts.last);
        let mut alert = self.alert(
            self.key(RuleName::DeviceImpersonation, Some(&mac)),
            (Severity::High, at),
            &report,
            format!("It showed {}", side(0)),
        );
        alert.set_detail(TARGET, &mac);
        alert.set_detail("began", used.recent.first.to_string());
        (!self.is_excused((RuleName::DeviceImpersonation, &[]), &mac, (Severity::High, at)))
            .then_some(alert)
    }
}
