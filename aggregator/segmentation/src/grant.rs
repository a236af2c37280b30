//! Adds an entry that a person has asked for, with a role that only one site binds.

use wardmesh_common::id::SiteId;
use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Entry, Peer, Ports, Prefix, Verdict,
};

use crate::level::push_after_denials;
use crate::reach::Service;
use crate::services::EPHEMERAL;

/// Begins the roles that answers add.
pub(super) const ANSWER: &str = "answer-";

/// Begins the note of an entry that an answer adds.
pub(super) const ANSWER_NOTE: &str = "the answer about ";

/// Begins the roles that `policies allow` adds.
pub(super) const ALLOWED: &str = "allowed-";

/// `answer-tcp-4601-client`.
pub(super) fn role(mark: &str, direction: Direction, service: Service) -> Peer {
    let service = service.to_string().replace(' ', "-");
    Peer::Role(format!("{mark}{service}-{}", direction.order("server", "client").0))
}

/// A policy that is being changed for one site.
pub(super) struct Amendment<'a> {
    pub(super) definition: Definition,
    pub(super) site: &'a SiteId,
    /// They get an empty binding of each new role, so that their rules stay as they are.
    pub(super) sites: &'a [SiteId],
}

impl Amendment<'_> {
    pub(super) fn bind(&mut self, role: &Peer, addresses: &[Prefix]) {
        for site in self.sites.iter().chain([self.site]) {
            let roles = self.definition.bindings.entry(site.to_string()).or_default();
            let bound = roles.entry(role.clone()).or_default();
            bound.extend(addresses.iter().filter(|_| site == self.site));
            bound.sort_unstable();
            bound.dedup();
        }
    }

    pub(super) fn allow(&mut self, direction: Direction, service: Service, peer: Peer, note: &str) {
        let entry = Entry {
            protocol: service.protocol,
            ports: service.ports,
            review: Some(note.to_owned()),
            ..Entry::new(Verdict::Allow, direction, peer)
        };
        insert(&mut self.definition, entry);
    }
}

fn is_wide(entry: &Entry) -> bool {
    let is_wide = |ports: Ports| ports.last == u16::MAX && ports.first < EPHEMERAL.first;
    entry.protocol.is_none() || entry.ports.is_some_and(is_wide)
}

/// Puts a new entry first, unless it has so many ports that it would reopen administration by the way.
fn insert(definition: &mut Definition, entry: Entry) {
    if definition.entries.iter().any(|known| known.to_string() == entry.to_string()) {
        return;
    }
    match is_wide(&entry) {
        true => push_after_denials(definition, entry),
        false => definition.entries.insert(0, entry),
    }
}

/// Carries the entries that people wrote or asked for over to a policy that was learned again. `is_generated` tells the
/// entries of the old level or patch.
///
/// Those that came before every generated entry stay first. The others keep their place after the learned ones.
pub(super) fn keep_written(
    old: &Definition,
    new: &mut Definition,
    is_generated: impl Fn(&Entry) -> bool,
) {
    let is_written = |entry: &Entry| entry.support.is_none() && !is_generated(entry);
    let leading = old.entries.iter().take_while(|entry| is_written(entry)).count();
    let last_generated = old.entries.iter().rposition(|entry| !is_written(entry));
    let mut after_learned = new.entries.iter().take_while(|entry| entry.support.is_some()).count();
    let mut first = 0;
    for (index, entry) in old.entries.iter().enumerate().filter(|(_, entry)| is_written(entry)) {
        let is_granted = matches!(&entry.peer, Peer::Role(name) if name.starts_with(ANSWER) || name.starts_with(ALLOWED))
            || entry.review.as_ref().is_some_and(|note| note.starts_with(ANSWER_NOTE));
        let is_last =
            entry.action == Verdict::Allow && last_generated.is_some_and(|last| index > last);
        if is_wide(entry) && entry.action == Verdict::Allow && (is_granted || is_last) {
            push_after_denials(new, entry.clone());
        } else if is_last {
            new.entries.push(entry.clone());
        } else {
            let is_first = index < leading && (last_generated.is_some() || !is_catch_all(entry));
            new.entries.insert(if is_first { first } else { after_learned }, entry.clone());
            first += usize::from(is_first);
            after_learned += 1;
        }
    }
}

/// A denial of everything, as a policy file may end with. Before the learned entries it would void them.
fn is_catch_all(entry: &Entry) -> bool {
    (entry.action, &entry.peer, entry.protocol) == (Verdict::Deny, &Peer::Any, None)
}
