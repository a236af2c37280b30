//! Each list's place in the console.

use super::List;
use crate::pages::detection::findings;
use crate::pages::{segmentation, vulnerabilities, work};
use crate::prelude::*;

/// Draws the page around a list and its menus.
type Frame = fn(&Page, &List<'_>, Html) -> Reply;

pub(crate) struct Kind {
    /// As the API has it.
    pub(crate) name: &'static str,
    pub(crate) path: &'static str,
    pub(crate) title: &'static str,
    pub(super) noun: &'static str,
    /// The term that the API adds by default.
    pub(super) default_term: &'static str,
    /// The console's default columns. Empty for the API's.
    pub(super) columns: &'static str,
    /// The console's default order. Empty for the API's.
    pub(super) sort: &'static str,
    /// The fields that its cells need beside the columns.
    pub(super) further_fields: &'static str,
    /// Of an earlier result, if a new one is slow. Empty for the console's default.
    pub(super) max_age: &'static str,
    /// `None` for a list with a handler of its own.
    pub(super) frame: Option<Frame>,
    /// Whether another page shows it, without views or watches.
    pub(super) is_part: bool,
    /// Whether an incident stands for its parts, or a work item for its devices.
    pub(super) is_nested: bool,
    /// Where its rows come from, for an empty list.
    pub(super) origin: &'static str,
    /// Filters that need no saved view.
    pub(super) shortcuts: &'static [(&'static str, &'static str)],
}

impl Kind {
    pub(crate) fn named(name: &str) -> Result<&'static Self, Failure> {
        let all = [
            &DEVICES,
            &FINDINGS,
            &CONNECTIONS,
            &EXPOSURES,
            &WORK_UNITS,
            &PEOPLE,
            &DETECTION_RULES,
            &POLICY_RULES,
        ];
        all.into_iter()
            .find(|kind| kind.name == name)
            .ok_or_else(|| Failure::not_found("There is no such list."))
    }

    /// The API's list for one of its addresses.
    pub(super) fn source(&self, address: &Link) -> Link {
        let link = Link::api("/lists").join(self.name).with("query", address.query());
        if self.is_nested { link.with("nested", true) } else { link }
    }
}

pub(crate) static DEVICES: Kind = Kind {
    name: "devices",
    path: "/devices",
    title: "Devices",
    noun: "device",
    default_term: "",
    columns: "name,risk,main_reason,model,ip,site,location,seen",
    sort: "",
    further_fields: "class,vendor,os,assessment,state",
    max_age: "",
    frame: None,
    is_part: false,
    is_nested: false,
    origin: "Devices appear when a sensor sees their traffic, or when you upload an equipment list.",
    shortcuts: &[
        ("Active", "-state:retired"),
        ("Retired", "state:retired"),
        ("New this week", "first_seen:<7d"),
        ("To approve", "approved:no has:seen -state:retired"),
        ("Support ends within a year", "support_ends:<365d"),
        ("Silent for 30 days", "seen:>30d state:in-service,leaving"),
        ("Listed, but never seen", "no:seen"),
        ("Out of service or leaving", "state:out-of-service,leaving"),
    ],
};

pub(crate) static FINDINGS: Kind = Kind {
    name: "findings",
    path: "/findings",
    title: "Findings",
    noun: "finding",
    default_term: "status:pending",
    columns: "",
    sort: "",
    further_fields: "",
    max_age: "",
    frame: None,
    is_part: false,
    is_nested: true,
    origin: "Findings appear when a rule detects something in the traffic that reaches a sensor.",
    shortcuts: &[
        ("Unassigned", "status:pending no:assignee"),
        ("Resolved this week", "resolved:<7d"),
    ],
};

pub(crate) static CONNECTIONS: Kind = Kind {
    name: "connections",
    path: "/segmentation/hosts",
    title: "Connections",
    noun: "connection",
    default_term: "time:<24h",
    columns: "",
    sort: "",
    further_fields: "",
    max_age: "1h",
    frame: None,
    is_part: false,
    is_nested: false,
    origin: "Only traffic that reached a sensor counts.",
    shortcuts: &[
        ("Medical devices to the internet", "client.category:medical internet:outbound"),
        (
            "New internet destinations",
            "client.category:medical internet:outbound first_seen:<7d time:<7d",
        ),
        ("Patient data in clear", "clear_patient_data:yes"),
        ("Remote administration at night", "port:22,23,3389,5900 -hour:6..21 time:<7d"),
    ],
};

