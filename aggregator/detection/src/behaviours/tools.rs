//! Hosted remote control tools, by the names of their servers.

use std::borrow::Cow;

use wardmesh_common::domain_name::owned_domain;

/// The domains of remote control tools, after CISA's guide to securing remote access software. Model-labelled.
const TOOLS: [(&str, &str); 22] = [
    ("action1.com", "Action1"),
    ("ammyy.com", "Ammyy Admin"),
    ("anydesk.com", "AnyDesk"),
    ("atera.com", "Atera"),
    ("beyondtrustcloud.com", "BeyondTrust"),
    ("bomgarcloud.com", "BeyondTrust"),
    ("dwservice.net", "DWService"),
    ("getscreen.me", "Getscreen"),
    ("gotoassist.com", "GoToAssist"),
    ("gotomypc.com", "GoToMyPC"),
    ("logmein.com", "LogMeIn"),
    ("logmeinrescue.com", "LogMeIn"),
    ("meshcentral.com", "MeshCentral"),
    ("netsupportsoftware.com", "NetSupport"),
    ("ngrok.com", "ngrok"),
    ("remoteutilities.com", "Remote Utilities"),
    ("rustdesk.com", "RustDesk"),
    ("screenconnect.com", "ScreenConnect"),
    ("splashtop.com", "Splashtop"),
    ("supremocontrol.com", "Supremo"),
    ("teamviewer.com", "TeamViewer"),
    ("zohoassist.com", "Zoho Assist"),
];

/// A visit to the maker's web site is no use of its tool.
pub(super) fn tool(name: &str) -> Option<Cow<'static, str>> {
    let (host, _) = name.split_once('.').filter(|(_, rest)| rest.contains('.'))?;
    let is_website = matches!(host, "www" | "download" | "docs" | "support" | "static");
    let domain = (!is_website).then(|| owned_domain(name))?;
    let tool = TOOLS[TOOLS.binary_search_by_key(&domain, |(domain, _)| domain).ok()?].1;
    // These name the customer's instance, which tells the help desk's from an attacker's.
    let instance = host.trim_end_matches("-relay").trim_end_matches("-web");
    let is_hosted = matches!(tool, "ScreenConnect" | "BeyondTrust") && !host.starts_with("server-");
    Some(if is_hosted { format!("{tool} ({instance})").into() } else { tool.into() })
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_tool_is_known_by_its_relay_and_not_by_its_web_site() {
        assert!(super::TOOLS.is_sorted());
        let names = [
            "instance-a-relay.screenconnect.com",
            "www.screenconnect.com",
            "screenconnect.com",
            "a.screenconnect.example",
        ];
        assert_eq!(
            names.map(super::tool),
            [Some("ScreenConnect (instance-a)".into()), None, None, None]
        );
    }
}
