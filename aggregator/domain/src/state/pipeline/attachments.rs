//! Records the switch ports and access points that stations are attached to, and SNMP poll results.

use std::net::IpAddr;

use wardmesh_common::net::MacAddress;
use wardmesh_common::rule::RuleName;

use super::observe::Step;
use super::run::usable;
use crate::state::State;
use crate::state::detection::alerts::{Alert, AlertKey};
use crate::state::detection::findings::Severity;
use crate::state::inventory::attachments::Attachment;
use crate::state::inventory::batch_keys::Word;
use crate::state::inventory::bindings::Proof;
use crate::state::inventory::identity::Identity;
use crate::state::inventory::profile::Category;
use crate::state::inventory::switches::{Poll, SWITCHES_MAX};
use crate::state::storage::table::Entity;
use crate::state::storage::text::clipped;

impl Step<'_, '_> {
    fn text(&self, key: &str) -> String {
        self.attribute::<String>(key)
            .next()
            .map(|text| clipped(&text).to_owned())
            .unwrap_or_default()
    }
}

impl State {
    pub(super) fn record_attachments(&mut self, step: &mut Step<'_, '_>) {
        if step.run.words.first(step.event, Word::Attachment).is_none() {
            return;
        }
        let realm = step.realm();
        let stations: Vec<MacAddress> = step.attribute("attachment.macs").collect();
        for mac in stations.into_iter().filter(|mac| mac.is_unicast()) {
            let report = Attachment {
                source: step.text("attachment.source"),
                switch: step.text("attachment.switch"),
                switch_address: step.text("attachment.switch_address"),
                port: step.text("attachment.port"),
                access_point: step.text("attachment.access_point"),
                ssid: step.text("attachment.ssid"),
                vlan: step.attribute("attachment.vlan").next(),
                shared: step.attribute("attachment.shared").next().unwrap_or(1),
                first_seen: step.at,
                last_seen: step.at,
                has_ended: step.text("attachment.state") == "ended",
            };
            let is_v4 = self.is_v4_or_later();
            let home = self.home_site((realm.tenant, realm.site), mac).filter(|_| is_v4);
            let is_uplink = is_v4 && step.text("attachment.uplink") == "true";
            for site in home.iter().chain([realm.site]) {
                if is_uplink {
                    self.withdraw_place((realm.tenant, site), mac, &report, &mut step.run.effects);
                } else {
                    self.attach((realm.tenant, site), mac, report.clone(), &mut step.run.effects);
                }
            }
        }
        let entries = step.attribute::<String>("poll.neighbours").filter_map(|entry| {
            let (ip, mac) = entry.split_once(' ')?;
            Some((ip.parse().ok().filter(usable)?, mac.parse::<MacAddress>().ok()?))
        });
        for (ip, mac) in entries.collect::<Vec<_>>() {
            // A router's neighbour cache may be hours old, so an entry counts only as much as an
            // ARP reply, and less than a lease.
            if !self.is_forwarded_by(realm.tenant, realm.site, ip, mac) {
                self.bind(
                    realm,
                    ip,
                    &Identity::station(realm.tenant, realm.site, mac),
                    (Proof::Reply, step.at, None),
                    &mut step.run.effects,
                );
            }
        }
        let target = step.attribute("poll.target").next();
        target.into_iter().for_each(|target| self.record_poll(step, target));
    }

    fn record_poll(&mut self, step: &Step<'_, '_>, target: IpAddr) {
        let (tenant, site) = (step.place.tenant, step.place.site);
        let stations = step.attribute("poll.stations").next().unwrap_or(0);
        let mut poll = Poll {
            tenant: tenant.clone(),
            site: site.clone(),
            address: target.to_string(),
            name: step.text("poll.name"),
            at: step.at,
            stations,
            fault: step.text("poll.fault"),
        };
        let known = self.tables.polls.get(&poll.key());
        if let Some(known) = known.filter(|_| poll.name.is_empty()) {
            poll.name.clone_from(&known.name);
        }
        if known.is_some() || self.tables.polls.len() < SWITCHES_MAX {
            self.tables.polls.insert(poll);
        }
        let device = self
            .holder_of(tenant, site, target, step.at)
            .and_then(|id| self.shown(self.device(tenant, id)?));
        if let Some(id) = device
            .filter(|device| device.category() == Some(Category::Medical))
            .map(|device| device.id)
        {
            let key = AlertKey::new(
                RuleName::MedicalDevicePolled,
                Some(site.clone()),
                &target.to_string(),
            );
            let mut alert = Alert::new(
                key,
                Severity::High,
                format!("A sensor at {site} polls {target} with SNMP, which is a medical device"),
                step.at,
            );
            alert.devices.push(id);
            self.alert(tenant, alert);
        }
    }
}
