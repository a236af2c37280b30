//! Who does what and when: the table of activities by role, and the play of one activity.
//!
//! An activity is one short conversation; its chance is keyed by device, activity and occurrence,
//! so that no conversation depends on another.

use crate::fleets::Fleet;
use crate::hospital::{Device, Hospital, Layout};
use crate::role::Role;
use crate::tls::{self, HTTPS};
use crate::wire::Script;
use crate::{
    arp, astm, carescape, dhcp, dicom, dns, hl7, http, intellivue, internet, lldp, mdns, medibus,
    poct1a,
};

/// No conversation takes longer, nanoseconds; a device begins none so shortly before it leaves.
pub(super) const CONVERSATION_MAX: u64 = 2_000_000_000;

/// One short conversation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Activity {
    /// A server tells the link of its address.
    Announce,
    /// A device takes its lease, announces its address and finds the gateway.
    Join,
    /// A device asks again who has its server's address.
    Refresh,
    /// LLDP.
    Neighbour,
    /// mDNS.
    Service,
    /// C-ECHO to the archive.
    Verify,
    /// C-STORE of a series to the archive.
    Store,
    /// An association that the archive rejects.
    TurnedAway,
    /// A pump's report over HTTP.
    PumpReport,
    /// A monitor's waves to the central station over TLS 1.2.
    Waves,
    /// A monitor's vital signs to the engine, from itself or from the central station.
    VitalSigns,
    /// A monitor tells its network what and where it is.
    Present,
    /// The central station asks a ventilator.
    Ventilation,
    /// ADT from the record system to the engine.
    Admission,
    /// ORU from the analyser to the engine and on.
    Laboratory,
    /// The analyser's result to the record system, by ASTM.
    Upload,
    /// A point-of-care analyser's result to the engine.
    PointOfCare,
    /// A PC's look at an outside host, the record system or the printer.
    Browse,
    /// A workstation requests a study (C-MOVE), and the archive sends it.
    Retrieve,
    /// The pump server reports a pump's state to the engine.
    Infusion,
    /// A PC loads a page from several internet servers.
    WebPage,
    /// A scanner or server calls its vendor's remote service.
    RemoteService,
    /// A unit reports to its fleet's server.
    Call(Fleet),
}

/// A row of the table: what is done; seconds from the device's arrival to the first time; seconds
/// between times at rate 1, zero for once.
#[derive(Clone, Copy, Debug)]
pub(super) struct Plan(pub(super) Activity, pub(super) u64, pub(super) u64);

/// What a role does.
pub(super) fn plans(role: Role, layout: Layout) -> impl Iterator<Item = &'static Plan> {
    basic_plans(role)
        .iter()
        .chain(extended_plans(role).iter().filter(move |_| layout != Layout::Basic))
}

const fn extended_plans(role: Role) -> &'static [Plan] {
    use Activity as A;
    match role {
        Role::Viewer => &[Plan(A::Retrieve, 18, 30)],
        Role::Pump => &[Plan(A::Infusion, 12, 60)],
        Role::Pc | Role::Research => &[Plan(A::WebPage, 13, 50)],
        Role::Ct | Role::Mr | Role::PumpServer => &[Plan(A::RemoteService, 17, 120)],
        _ => &[],
    }
}

const fn basic_plans(role: Role) -> &'static [Plan] {
    use Activity as A;
    match role {
        Role::Switch => &[Plan(A::Announce, 0, 0), Plan(A::Neighbour, 1, 30)],
        Role::Ehr => &[Plan(A::Announce, 0, 0), Plan(A::Admission, 9, 35)],
        Role::Gateway
        | Role::InternetRouter
        | Role::NameServer
        | Role::Pacs
        | Role::Engine
        | Role::PumpServer
        | Role::Central
        | Role::FleetServer(_) => &[Plan(A::Announce, 0, 0)],
        Role::Unit(Fleet::Pumps) => &[Plan(A::Join, 1, 0), Plan(A::Call(Fleet::Pumps), 10, 60)],
        Role::Unit(Fleet::Beds) => &[Plan(A::Join, 1, 0), Plan(A::Call(Fleet::Beds), 12, 120)],
        Role::Unit(Fleet::Cabinets) => {
            &[Plan(A::Join, 1, 0), Plan(A::Call(Fleet::Cabinets), 14, 90)]
        }
        Role::Unit(Fleet::Badges) => &[Plan(A::Join, 1, 0), Plan(A::Call(Fleet::Badges), 9, 30)],
        Role::Ct | Role::Mr => {
            &[Plan(A::Join, 1, 0), Plan(A::Verify, 11, 300), Plan(A::Store, 14, 75)]
        }
        Role::Ultrasound => &[Plan(A::Join, 1, 0), Plan(A::Verify, 8, 300), Plan(A::Store, 11, 40)],
        Role::Pump => &[Plan(A::Join, 1, 0), Plan(A::PumpReport, 10, 20), Plan(A::Refresh, 16, 60)],
        Role::Monitor => &[
            Plan(A::Join, 1, 0),
            Plan(A::Waves, 10, 30),
            Plan(A::VitalSigns, 12, 20),
            Plan(A::Present, 9, 60),
        ],
        Role::Ventilator => &[Plan(A::Join, 1, 0), Plan(A::Ventilation, 11, 45)],
        Role::Analyser => &[
            Plan(A::Join, 1, 0),
            Plan(A::Laboratory, 12, 40),
            Plan(A::Refresh, 16, 90),
            Plan(A::Upload, 10, 60),
        ],
        Role::Meter => {
            &[Plan(A::Join, 1, 0), Plan(A::PointOfCare, 10, 60), Plan(A::Refresh, 16, 90)]
        }
        Role::Pc => &[Plan(A::Join, 1, 0), Plan(A::Browse, 10, 25), Plan(A::Refresh, 16, 90)],
        Role::Research => {
            &[Plan(A::Join, 1, 0), Plan(A::Browse, 10, 45), Plan(A::TurnedAway, 20, 120)]
        }
        Role::Viewer => &[Plan(A::Join, 1, 0), Plan(A::Refresh, 16, 90)],
        Role::Printer => &[Plan(A::Join, 1, 0), Plan(A::Service, 10, 60)],
        Role::Camera => &[Plan(A::Join, 1, 0), Plan(A::Neighbour, 9, 30), Plan(A::Service, 10, 60)],
    }
}

