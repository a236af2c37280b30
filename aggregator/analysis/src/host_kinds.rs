//! The kinds of host that segmentation and detection both tell apart, by a device's record.

use wardmesh_domain::state::devices::Device;
use wardmesh_domain::state::evidence::Field;
use wardmesh_domain::state::profile::Category;

use crate::summary::built_in;

pub(crate) fn is_a(device: &Device, class: &str) -> bool {
    device.value(Field::Class).is_some_and(|own| built_in().is_a(own, class))
}

/// A host with a medical class, or nurse call. The caller decides whether a provisional class counts.
pub(crate) fn is_care_host(device: &Device) -> bool {
    device.category() == Some(Category::Medical) || is_a(device, "nurse-call")
}

/// A care host that is no general-purpose computer.
pub(crate) fn is_care_device(device: &Device) -> bool {
    let is_fixed = device.answers().is_some_and(|answers| answers.traits.fixed_function);
    is_care_host(device) && (is_fixed || is_a(device, "nurse-call"))
}

/// A person's computer or phone, or a printer.
pub(crate) fn is_office_host(device: &Device) -> bool {
    device.category() == Some(Category::Personal)
        || ["workstation", "printer", "ip-phone", "clinical-handset"]
            .iter()
            .any(|class| is_a(device, class))
}

/// A web proxy, or any other host outside care that has opened a tunnel for a client.
pub(crate) fn is_proxy(device: &Device) -> bool {
    is_a(device, "web-proxy")
        || !is_care_host(device) && device.believed_facts().any(|fact| fact.key() == "http.role")
}
