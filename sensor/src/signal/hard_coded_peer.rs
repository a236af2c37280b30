//! Detects connections to an address that is hard-coded in a device's firmware.
//!
//! Contec CMS8000 and Epsimed MN-120 monitors connect to 202.114.4.0/24 (CISA ICSMA-25-030-01,
//! CVE-2025-0626, CVE-2025-0683).

use std::net::{IpAddr, Ipv4Addr};

use wardmesh_common::event::{Event, EventKind};
use wardmesh_common::rule::RuleName;

use super::{Signal, Watcher};

pub(super) struct HardCodedPeer;

impl Watcher for HardCodedPeer {
    fn event(&mut self, event: &Event, signals: &mut Vec<Signal>) {
        let peer = event.peer.and_then(|peer| peer.ip);
        let Some(IpAddr::V4(ip)) = peer.filter(|_| event.kind == EventKind::Flow) else { return };
        if ip.octets().starts_with(&Ipv4Addr::new(202, 114, 4, 0).octets()[..3]) {
            let reason = "it calls 202.114.4.0/24, which is written into Contec CMS8000 monitors";
            signals.push(Signal::of(event, RuleName::HardCodedPeer, reason, &[]));
        }
    }
}
