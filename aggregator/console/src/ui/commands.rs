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

/// A sentence, followed by a link for each command in it whose page the visitor may open, and for each file of the manual.
pub(crate) fn advice(page: &Page, text: &str) -> Html {
    linked(text, &|path| crate::navigation::may_open(page, path))
}

fn linked(text: &str, may_open: &dyn Fn(&str) -> bool) -> Html {
    let commands =
        text.split("wardmesh ").skip(1).filter(|command| !command.starts_with("cluster upgrade"));
    let mut pages: Vec<_> = commands
        .filter_map(|command| PAGES.iter().find(|(words, ..)| command.starts_with(words)))
        .filter(|(.., path)| may_open(path))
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::FakeApi;

    #[test]
    fn each_command_in_a_guide_has_a_link_unless_it_needs_a_host() {
        let folder = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../guides")).unwrap();
        let texts: Vec<_> = folder
            .map(|file| file.unwrap().path())
            .filter(|path| path.is_file())
            .map(|path| std::fs::read_to_string(path).unwrap())
            .collect();
        let lines = texts
            .iter()
            .flat_map(|text| text.lines())
            .filter(|line| line.contains("wardmesh ") && !line.contains("wardmesh certs"));
        let (with_link, bare): (Vec<_>, Vec<_>) = lines
            .partition(|line| linked(line, &|_| true).into_string().contains("href=\"/console/"));
        assert!(with_link.len() > 30 && bare.is_empty(), "{bare:?}");
    }

    #[tokio::test]
    async fn advice_links_only_to_pages_that_the_role_may_open() {
        for (command, route, path) in [
            ("audit", "audit", "admin/audit"),
            ("cluster", "cluster", "admin/cluster"),
            ("connectors", "connectors", "admin/connectors"),
            ("people", "people", "admin/people"),
            ("sinks", "sinks", "admin/sinks"),
            ("snapshot", "setup", "setup"),
        ] {
            let guide = json!({ "verify": format!("Run wardmesh {command} list.") });
            let link = format!("href=\"/console/{path}\">Open ");
            for operations in [vec![], vec![format!("GET /api/v1/{route}")]] {
                let api = FakeApi::new()
                    .on("GET /whoami", json!({ "operations": operations }))
                    .on("GET /guides/x", guide.clone());
                let shown = api.get("/console/guides/x").await;
                shown.assert_has(command);
                assert_eq!(shown.body.contains(&link), !operations.is_empty(), "{command}");
            }
        }
    }
}
