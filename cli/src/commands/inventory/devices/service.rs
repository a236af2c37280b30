//! `devices set-service`: takes a device out of service, or returns it.

use crate::commands::prelude::*;
use crate::resolve;

#[derive(clap::Args, Debug)]
pub(super) struct SetService {
    /// Select the device by ID, or by a unique name, address, serial or asset tag
    device: String,
    /// Set this state
    #[arg(value_parser = ["out-of-service", "in-service"])]
    state: String,
    /// Give the reason, such as repair (required for out-of-service)
    #[arg(long, required_if_eq("state", "out-of-service"))]
    reason: Option<String>,
    /// Start on this day, or after a span such as 14d (default: now)
    #[arg(long, value_name = "DATE")]
    from: Option<String>,
    /// End after this day or span (default: when it returns to the network)
    #[arg(long, value_name = "DATE")]
    until: Option<String>,
}

impl SetService {
    pub(super) fn run(&self, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
        let client = access.client();
        let path = format!(
            "/api/v1/devices/{}/service-state",
            resolve::any_device(&client, &self.device)?
        );
        let body = json!({"state": self.state, "reason": self.reason, "from": self.from, "until": self.until});
        let answer = client.put(&path, &body)?;
        let state = absence(&answer)
            .map_or_else(|| "in service".to_owned(), |text| format!("out of service {text}"));
        Ok(output::changed(&answer, &format!("{} is {state}.", self.device), access.output, out)?)
    }
}

/// The dates and reason of a device's time out of service.
pub(super) fn absence(device: &Value) -> Option<String> {
    let absence = device.get("out_of_service")?;
    let until =
        absence["until"].as_str().map(|until| format!(" until {until:.10}")).unwrap_or_default();
    Some(format!("from {:.10}{until}: {}", at(absence, "/from"), at(absence, "/reason")))
}
