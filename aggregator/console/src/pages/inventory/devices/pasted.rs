//! Finds the devices of several pasted addresses, serial numbers or asset tags, and names those that are unknown.

use std::net::IpAddr;

use wardmesh_common::net::MacAddress;
use wardmesh_model::inventory::device_row::DeviceRow;

use crate::prelude::*;

const IDENTIFIERS_MAX: usize = 100;

/// The devices that a filter of IDs has room for.
const LISTED_MAX: usize = 50;

/// The filters of `/devices` that find an identifier.
const FILTERS: [&str; 4] = ["ip", "mac", "serial", "asset_tag"];

/// A pasted value, in the spelling of the API if it is an address.
struct Identifier {
    text: String,
    /// The filters that may find it.
    filters: &'static [&'static str],
}

impl Identifier {
    fn read(word: &str) -> Option<Self> {
        if let Ok(ip) = word.parse::<IpAddr>() {
            return Some(Self { text: ip.to_string(), filters: &["ip"] });
        }
        if let Ok(mac) = word.replace('-', ":").parse::<MacAddress>() {
            return Some(Self { text: mac.to_string(), filters: &["mac"] });
        }
        let is_number = word.len() > 2
            && word.contains(char::is_numeric)
            && word.starts_with(char::is_alphanumeric)
            && !word.contains([':', '"', '*']);
        is_number.then(|| Self { text: word.to_owned(), filters: &["serial", "asset_tag"] })
    }

    fn is_of(&self, device: &DeviceRow<'_>) -> bool {
        let finds = |filter: &str, value: &str| {
            self.filters.contains(&filter) && value.eq_ignore_ascii_case(&self.text)
        };
        device.ips.iter().any(|ip| finds("ip", &ip.to_string()))
            || device.macs.iter().any(|mac| finds("mac", &mac.to_string()))
            || finds("serial", device.serial.text())
            || finds("asset_tag", device.asset_tag.text())
    }
}

/// `None` unless a text is only two or more identifiers. It may begin like a filter, as in `ip:10.0.0.1, 10.0.0.2`.
fn identifiers(text: &str) -> Option<Vec<Identifier>> {
    let named = text.trim().split_once(':').filter(|(name, _)| FILTERS.contains(name));
    let values = named.map_or(text, |(_, values)| values);
    let words = values.split(|sign: char| sign.is_whitespace() || ",;".contains(sign));
    let all: Vec<_> =
        words.filter(|word| !word.is_empty()).map(Identifier::read).collect::<Option<_>>()?;
    (all.len() > 1).then_some(all)
}

/// For a text that has matched no device as a whole. `None` if it is not such a list.
pub(in crate::pages) async fn lookup(page: &Page, text: &str) -> Result<Option<Html>, Failure> {
    let Some(wanted) = identifiers(text) else { return Ok(None) };
    if wanted.len() > IDENTIFIERS_MAX {
        let advice = format!("Paste at most {IDENTIFIERS_MAX} addresses or numbers at once.");
        return Ok(Some(ui::notice(Tone::Medium, "The list is too long", advice)));
    }
    let mut found = Vec::<DeviceRow<'_>>::new();
    for filter in FILTERS {
        let own = Vec::from_iter(wanted.iter().filter(|one| one.filters.contains(&filter)));
        if own.is_empty() {
            continue;
        }
        let source = Link::api("/devices").with("seen", "any").with("site", page.site());
        let list: List<DeviceRow<'_>> =
            page.all(own.iter().fold(source, |link, one| link.and(filter, &one.text))).await?;
        for device in list.data.into_iter().filter(|device| own.iter().any(|one| one.is_of(device)))
        {
            if found.iter().all(|known| known.id != device.id) {
                found.push(device);
            }
        }
    }
    let is_unknown = |one: &&Identifier| !found.iter().any(|device| one.is_of(device));
    let unknown = Vec::from_iter(wanted.iter().filter(is_unknown).map(|one| one.text.as_str()));
    let ids = Vec::from_iter(found.iter().map(|device| device.id.as_str()));
    let list = page.link("/devices").with("filter", format!("id:{}", ids.join(",")));
    let aside = html! { @if ids.len() <= LISTED_MAX { a href=(list) { "Open as a list" } } };
    let table = Table::new("Devices").columns(&["Pasted", "Device", "Risk", "Class", "Place"]);
    let table = table.rows(&found, |device| html! {
        td.mono { @for one in wanted.iter().filter(|one| one.is_of(device)) { div { (one.text) } } }
        td.name { (ui::device_link(Some(&device.id), &device.display_name)) }
        td { (ui::risk(&device.risk)) }
        td { (ui::label(device.class.or_text("unidentified"))) small { (device.model.text()) } }
        td { (page.site_titles(&device.sites)) small { (device.location.text()) } }
    });
    Ok(Some(html! {
        @if !unknown.is_empty() {
            (ui::notice(Tone::Medium, &format!("Not found: {} of {} values", unknown.len(), wanted.len()), unknown.join(", ")))
        }
        @if !found.is_empty() { (ui::card_with("Devices with any of these values", aside, table)) }
    }))
}

#[cfg(test)]
mod tests {
    use crate::prelude::*;
    use crate::testing::FakeApi;

    fn api() -> FakeApi {
        let pump = json!({"id": "dev_1", "display_name": "Pump 1", "ips": ["10.20.1.2"], "serial": "SN001"});
        let monitor =
            json!({"id": "dev_2", "display_name": "Monitor 2", "macs": ["00:12:21:c0:f4:e1"]});
        FakeApi::new()
            .on("GET /devices?ip=10.20.1.2", json!({"data": [pump]}))
            .on("GET /devices?serial=sn001", json!({"data": [pump]}))
            .on("GET /devices?mac=00%3A12%3A21%3Ac0%3Af4%3Ae1", json!({"data": [monitor]}))
    }

    #[tokio::test]
    async fn pasted_values_find_their_devices_and_name_the_unknown_ones() {
        let text = "10.20.1.2,+10.20.9.99%0Asn001+00-12-21-C0-F4-E1";
        for url in [
            format!("/console/search?q={text}"),
            format!("/console/devices?filter=ip:{text}"),
            format!("/console/devices?filter=*&add={text}"),
        ] {
            let answer = api().get(&url).await;
            for text in
                ["Not found: 1 of 4 values</strong>10.20.9.99<", "Monitor 2", "id%3Adev_1%2Cdev_2"]
            {
                answer.assert_has(text);
            }
            assert_eq!(answer.body.matches(">Pump 1<").count(), 1);
        }
    }

    #[tokio::test]
    async fn words_and_filters_are_no_pasted_list() {
        for text in ["10.20.1.2", "ward+4012", "10.20.1.2+site:north", "10.20.1.2+-10.20.1.3"] {
            let answer = api().get(&format!("/console/devices?filter={text}")).await;
            assert!(
                !answer.body.contains("of these values") && !answer.body.contains("Not found"),
                "{text}"
            );
        }
    }
}
