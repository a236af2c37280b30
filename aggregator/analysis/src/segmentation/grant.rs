//! Adds an entry that a person has asked for, with a role that only one site binds.

use wardmesh_common::id::SiteId;
use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Entry, Peer, Ports, Prefix, Verdict,
};

use super::level::push_after_denials;
use super::reach::Service;
use super::services::EPHEMERAL;

/// Begins the roles that answers add. Learning again keeps them.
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

/// Puts a new entry first, unless it has so many ports that it would reopen administration by the way.
fn insert(definition: &mut Definition, entry: Entry) {
    if definition.entries.iter().any(|known| known.to_string() == entry.to_string()) {
        return;
    }
    let is_wide = |ports: Ports| ports.last == u16::MAX && ports.first < EPHEMERAL.first;
    match entry.protocol.is_none() || entry.ports.is_some_and(is_wide) {
        true => push_after_denials(definition, entry),
        false => definition.entries.insert(0, entry),
    }
}

/// Carries the entries of people's answers over to a policy that was learned again.
pub(super) fn keep_answers(old: &Definition, new: &mut Definition) {
    let answers = old.entries.iter().rev().filter(|entry| match &entry.peer {
        Peer::Role(name) => name.starts_with(ANSWER),
        Peer::External => entry.review.as_ref().is_some_and(|note| note.starts_with(ANSWER_NOTE)),
        _ => false,
    });
    answers.for_each(|entry| insert(new, entry.clone()));
}
