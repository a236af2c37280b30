//! The demo's anonymous fleets: the cabinets and badges are named, and the pumps and beds are open questions.

use std::fmt::Write;

use wardmesh_simulator::SimulatedDevice;

use super::POLL;
use super::records::{LINUX, WINDOWS};
use crate::commands::prelude::*;
use crate::commands::segmentation::policies::show;

/// Each product as its vendor and model.
pub(super) const PRODUCTS: [(&str, &str); 3] = [PUMP, BED, CABINET];
const PUMP: (&str, &str) = ("Dripwell", "Cadence 200");
const BED: (&str, &str) = ("Restwell", "Comfort 3");
const CABINET: (&str, &str) = ("Medvault", "DoseTower 2");

/// Tries for a question to appear, [`POLL`] apart.
const TRIES: usize = 150;

/// Imports a site's equipment list of the fleets, and the export of its cabinets' server.
pub(super) fn import_lists(
    client: &Client,
    site: &str,
    prefix: &str,
    units: &[SimulatedDevice],
) -> anyhow::Result<()> {
    let mut cmms =
        "Asset tag,Serial number,MAC address,Class,Manufacturer,Model,Firmware,OS\n".to_owned();
    let mut export = "Name,Serial number,MAC address,Manufacturer,Model,Firmware,OS\n".to_owned();
    for (number, unit) in (100..).zip(units) {
        let serial = format!("SN-{prefix}-{number}");
        let (class, (vendor, model)) = match unit.name.rsplit_once('-') {
            Some(("anonymous-pump", _)) => ("infusion-pump", PUMP),
            Some(("bed", _)) => ("hospital-bed", BED),
            Some(("cabinet", own)) => {
                let name = format!("{}-W4-CAB-{own:0>2}", prefix.to_uppercase());
                let (vendor, model) = CABINET;
                writeln!(export, "{name},{serial},{},{vendor},{model},7.3.0,{WINDOWS}", unit.mac)?;
                continue;
            }
            _ => continue,
        };
        // One bed of each site has its address in the CMMS. The three make a proposal for the others.
        let mac = if unit.name == "bed-1" { unit.mac.to_string() } else { String::new() };
        writeln!(cmms, "{prefix}-{number},{serial},{mac},{class},{vendor},{model},7.3.0,{LINUX}")?;
    }
    for (list, rows) in [("fleets", cmms), ("cabinet-server", export)] {
        client.post_csv(&format!("/api/v1/devices/import?site={site}&list={list}"), rows)?;
    }
    Ok(())
}

/// Answers the questions about the cabinets and the badges.
pub(super) fn answer(client: &Client) -> anyhow::Result<()> {
    let (vendor, model) = CABINET;
    for (service, mut answer) in [
        (
            "tcp/443 cabinets.hospital.example",
            json!({"answer": "dispensing-cabinet", "vendor": vendor, "model": model}),
        ),
        ("udp/5002", json!({"answer": "ip-phone"})),
    ] {
        let question = await_question(client, service)?;
        answer["service"] = service.into();
        answer["registrants"] =
            show::items(&question["subjects"]).iter().map(|one| one["key"].clone()).collect();
        client.post("/api/v1/look-alikes", &answer).context("the demo's look-alikes")?;
    }
    Ok(())
}

/// The index of the node that serves the request may lag behind the commits.
fn await_question(client: &Client, service: &str) -> anyhow::Result<Value> {
    for _ in 0..TRIES {
        let list = client.get("/api/v1/questions", &[("kind", "look-alikes".to_owned())])?;
        let mut questions = show::items(&list["data"]).iter();
        if let Some(question) = questions.find(|one| one["group"]["service"] == service) {
            return Ok(question.clone());
        }
        std::thread::sleep(POLL);
    }
    anyhow::bail!("the demo has no question about the look-alikes on {service}")
}
