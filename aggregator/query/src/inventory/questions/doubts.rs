//! The doubts of one site: shared addresses, networks without a zone or a home, provisional classes and conflicts.

use std::collections::BTreeMap;

use wardmesh_common::id::SiteId;
use wardmesh_common::wording::counted;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::homes::{Basis, Home};
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_domain::state::inventory::source::Source;
use wardmesh_inventory::summary::{DeviceSummary, built_in};
use wardmesh_inventory::uses::{Standing, Use, site_of};
use wardmesh_model::inventory::questions::QuestionKind;
use wardmesh_segmentation::care::{Unzoned, unzoned};
use wardmesh_segmentation::site::{Host, Site};

use super::{Dependents, Doubt, Subject, Topic, Write};

const ZONES: [&str; 7] = ["clinical", "server", "office", "building", "guest", "vpn", "dmz"];

/// The fields whose conflict a label settles for several devices at once.
const SETTLED_FIELDS: [Field; 3] = [Field::Class, Field::Model, Field::Vendor];

pub(super) fn at(site: &Site, scope: Option<&[SiteId]>) -> Vec<Doubt> {
    let mut behind = BTreeMap::<_, Vec<_>>::new();
    for host in site.hosts.values() {
        host.via
            .iter()
            .for_each(|relay| behind.entry(*relay).or_default().push(weight(&host.device)));
    }
    let is_asked_here = |device: &Device| {
        device.is_counted()
            && *site_of(device) == site.id
            && scope.is_none_or(|own| device.sites.iter().all(|seen| own.contains(&seen.site)))
    };
    let mut doubts: Vec<_> = unzoned(site).into_iter().map(zone).collect();
    doubts.extend(site.unplaced.iter().filter(|_| scope.is_none()).map(|one| home(site, one)));
    for host in site.hosts.values().filter(|host| is_asked_here(&host.device)) {
        // One question a device: each answer may settle those after it.
        let shared = shared_address(host, behind.remove(&host.device.id).unwrap_or_default());
        doubts.extend(
            shared
                .or_else(|| conflicting_answers(&host.device))
                .or_else(|| provisional_class(site, &host.device))
                .or_else(|| conflict(&host.device)),
        );
    }
    doubts
}

fn weight(device: &Device) -> Dependents {
    let medical = u32::from(device.category() == Some(Category::Medical));
    Dependents { exploited: 0, is_revealing: true, medical, all: 1 }
}

fn subject(device: &Device, evidence: String) -> Subject {
    let name = DeviceSummary::of(device).name;
    Subject {
        key: device.id.to_string(),
        name,
        device: Some(device.id),
        evidence,
        dependents: weight(device),
    }
}

fn others<'a>(all: impl IntoIterator<Item = &'a str>, proposed: &str) -> Vec<String> {
    all.into_iter().filter(|one| *one != proposed).map(str::to_owned).collect()
}

fn shared_address(host: &Host, behind: Vec<Dependents>) -> Option<Doubt> {
    let shared = host.shared.as_ref().filter(|shared| shared.standing == Standing::Suspected)?;
    let text = match shared.kind {
        Use::Pool => "Does this address pass from one device to the next?",
        Use::Service => "Is this the address of one service on several machines?",
        _ => "Do several devices use this address at once?",
    };
    let proposed = shared.kind.as_str();
    let topic = Topic {
        kind: QuestionKind::SharedAddress,
        text: text.to_owned(),
        proposed: proposed.to_owned(),
        alternatives: others(Use::ALL.iter().map(|kind| kind.as_str()), proposed),
        meanwhile: "Its record stays as it is, and a block includes it only if you name it.",
        write: Write::AddressUse,
    };
    let subject = Subject {
        key: shared.address.to_string(),
        name: shared.address.to_string(),
        device: Some(host.device.id),
        evidence: Vec::from_iter(shared.evidence.keys().map(|sign| sign.text())).join("; "),
        dependents: behind.into_iter().chain([weight(&host.device)]).sum(),
    };
    Some(Doubt { topic, subject })
}

fn zone(network: Unzoned<'_>) -> Doubt {
    let dependents: Dependents = network.devices.iter().copied().map(weight).sum();
    // Its own wording keeps it out of the question about the wards, whose answer would give it their trust.
    let may_be_remote = matches!(network.devices[..], [only] if only.mac().is_none());
    let caution = match network.zone {
        "clinical" if may_be_remote => " Its only address may be that of a NAT or VPN.",
        "server" if !network.has_care => {
            " No host in it has yet proved to be a medical device or clinical server."
        }
        _ => "",
    };
    let text = match network.zone {
        "" => "Which zone is this network? Most of its hosts are unidentified.".to_owned(),
        zone => format!("Is '{zone}' the zone of this network?{caution}"),
    };
    let topic = Topic {
        kind: QuestionKind::Zone,
        text,
        proposed: network.zone.to_owned(),
        alternatives: others(ZONES, network.zone),
        meanwhile: "It is a care network only if care uses most of it. The zones 'clinical' and 'server' make it one.",
        write: Write::Zone,
    };
    let size = if network.is_assumed { "; the prefix length is assumed" } else { "" };
    let unidentified =
        match network.devices.iter().filter(|one| one.value(Field::Class).is_none()).count() {
            count if network.zone.is_empty() => format!(" and {count} unidentified"),
            _ => String::new(),
        };
    let evidence = format!(
        "{}, {} of them medical{unidentified}{size}",
        counted(dependents.all.into(), "device"),
        dependents.medical
    );
    let name = network.prefix.to_string();
    Doubt {
        topic,
        subject: Subject { key: name.clone(), name, device: None, evidence, dependents },
    }
}

