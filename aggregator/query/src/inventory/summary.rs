//! Refers to devices by name: summaries in responses, and identifiers in place of IDs in requests.

use wardmesh_common::id::DeviceId;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_inventory::cmms::unseen::Unseen;
use wardmesh_inventory::summary::DeviceSummary;
use wardmesh_model::inventory::summary::NamedDevice;

use crate::requester::Requester;
use crate::view::View;
use crate::{Error, ErrorKind, QueryApi};

/// Devices that the error for an ambiguous name lists.
const CANDIDATES_MAX: usize = 5;

impl View<'_> {
    /// `None` if the device is gone or outside the caller's scope.
    pub fn summary(&self, id: DeviceId) -> Option<DeviceSummary> {
        self.device(id).map(|device| DeviceSummary::of(&device))
    }
}

impl QueryApi {
    /// Reads a device ID, or finds the only visible device with this name, address, serial number or asset tag.
    pub async fn resolve_device(&self, asked: &Requester, text: &str) -> Result<DeviceId, Error> {
        self.resolve_device_at(asked, text, &[]).await
    }

    /// The same, where devices at `sites` take precedence over namesakes elsewhere.
    pub async fn resolve_device_at(
        &self,
        asked: &Requester,
        text: &str,
        sites: &[&str],
    ) -> Result<DeviceId, Error> {
        let text = text.trim();
        if let Some(entry) = Unseen::parse_reference(text) {
            return self.device_of_entry(asked, entry).await;
        }
        let malformed = match text.parse() {
            Ok(id) => return Ok(id),
            Err(cause) => Error::parameter("id", cause),
        };
        let name = text.to_owned();
        let found = self.look_up(asked, move |index| index.identified_by(&name));
        let text: String = text.chars().take(80).collect();
        let mut found = found.await?;
        let is_here = |id: &DeviceId| {
            let view = self.view(asked);
            view.device(*id).is_some_and(|device| {
                device.sites.iter().any(|one| sites.contains(&one.site.as_str()))
            })
        };
        if !sites.is_empty() && found.iter().any(is_here) {
            found.retain(is_here);
        }
        // A name that a person or a list gave outranks what other devices call themselves.
        let is_named = |id: &DeviceId| {
            let view = self.view(asked);
            view.device(*id).is_some_and(|one| {
                one.value(Field::Name).is_some_and(|own| own.eq_ignore_ascii_case(&text))
            })
        };
        if found.len() > 1 && found.iter().any(is_named) {
            found.retain(is_named);
        }
        match found.as_slice() {
            [id] => Ok(*id),
            [] if text.starts_with("dev_") || text.starts_with("fnd_") => Err(malformed),
            [] => Err(Error::new(
                ErrorKind::NotFound,
                format!(
                    "No device has the ID, name, address, serial number or asset tag '{text}'."
                ),
            )
            .hint("Search for a part of it with `wardmesh list devices --filter TEXT`.")),
            several => Err(ambiguous(&self.view(asked), &text, several)),
        }
    }
}

fn ambiguous(view: &View<'_>, text: &str, ids: &[DeviceId]) -> Error {
    let devices = ids.iter().take(CANDIDATES_MAX).filter_map(|id| view.device(*id));
    let described = devices.map(|device| {
        format!("{} is {} at {}", device.id, DeviceSummary::of(&device), device.first_site)
    });
    let more = (ids.len() > CANDIDATES_MAX).then(|| "and more".to_owned());
    let list = described.chain(more).collect::<Vec<_>>().join("; ");
    let detail = format!("'{text}' is ambiguous: it matches {} devices. {list}.", ids.len());
    Error::new(ErrorKind::InvalidParameter, detail).hint("Use the device's ID.")
}

pub fn named_device(DeviceSummary { id, name, ip, mac, class }: DeviceSummary) -> NamedDevice {
    let ip = ip.map(|ip| ip.to_string());
    let mac = mac.map(|mac| mac.to_string());
    NamedDevice { id, name, ip, mac, class }
}
