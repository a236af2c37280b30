//! The connections that follow from the use of a protocol, as `knowledge/protocols.toml` lists them.

use std::sync::LazyLock;

use serde::Deserialize;
use wardmesh_domain::state::resources::segmentation::{Direction, Ports, Protocol};

use super::call::Call;

static KNOWN: LazyLock<Vec<Meaning>> = LazyLock::new(|| {
    #[derive(Deserialize)]
    struct File {
        protocol: Vec<Meaning>,
    }
    // A test checks that the file is valid.
    toml::from_str(include_str!("../../../knowledge/protocols.toml"))
        .map(|file: File| file.protocol)
        .unwrap_or_default()
});

#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Meaning {
    pub name: String,
    source: String,
    transports: Vec<Protocol>,
    ports: Vec<u16>,
    pub application: Option<String>,
    pub carries: Vec<String>,
    pooled: bool,
    pub opens: Vec<Opening>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Side {
    Client,
    Server,
}

/// A connection that follows another.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Opening {
    by: Side,
    pub transport: Protocol,
    pub ports: Vec<Ports>,
    #[serde(default)]
    pub if_seen: bool,
    #[serde(default)]
    pub any_host: bool,
    #[serde(default)]
    pub served: bool,
}

/// The protocol of a call, if further connections follow from it.
pub fn meaning(call: Call<'_>) -> Option<&'static Meaning> {
    KNOWN.iter().find(|known| {
        known.transports.contains(&call.protocol) && known.ports.contains(&call.port)
            || known.application.is_some() && known.application.as_deref() == call.application
    })
}

/// Whether a host's outbound call is one that its connection in `direction` has negotiated with the same peer.
///
/// A call that cannot be read must be in the narrowest range, because the wider ones hold every back door.
pub fn negotiates(first: Call<'_>, direction: Direction, call: Call<'_>) -> bool {
    let Some(known) = meaning(first).filter(|_| first.port != call.port) else { return false };
    known.opens.iter().any(|opening| {
        let ranges = match call.application {
            Some(own) if known.carries.iter().any(|one| one == own) => &opening.ports[..],
            Some(_) => &[],
            None => opening.ports.get(..1).unwrap_or_default(),
        };
        opening.direction(direction) == Direction::Outbound
            && opening.transport == call.protocol
            && ranges.iter().any(|ports| ports.contains(call.port))
    })
}

/// Whether the servers of an application stand in for each other.
pub fn is_pooled(application: &str) -> bool {
    KNOWN.iter().any(|known| known.pooled && known.application.as_deref() == Some(application))
}

impl Opening {
    /// Its direction, given that of the first conversation.
    pub const fn direction(&self, first: Direction) -> Direction {
        match self.by {
            Side::Client => first,
            Side::Server => first.opposite(),
        }
    }

    /// The narrowest range that holds all of some ports.
    pub fn range(&self, seen: impl Iterator<Item = u16> + Clone) -> Option<Ports> {
        self.ports.iter().copied().find(|range| seen.clone().all(|port| range.contains(port)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_protocol_has_a_source_and_ranges_from_narrow_to_wide() {
        assert!(KNOWN.len() >= 10);
        for known in KNOWN.iter() {
            assert!(
                !known.source.is_empty()
                    && (known.application.is_some() || !known.ports.is_empty()),
                "{known:?}"
            );
            for opening in &known.opens {
                let is_wider = |a: &Ports, b: &Ports| b.contains(a.first) && b.contains(a.last);
                assert!(
                    !opening.ports.is_empty() && opening.ports.is_sorted_by(is_wider),
                    "{known:?}"
                );
            }
        }
    }
}