fn home(site: &Site, Home { prefix, nearest, basis, .. }: &Home) -> Doubt {
    let held = site.holders.range(prefix.network()..=prefix.broadcast());
    let dependents =
        held.filter_map(|(_, id)| site.hosts.get(id)).map(|host| weight(&host.device)).sum();
    let (own, is_shared) = (&site.id, *basis == Basis::Distance);
    let (text, evidence) = match is_shared {
        true => (
            format!("Is this the network of {nearest}? If its hosts are others, list it at {own}."),
            format!(
                "{own} sees it from farther away than {nearest} does, but no connection at both, as behind NAT"
            ),
        ),
        false => (
            format!("Which site is the home of {prefix}?"),
            format!(
                "{own} and {nearest} saw the same connections, and no TTL shows which is nearer"
            ),
        ),
    };
    let topic = Topic {
        kind: QuestionKind::Home,
        text,
        proposed: if is_shared { nearest.to_string() } else { String::new() },
        alternatives: if is_shared {
            Vec::new()
        } else {
            others([nearest.as_str(), own.as_str()], "")
        },
        meanwhile: "Its hosts and their traffic count at both sites.",
        write: Write::Home { is_shared },
    };
    let name = prefix.to_string();
    Doubt {
        topic,
        subject: Subject { key: name.clone(), name, device: None, evidence, dependents },
    }
}

fn provisional_class(site: &Site, device: &Device) -> Option<Doubt> {
    let current = device.value(Field::Class).filter(|_| site.provisional.contains(&device.id))?;
    let is_medical = |class: &&str| built_in().class(class).category == Some(Category::Medical);
    let claims = device.belief().conflicts.iter().filter(|one| one.field == Field::Class);
    let medical = [current].into_iter().chain(claims.map(|one| &*one.value)).find(is_medical)?;
    let mut earlier = [current]
        .into_iter()
        .chain(device.former_answers(Field::Class).rev().map(|one| &*one.value));
    let ordinary = earlier.find(|class| !is_medical(class)).unwrap_or("workstation");
    // Accepting a proposal must not give an attacker the trust of a medical device.
    let is_attacker = site.is_attacker(device.id);
    let proposed = if is_attacker { ordinary } else { current };
    let topic = Topic {
        kind: QuestionKind::ProvisionalClass,
        text: format!("Is the class of this host '{medical}' or '{ordinary}'?"),
        proposed: proposed.to_owned(),
        alternatives: others([medical, ordinary], proposed),
        meanwhile: "No policy selects or learns it.",
        write: Write::Label(Field::Class),
    };
    let evidence = match is_attacker {
        true => "It looks medical, and is the source of an open attack finding",
        false => "It began to look medical after a day or more as an ordinary computer",
    };
    Some(Doubt { topic, subject: subject(device, evidence.to_owned()) })
}

/// Some protocols put the vendor's name before the model.
fn is_same(field: Field, one: &str, other: &str) -> bool {
    let follows_a_word = |long: &str, short: &str| {
        field == Field::Model && long.split_once(' ').is_some_and(|(_, rest)| rest == short)
    };
    one == other || follows_a_word(one, other) || follows_a_word(other, one)
}

/// Two answers about look-alikes give the device different classes.
fn conflicting_answers(device: &Device) -> Option<Doubt> {
    let claims = device.belief().conflicts.iter();
    let answers = Vec::from_iter(
        claims.filter_map(|one| Some((&*one.value, one.source.look_alike_service()?))),
    );
    let classes = Vec::from_iter(answers.iter().map(|(class, _)| *class));
    let topic = Topic {
        kind: QuestionKind::Conflict,
        text: format!("Is the class of this device '{}'?", classes.join("' or '")),
        proposed: String::new(),
        alternatives: others(classes, ""),
        meanwhile: "It takes no class from either answer. Label it, or undo the answer that is wrong.",
        write: Write::Label(Field::Class),
    };
    let each =
        answers.iter().map(|(class, service)| format!("The answer about {service} gave '{class}'"));
    (!answers.is_empty())
        .then(|| Doubt { topic, subject: subject(device, Vec::from_iter(each).join("; ")) })
}

fn conflict(device: &Device) -> Option<Doubt> {
    let claim_of = |field| device.belief().conflicts.iter().find(|claim| claim.field == field);
    let claim = SETTLED_FIELDS.into_iter().find_map(claim_of)?;
    // One label since the claim answers for the whole device.
    let labels = SETTLED_FIELDS.into_iter().filter_map(|field| device.label_of(field));
    let mut by_people = labels.filter(|label| label.source != Source::INVENTORY);
    if by_people.any(|label| label.field == claim.field || label.first_seen >= claim.first_seen) {
        return None;
    }
    let current =
        device.value(claim.field).filter(|one| !is_same(claim.field, one, &claim.value))?;
    let topic = Topic {
        kind: QuestionKind::Conflict,
        text: format!("Is the {} of this device '{current}' or '{}'?", claim.field, claim.value),
        proposed: current.to_owned(),
        alternatives: vec![claim.value.to_string()],
        meanwhile: "The record keeps its value, unless the other one lasts alone for 12 hours.",
        write: Write::Label(claim.field),
    };
    let evidence = format!("{} gave '{}'", claim.source.as_str(), claim.value);
    Some(Doubt { topic, subject: subject(device, evidence) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_model_after_its_vendors_name_is_no_conflict() {
        assert!(is_same(Field::Model, "LaserPage 410", "Inkwell LaserPage 410"));
        assert!(!is_same(Field::Model, "LaserPage 410", "LaserPage 411"));
        assert!(!is_same(Field::Vendor, "Medical", "Inkwell Medical"));
    }
}
