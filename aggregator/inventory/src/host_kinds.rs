//! The kinds of host that segmentation and detection both tell apart, by a device's record.

use wardmesh_common::wording::{counted, label};
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::profile::Category;

use crate::summary::built_in;

pub fn is_a(device: &Device, class: &str) -> bool {
    device.value(Field::Class).is_some_and(|own| built_in().is_a(own, class))
}

/// A host with a medical class, or nurse call. The caller decides whether a provisional class counts.
pub fn is_care_host(device: &Device) -> bool {
    device.category() == Some(Category::Medical) || is_a(device, "nurse-call")
}

/// A care host that is no general-purpose computer.
pub fn is_care_device(device: &Device) -> bool {
    let is_fixed = device.answers().is_some_and(|answers| answers.traits.fixed_function);
    is_care_host(device) && (is_fixed || is_a(device, "nurse-call"))
}

/// A person's computer or phone, or a printer.
pub fn is_office_host(device: &Device) -> bool {
    device.category() == Some(Category::Personal)
        || ["workstation", "printer", "ip-phone", "clinical-handset"]
            .iter()
            .any(|class| is_a(device, class))
}

/// A web proxy, or any other host outside care that has opened a tunnel for a client.
pub fn is_proxy(device: &Device) -> bool {
    is_a(device, "web-proxy")
        || !is_care_host(device) && device.believed_facts().any(|fact| fact.key() == "http.role")
}

pub fn is_dhcp_client(device: &Device) -> bool {
    !device.router
        && (device.believed_facts().any(|fact| fact.key() == "dhcp.parameter_list")
            || device.services.iter().any(|one| !one.serves && one.port == Some(67)))
}

/// A host's kind in a ward's words. Its plural ends in s.
pub fn noun(device: &Device) -> &'static str {
    match () {
        () if is_a(device, "central-station") => "central station",
        () if is_a(device, "clinical-server") => "clinical server",
        () if is_care_host(device) => "medical device",
        () if is_a(device, "printer") => "printer",
        () if is_a(device, "workstation") => "office computer",
        () if is_office_host(device) => "phone",
        () if is_a(device, "server") || is_a(device, "storage") => "server",
        () if is_a(device, "computer") => "computer",
        () if device.router || device.category() == Some(Category::Network) => "network device",
        () if device.category() == Some(Category::Building) => "building device",
        () if device.value(Field::Class).is_none() => "unidentified host",
        () => "host",
    }
}

/// A host's class as a noun within a sentence: `CT scanner`, `infusion pump`.
pub fn class_noun(device: &Device) -> String {
    noun_of_class(match device.value(Field::Class) {
        None if device.is_presumed_equipment() => "unidentified-device",
        None => "unidentified-host",
        Some(class) => class,
    })
}

/// The same for the name of a class.
pub fn noun_of_class(class: &str) -> String {
    let is_imaging = built_in().is_a(class, "imaging-modality");
    let class = match class {
        "workstation" => "office-pc",
        "pacs" => "image-archive",
        "ehr" => "health-record-server",
        "storage" => "storage-server",
        "nurse-call" => "nurse-call-system",
        "medical-device-reporter" | "hl7-sender" => "clinical-system",
        class => class,
    };
    // The label begins with a capital letter, which an acronym keeps.
    let noun = label(&format!("a-{class}")).split_off(2);
    let is_method = is_imaging && !class.ends_with("scanner");
    if is_method && class != "imaging-modality" { noun + " system" } else { noun }
}

/// `1 CT scanner`, `2 imaging modalities`.
pub fn plural(count: usize, noun: &str) -> String {
    match noun.strip_suffix("ty") {
        Some(stem) if count != 1 => format!("{count} {stem}ties"),
        _ => counted(count as u64, noun),
    }
}