pub(crate) static EXPOSURES: Kind = Kind {
    name: "exposures",
    path: "/lists/exposures",
    title: "Exposures",
    noun: "exposure",
    default_term: "state:open",
    columns: "",
    sort: "",
    further_fields: "title,exploited",
    max_age: "",
    frame: Some(vulnerabilities::exposures),
    is_part: false,
    is_nested: false,
    origin: "Imported advisories are matched to the model and software of each device.",
    shortcuts: &[
        ("Known exploited", "state:open exploited:yes"),
        ("Without a fixed version", "state:open no:fixed_in"),
        ("On life support", "state:open device.life_support:yes"),
    ],
};

pub(crate) static WORK_UNITS: Kind = Kind {
    name: "work-units",
    path: "/lists/work-units",
    title: "Work by device",
    noun: "device",
    default_term: "state:open",
    columns: "",
    sort: "",
    further_fields: "item,late",
    max_age: "",
    frame: Some(work::units::frame),
    is_part: false,
    is_nested: false,
    origin: "Each work item has a row for each of its devices.",
    shortcuts: &[("Due within a week", "state:open due:<7d"), ("Overdue", "state:open late:yes")],
};

pub(crate) static WORK_ITEMS: Kind = Kind {
    default_term: "status:open",
    further_fields: "",
    is_part: true,
    is_nested: true,
    ..WORK_UNITS
};

pub(crate) static DEVICES_OF_WORK: Kind = Kind {
    title: "Devices",
    default_term: "",
    sort: "state,device",
    columns: "device,state,device.firmware,device.location,site,device.asset_tag,device.serial",
    is_part: true,
    origin: "A device can be matched only once its model or software is known.",
    ..WORK_UNITS
};

pub(crate) static DEVICES_OF_ADVISORY: Kind = Kind {
    title: "Exposed devices",
    noun: "device",
    default_term: "",
    columns: "device,state,urgency,device.location,site,device.asset_tag,device.serial",
    further_fields: "advisory",
    is_part: true,
    origin: "A device can match only once its model or software is known.",
    ..EXPOSURES
};

pub(crate) static PEOPLE: Kind = Kind {
    name: "people",
    path: "/admin/people",
    title: "People",
    noun: "person",
    default_term: "",
    columns: "",
    sort: "",
    further_fields: "",
    max_age: "",
    frame: None,
    is_part: false,
    is_nested: false,
    origin: "Invite people here. Those from single sign-on appear at their first sign-in.",
    shortcuts: &[
        ("No sign-in for 90 days", "state:active -last_sign_in:<90d"),
        ("Without a second factor", "state:active -second_factor:yes"),
    ],
};

pub(crate) static DETECTION_RULES: Kind = Kind {
    name: "detection-rules",
    path: "/lists/detection-rules",
    title: "Rules",
    noun: "rule",
    default_term: "",
    columns: "",
    sort: "",
    further_fields: "",
    max_age: "",
    frame: Some(findings::rules),
    is_part: false,
    is_nested: false,
    origin: "The counts cover the stored findings.",
    shortcuts: &[("With false positives", "false_positives:>0")],
};

pub(crate) static POLICY_RULES: Kind = Kind {
    name: "policy-rules",
    path: "/lists/policy-rules",
    title: "Rules",
    noun: "rule",
    default_term: "",
    columns: "",
    sort: "",
    further_fields: "",
    max_age: "1h",
    frame: Some(segmentation::rules),
    is_part: false,
    is_nested: false,
    origin: "Rules come from the latest revision of each policy.",
    shortcuts: &[
        ("Unused for 30 days", "action:allow -last_used:<30d"),
        ("Review due within 30 days", "review:<30d"),
    ],
};
