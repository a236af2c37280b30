//! Entry points for `fuzz/`, one for each family of imported files. Each returns whether a parser accepted the input.

use wardmesh_common::id::SiteId;
use wardmesh_common::time::Timestamp;
use wardmesh_detection::indicators::IndicatorList;
use wardmesh_detection::remote_access::window::Window;
use wardmesh_domain::state::resources::segmentation::{Peer, Ports, Protocol};
use wardmesh_domain::state::vulnerabilities::sboms::Model;
use wardmesh_files::Choices;
use wardmesh_inventory::classify::{ImportedPack, Knowledge};
use wardmesh_inventory::networks::addresses::Addresses;
use wardmesh_inventory::{cmms, networks, oui_registry};
use wardmesh_vulnerabilities::advisories::records::archive::{Item, Walker, spool_in_memory};
use wardmesh_vulnerabilities::advisories::records::products::Collected;
use wardmesh_vulnerabilities::advisories::resemblance::Terms;
use wardmesh_vulnerabilities::advisories::scheme::Scheme;
use wardmesh_vulnerabilities::{advisories, feeds, recalls, sbom};

use super::inventory::device_search::{DEVICES, Order};
use super::lists::language::{Cell, Context};

/// CSV and workbooks, as equipment, subnet, lease, port, link and MAC registry lists.
pub fn tables(bytes: &[u8]) -> bool {
    let (choices, knowledge) = (Choices::default(), Knowledge::built_in());
    let site = |_: &str| "a".parse::<SiteId>().map_err(|cause| cause.to_string());
    let mapping = &wardmesh_domain::documents::ListMapping::default();
    let equipment = cmms::list::Reader {
        knowledge: &knowledge,
        sites: &[],
        site: None,
        custom: &[],
        mapping,
        has_statuses: false,
    };
    equipment.read(bytes, &choices).is_ok()
        | networks::list::read(bytes, &choices, site).is_ok()
        | Addresses::read(bytes, &choices, site, Timestamp::EPOCH, 8).is_ok()
        | networks::ports::Ports::read(bytes, Some("switch")).is_ok()
        | oui_registry::read(bytes, &choices).is_ok()
        | wardmesh_vulnerabilities::exposures::read_links(bytes, true, &|_, _| Ok(Model::default()))
            .is_ok()
}

/// CSAF, CVE records and their archives, KEV, EPSS, recalls, SBOMs, VEX, MUD and indicator lists.
pub fn documents(bytes: &[u8]) -> bool {
    advisories::read(bytes).is_ok()
        | feeds::read(bytes).is_ok_and(|feed| feed.is_some())
        | recalls::read(bytes).is_ok()
        | records(bytes)
        | sbom::read(bytes, Model::default()).is_ok()
        | wardmesh_files::json(bytes)
            .is_ok_and(|file| wardmesh_segmentation::mud::import(&file).is_ok())
        | indicators(bytes)
}

/// A file, a page of a feed, or one entry.
fn indicators(bytes: &[u8]) -> bool {
    let mut feed = wardmesh_detection::indicators::feed::Feed::default();
    feed.read(&wardmesh_files::json::<Vec<_>>(bytes).unwrap_or_default(), Timestamp::EPOCH);
    feed.trim(Timestamp::EPOCH);
    let mut list = IndicatorList::default();
    let is_read = list.add_file(bytes).is_ok();
    _ = list.add(&String::from_utf8_lossy(bytes));
    std::hint::black_box((feed.lines(), list.lines()));
    is_read
}

fn records(bytes: &[u8]) -> bool {
    let mut is_read = false;
    let mut visit = |item: Item<'_>| {
        if let Item::Record { json, layout, .. } = item {
            let record = advisories::records::read(json, layout);
            record.iter().for_each(|record| Collected::default().add_record(record));
            is_read |= record.is_ok();
        }
        Ok::<_, ()>(())
    };
    let walked = Walker { budget: &(1 << 20).into(), spool: spool_in_memory, visit: &mut visit }
        .walk(&mut &*bytes);
    walked.is_ok() && is_read
}

/// The CSV and XML reports of vulnerability scanners.
pub fn scans(bytes: &[u8]) -> bool {
    wardmesh_vulnerabilities::scans::read(bytes, Timestamp::EPOCH).is_ok()
}

/// Fingerprint packs, in TOML and in recog's XML.
pub fn packs(bytes: &[u8]) -> bool {
    ImportedPack::compile("fuzzed", &String::from_utf8_lossy(bytes)).is_ok()
}

/// Version ranges, product identifiers, banners, Windows releases, maintenance windows, local times, addresses,
/// sort orders and policy terms. A second line is a version.
pub fn phrases(bytes: &[u8]) -> bool {
    let text = String::from_utf8_lossy(bytes);
    let (text, version) = text.split_once('\n').unwrap_or((&text, ""));
    let range = advisories::range::Range::read(text);
    std::hint::black_box(range.contains(version));
    let schemes = [
        Scheme::Debian,
        Scheme::Rpm,
        Scheme::Alpine,
        Scheme::Maven,
        Scheme::Python,
        Scheme::System,
        Scheme::Semantic,
        Scheme::Upstream,
        Scheme::Banner,
        Scheme::Firmware,
    ];
    std::hint::black_box(schemes.map(|scheme| scheme.relation(text, version)));
    std::hint::black_box(advisories::name::Name::prose(text));
    std::hint::black_box(Terms::read("", text).resemblance(&Terms::read("", version)));
    range.first_unaffected(Some(version)).is_some()
        | advisories::identifier::Identifier::read(text).is_some()
        | wardmesh_vulnerabilities::exposures::names_software(text)
        | wardmesh_vulnerabilities::exposures::read_product(text).is_ok()
        | wardmesh_inventory::local_time::parse(text).is_some()
        | text.parse::<wardmesh_domain::documents::Addresses>().is_ok()
        | text.parse::<Window>().is_ok()
        | text.parse::<Order>().is_ok()
        | text.parse::<Peer>().is_ok()
        | text.parse::<Ports>().is_ok()
        | text.parse::<Protocol>().is_ok()
}

/// The filter language. The terms must read the same when they are written again, and test any text.
pub fn filters(bytes: &[u8]) -> bool {
    let text = String::from_utf8_lossy(bytes);
    let Ok(context) =
        Context::new(Timestamp::from_parts(1_798_761_600, 0), Some("America/Santiago"))
    else {
        return false;
    };
    let Ok(terms) = DEVICES.terms(&text, &context) else { return false };
    for term in &terms {
        std::hint::black_box(term.accepts(&Cell::from(&*text)));
        assert!(
            matches!(DEVICES.terms(&term.text, &context).as_deref(), Ok([again]) if again.words == term.words)
        );
    }
    true
}