/// Writes one activity of a device to the script.
pub(super) fn play(
    activity: Activity,
    script: &mut Script<'_>,
    hospital: &Hospital,
    device: &Device,
) {
    match activity {
        Activity::Announce => arp::announce(script, &device.host),
        Activity::Join => join(script, hospital, device),
        Activity::Refresh => {
            let server = &hospital.server(partner(device.role)).host;
            arp::resolve(script, &device.host, &hospital.next_hop(&device.host, server));
        }
        Activity::Neighbour => lldp::advertise(script, hospital, device),
        Activity::Service => mdns::announce(script, device),
        Activity::Verify => dicom::verify(script, hospital, device),
        Activity::Store => dicom::store(script, hospital, device),
        Activity::TurnedAway => dicom::turned_away(script, hospital, device),
        Activity::PumpReport => pump_report(script, hospital, device),
        Activity::Waves => waves(script, hospital, device),
        Activity::VitalSigns => hl7::vital_signs(script, hospital, device),
        Activity::Present if device.is_exporter() => intellivue::export(script, hospital, device),
        Activity::Present => carescape::discover(script, device),
        Activity::Ventilation => medibus::poll(script, hospital, device),
        Activity::Admission => {
            hl7::admission(script, hospital, device, hospital.server(Role::Engine))
        }
        Activity::Laboratory => hl7::laboratory(script, hospital, device),
        Activity::Upload => astm::upload(script, hospital, device),
        Activity::PointOfCare => poct1a::report(script, hospital, device),
        Activity::Browse => browse(script, hospital, device),
        Activity::Retrieve => dicom::retrieve(script, hospital, device),
        Activity::Infusion => hl7::infusion(script, hospital, device),
        Activity::WebPage => internet::web_page(script, hospital, device),
        Activity::RemoteService => internet::remote_service(script, hospital, device),
        Activity::Call(fleet) => fleet.call(script, hospital, device),
    }
}

/// The server that a role works with.
fn partner(role: Role) -> Role {
    match role {
        Role::Ct | Role::Mr | Role::Ultrasound | Role::Viewer => Role::Pacs,
        Role::Pump => Role::PumpServer,
        Role::Monitor | Role::Ventilator => Role::Central,
        Role::Analyser | Role::Meter => Role::Engine,
        Role::Pc | Role::Research => Role::Ehr,
        _ => Role::NameServer,
    }
}

fn join(script: &mut Script<'_>, hospital: &Hospital, device: &Device) {
    dhcp::lease_from(script, hospital, device, &dhcp::Server::usual(hospital, device));
    arp::announce(script, &device.host);
    arp::resolve(script, &device.host, &hospital.gateway(&device.host));
    let (server, name) = if let Role::Unit(fleet) = device.role {
        (hospital.fleet_server(fleet), fleet.server_name().to_owned())
    } else {
        let server = hospital.server(partner(device.role));
        (server, hospital.fqdn(server))
    };
    if hospital.layout != Layout::Routed {
        arp::resolve(script, &device.host, &server.host);
    }
    dns::look_up(script, hospital, device, &name, server.host.ip);
}

fn pump_report(script: &mut Script<'_>, hospital: &Hospital, pump: &Device) {
    let server = hospital.server(Role::PumpServer);
    http::report(script, pump, server, &hospital.fqdn(server));
}

fn waves(script: &mut Script<'_>, hospital: &Hospital, monitor: &Device) {
    let central = hospital.server(Role::Central);
    let name = hospital.fqdn(central);
    let port = script.port(monitor);
    let (from, to) = ((&monitor.host, port), (&central.host, HTTPS));
    let size = script.rng.between(900, 2_600) as usize;
    tls::exchange(script, from, to, tls::Client::Embedded, &name, (size, 120));
}

fn browse(script: &mut Script<'_>, hospital: &Hospital, pc: &Device) {
    let (target, name) = match script.rng.below(4) {
        0 => return read_printer(script, hospital, pc),
        1 => (hospital.outside(20), "news.example".to_owned()),
        2 => (hospital.outside(35), "update.desk.example".to_owned()),
        _ => {
            let ehr = hospital.server(Role::Ehr);
            (ehr.host, hospital.fqdn(ehr))
        }
    };
    dns::look_up(script, hospital, pc, &name, target.ip);
    let port = script.port(pc);
    let sizes = (script.rng.between(300, 900) as usize, script.rng.between(1_500, 9_000) as usize);
    let kind = tls::Client::Browser;
    tls::exchange(script, (&pc.host, port), (&target, HTTPS), kind, &name, sizes);
}

fn read_printer(script: &mut Script<'_>, hospital: &Hospital, pc: &Device) {
    let printer = hospital.server(Role::Printer);
    let name = hospital.fqdn(printer);
    dns::look_up(script, hospital, pc, &name, printer.host.ip);
    http::read(script, pc, printer, &name);
}
