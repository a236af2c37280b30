//! An invented past for the demo's figures. It is imported, and the console says so.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::{Value, json};

use super::SITES;
use crate::api::Client;
use crate::commands::prelude::at;
use crate::commands::segmentation::policies::show;

const DAYS: u64 = 100;

/// The days for which the figures' devices are kept.
const WEEK_DAYS: u64 = 7;

/// A figure's value some days ago at one site. Devices were fixed and identified in weekly rounds.
fn earlier(key: &str, today: u64, medical: u64, age: u64) -> u64 {
    let rounds = |percent: u64| medical * percent * age.div_ceil(7) / (100 * DAYS.div_ceil(7));
    match key {
        "vulnerable" => (today + rounds(45)).min(medical),
        "high_risk" | "without_model" | "unlisted" => (today + rounds(25)).min(medical),
        "unchecked" => (today + rounds(80)).min(medical),
        "vulnerable_life_support" | "exploited" => today + rounds(15),
        "segmented" | "contained" if age > 12 => 0,
        "severe_findings" => 0,
        "days_to_remediate" => today + age / 5,
        _ => today,
    }
}

/// The devices of one site, or of all, before the intruder came.
struct Before {
    /// By the key of each figure that is a list of devices.
    counted: BTreeMap<String, Vec<String>>,
    medical: Vec<String>,
}

impl Before {
    fn read(client: &Client, figures: &[Value], site: Option<&str>) -> anyhow::Result<Self> {
        let mut counted = BTreeMap::new();
        for figure in figures {
            let key = at(figure, "/key");
            let list = at(figure, "/list");
            let Some(filter) = list.strip_prefix("/console/devices") else { continue };
            let mut query = vec![("external", "false".to_owned())];
            query.extend(site.map(|site| ("site", site.to_owned())));
            let path = format!("/api/v1/devices{filter}");
            let mut devices = client.pages(&path, query, usize::MAX).collect_items()?.items;
            devices.retain(|one| {
                key != "high_risk" || at(one, "/risk/reasons/0/factor") != "findings"
            });
            counted.insert(key, Vec::from_iter(devices.iter().map(|one| at(one, "/id"))));
        }
        let medical = counted.get("medical_devices").cloned().unwrap_or_default();
        Ok(Self { counted, medical })
    }

    /// A figure's devices, and as many others as were fixed or identified since.
    fn devices(&self, key: &str, count: u64) -> Option<Vec<&String>> {
        let own = self.counted.get(key)?;
        let others = self.medical.iter().filter(|id| !own.contains(id));
        let all = Vec::from_iter(own.iter().chain(others).take(count as usize));
        (all.len() as u64 == count).then_some(all)
    }
}

pub(super) fn import(client: &Client) -> anyhow::Result<()> {
    let (figures, now) = (client.whole("/api/v1/figures")?.items, wardmesh_common::clock::now());
    let medical =
        figures.iter().find(|figure| figure["key"] == "medical_devices").unwrap_or(&Value::Null);
    for (lag, site) in (0..).zip([None].into_iter().chain(SITES.map(|(site, ..)| Some(site)))) {
        let before = Before::read(client, &figures, site)?;
        let today = |figure: &Value| match before.counted.get(&at(figure, "/key")) {
            Some(devices) => Some(devices.len() as u64),
            None => site.map_or(&figure["value"], |site| &figure["sites"][site]["value"]).as_u64(),
        };
        let date = |age: u64| {
            format!("{:.10}", now.minus(Duration::from_hours(24 * age)).to_rfc3339_millis())
        };
        let values = |age: u64| {
            let each = figures.iter().filter_map(|figure| {
                let key = at(figure, "/key");
                let value = earlier(
                    &key,
                    today(figure).or(site.is_none().then_some(1))?,
                    today(medical)?,
                    age.saturating_sub(lag),
                );
                Some((key, value))
            });
            BTreeMap::from_iter(each)
        };
        let day = |age: u64| json!({"date": date(age), "values": values(age)});
        let devices = |age: u64| {
            let each = values(age).into_iter().filter_map(|(key, count)| {
                let ids = json!(before.devices(&key, count)?);
                Some((key, ids))
            });
            each.collect::<Value>()
        };
        // A demo that starts just before midnight has measured yesterday itself.
        let query: Vec<_> = site.iter().map(|site| ("site", (*site).to_owned())).collect();
        let measured =
            show::items(&client.get("/api/v1/figures/history", &query)?["data"]).len() as u64;
        let older: Value = (WEEK_DAYS + 1..=DAYS).map(day).collect();
        client.post("/api/v1/figures/history", &json!({"site": site, "days": older}))?;
        // A whole week's devices exceed the size of one request.
        for age in 1 + measured..=WEEK_DAYS {
            let recent =
                json!({"site": site, "days": [day(age)], "devices": {date(age): devices(age)}});
            client.post("/api/v1/figures/history", &recent)?;
        }
    }
    Ok(())
}
