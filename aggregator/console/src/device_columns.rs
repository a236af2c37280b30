//! The columns of `wardmesh list devices --columns all`, as places in a device's JSON.

/// Each column's name, and its place in a device's details.
#[rustfmt::skip]
const POINTERS: &[(&str, &str)] = &[
    ("id", "/id"), ("name", "/display_name"), ("sites", "/sites"),
    ("class", "/class"), ("category", "/category"), ("vendor", "/vendor"),
    ("model", "/model"), ("firmware", "/firmware"), ("os", "/os"),
    ("serial", "/serial"), ("asset_tag", "/asset_tag"), ("mac", "/macs"),
    ("ip", "/ips"), ("vlan", "/vlans"), ("network", "/network"),
    ("network_name", "/network_name"), ("zone", "/zone"), ("hostname", "/hostnames"),
    ("ae_title", "/ae_titles"), ("unit_id", "/unit_id"), ("location", "/location"),
    ("care_area", "/care_area"), ("owner", "/owner"), ("criticality", "/criticality"),
    ("life_support", "/life_support"), ("lifecycle", "/lifecycle"), ("risk", "/risk/score"),
    ("risk_level", "/risk/level"), ("risk_reasons", "/risk/reasons"), ("end_of_life", "/risk/end_of_life"),
    ("services", "/services"), ("router", "/router"), ("external", "/external"),
    ("identity", "/identity"), ("parts", "/parts"), ("confidence", "/confidence"),
    ("first_seen", "/first_seen"), ("first_site", "/first_site"), ("last_seen", "/last_seen"),
    ("events", "/events"), ("packets", "/packets"), ("bytes", "/bytes"),
    ("switch", "/attachment/switch"), ("port", "/attachment/port"), ("access_point", "/attachment/access_point"),
    ("ssid", "/attachment/ssid"), ("tags", "/tags"), ("fields", "/fields"),
    ("notes", "/notes"), ("seen", "/seen"), ("service_state", "/service_state"), ("use", "/use"), ("via", "/via"),
];

/// The JSON pointer of a column; one that leads nowhere for an unknown name.
pub fn pointer(name: &str) -> &'static str {
    POINTERS.iter().find(|(own, _)| *own == name).map_or("/-", |(_, pointer)| pointer)
}
