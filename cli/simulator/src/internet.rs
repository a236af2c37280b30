//! HTTPS connections to internet servers, each after a DNS look-up.

use crate::dns;
use crate::hospital::{Device, Hospital};
use crate::rng::Rng;
use crate::tls::{self, Client, HTTPS};
use crate::wire::Script;

/// Servers that one web page is loaded from.
const SERVERS_PER_PAGE: usize = 4;

pub(super) fn web_page(script: &mut Script<'_>, hospital: &Hospital, pc: &Device) {
    let mut by_time = Rng::keyed(&[script.now()]);
    for _ in 0..SERVERS_PER_PAGE {
        let chance = if hospital.has_varied_browsing { &mut by_time } else { &mut script.rng };
        let server = chance.between(100, 250) as u8;
        fetch(
            script,
            hospital,
            pc,
            Client::Browser,
            (server, &format!("www.web-{server}.example")),
        );
    }
}

pub(super) fn remote_service(script: &mut Script<'_>, hospital: &Hospital, device: &Device) {
    let vendor = device.profile().maker.to_ascii_lowercase().replace(' ', "-");
    fetch(script, hospital, device, Client::Embedded, (50, &format!("service.{vendor}.example")));
}

pub(super) fn fetch(
    script: &mut Script<'_>,
    hospital: &Hospital,
    device: &Device,
    client: Client,
    (server, name): (u8, &str),
) {
    let server = hospital.outside(server);
    dns::look_up(script, hospital, device, name, server.ip);
    let port = script.port(device);
    let sizes = (400, script.rng.between(500, 4_000) as usize);
    tls::exchange(script, (&device.host, port), (&server, HTTPS), client, name, sizes);
}
