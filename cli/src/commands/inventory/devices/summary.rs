//! `devices get` as text.

use std::io;

use wardmesh_common::wording::label;

use crate::commands::prelude::*;
use crate::output::summary::{items, joined, lines};
use crate::output::text;

pub(super) fn print(device: &Value, out: &mut dyn Write) -> io::Result<()> {
    let known = |pointer| {
        Some(at(device, pointer))
            .filter(|text| !text.is_empty())
            .unwrap_or_else(|| "unknown".to_owned())
    };
    let services = |serves: bool| {
        let own = items(&device["services"])
            .iter()
            .filter(|one| one["serves"] == serves && one["port"].is_number());
        let named = own.map(|one| {
            format!("{} {}", at(one, "/protocol"), joined(one, &["/transport", "/port"], "/"))
                .trim()
                .to_owned()
        });
        named.collect::<Vec<_>>().join(", ")
    };
    let time = |pointer| format!("{:.16} UTC", at(device, pointer).replace('T', " "));
    let risk = &device["risk"];
    let mut all = vec![
        ("Device", joined(device, &["/display_name", "/id"], "  ")),
        ("Class", label(device["class"].as_str().unwrap_or("unidentified"))),
        ("Life support", label(&at(device, "/in_effect/life_support"))),
        ("Criticality", label(&at(device, "/in_effect/criticality"))),
        ("State", label(&at(device, "/in_effect/state"))),
        ("Model", format!("{} {}", at(device, "/vendor"), known("/model"))),
        (
            "Firmware",
            device["firmware_note"].as_str().map_or_else(|| known("/firmware"), str::to_owned),
        ),
        ("System", at(device, "/os")),
        ("Serial number", at(device, "/serial")),
        ("Asset tag", at(device, "/asset_tag")),
        ("Addresses", joined(device, &["/ips", "/macs", "/hostnames", "/ae_titles"], ", ")),
        ("Location", joined(device, &["/sites", "/location"], ", ")),
        ("Network", joined(device, &["/network", "/network_name", "/zone"], ", ")),
        ("Attached to", at(device, "/attachment/summary")),
        ("Owner", at(device, "/owner")),
        ("Tags", at(device, "/tags")),
        ("Fields", at(device, "/fields")),
        (
            "Seen",
            if device["seen"] == false {
                format!("never; it is in the list {}", at(device, "/list"))
            } else {
                format!("{} to {}", time("/first_seen"), time("/last_seen"))
            },
        ),
        ("Out of service", super::service::absence(device).unwrap_or_default()),
        ("Offers", services(true)),
        ("Uses", services(false)),
        (
            "Risk",
            if risk.is_object() {
                format!("{} of 100 ({})", risk["score"], at(risk, "/level"))
            } else {
                String::new()
            },
        ),
    ];
    all.extend(items(&device["conflicts"]).iter().map(|claim| {
        (
            "Conflict",
            format!(
                "{} {} (from {})",
                at(claim, "/field"),
                at(claim, "/value"),
                at(claim, "/source")
            ),
        )
    }));
    all.extend(items(&risk["reasons"]).iter().map(|reason| ("Risk", text(&reason["detail"]))));
    all.push(("Urgency", label(&at(device, "/in_effect/urgency"))));
    all.push(("Vulnerability check", label(&at(risk, "/assessment"))));
    all.extend(
        items(&device["notes"]).iter().map(|note| ("Notes", joined(note, &["/by", "/text"], ": "))),
    );
    lines(&all, out)
}
