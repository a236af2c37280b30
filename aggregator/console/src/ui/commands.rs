//! Links advice that names a command to the page that does the same.

use crate::prelude::*;

/// The first words of a command, and its page. The first match counts.
#[rustfmt::skip]
const PAGES: [(&str, &str, &str); 19] = [
    ("audit", "Audit log", "/admin/audit"), ("cluster", "Cluster", "/admin/cluster"),
    ("connectors", "Connectors", "/admin/connectors"), ("devices", "Devices", "/devices"),
    ("doctor", "Health", "/admin/health"), ("exceptions", "Exceptions", "/findings/exceptions"),
    ("findings", "Findings", "/findings"), ("flows", "Connections", "/segmentation/hosts"),
    ("groups", "Device groups", "/segmentation/groups"), ("networks switches", "Switches", "/devices/switches"),
    ("networks", "Networks", "/coverage/networks"), ("people", "People", "/admin/people"),
    ("policies", "Segmentation", "/segmentation"),
    ("remote-access vendors", "Approved vendors", "/segmentation/remote-access/vendors"),
    ("remote-access", "Remote access", "/segmentation/remote-access"), ("sensors", "Sensors", "/admin/sensors"),
    ("sinks", "Notifications", "/admin/sinks"), ("snapshot", "Set-up", "/setup"), ("advisories", "Feeds", "/admin/feeds"),
];

/// A sentence, followed by a link for each command in it that has a page, and for each file of the manual.
pub(crate) fn advice(text: &str) -> Markup {
    let commands =
        text.split("wardmesh ").skip(1).filter(|command| !command.starts_with("cluster upgrade"));
    let mut pages: Vec<_> = commands
        .filter_map(|command| PAGES.iter().find(|(words, ..)| command.starts_with(words)))
        .collect();
    pages.dedup();
    let sections = text
        .split([' ', '(', ')', ';', ','])
        .filter_map(|word| word.trim_end_matches('.').strip_prefix("docs/"));
    html! {
        (text)
        @for (_, label, path) in pages { " " a.nowrap.no-print href=(Link::console(path)) { "Open " (label) } }
        @for section in sections { " " a.nowrap.no-print href=(crate::manual::address(section)) { "Open the manual" } }
    }
}
