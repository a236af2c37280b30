//! The fleets come on top of the usual hospital, and say nothing about themselves.

use super::*;

fn short() -> Scenario {
    Scenario { minutes: 2, ..scenario("a", 5) }
}

fn flat(episodes: &[Episode]) -> Vec<(Timestamp, Vec<u8>)> {
    short().view_with(View::Flat, episodes).collect()
}

#[test]
fn two_of_three_pumps_are_anonymous_and_every_address_is_unique() {
    let scenario = Scenario { devices: 1_000, ..short() };
    let all = [scenario.roster(), scenario.fleets()].concat();
    let count = |stem: &str| all.iter().filter(|one| one.name.starts_with(stem)).count();
    let counts = ["pump-", "anonymous-pump-", "bed-", "cabinet-", "badge-"].map(count);
    assert_eq!(counts, [394, 788, 492, 49, 131]);

    let largest = Scenario { devices: crate::fleets::DEVICES_MAX, ..short() };
    let all = [largest.roster(), largest.fleets()].concat();
    assert_eq!(all.iter().map(|one| one.ip).collect::<BTreeSet<_>>().len(), all.len());
    assert_eq!(all.iter().map(|one| one.mac).collect::<BTreeSet<_>>().len(), all.len());
    assert!(all.iter().all(|one| one.ip.octets()[2] < 253), "the help desk's subnet stays free");
}

#[test]
fn the_pumps_have_two_makers_and_share_one_with_the_beds() {
    let units = short().fleets();
    let makers = |stem: &str| -> BTreeSet<_> {
        let own = units.iter().filter(|one| one.name.starts_with(stem));
        own.map(|one| one.mac.0[..3].to_vec()).collect()
    };
    assert_eq!(makers("anonymous-pump-").len(), 2);
    assert!(makers("bed-").is_subset(&makers("anonymous-pump-")));
}

#[test]
fn every_unit_calls_its_server_and_none_sends_its_name() {
    let frames = flat(&[Episode::Fleets]);
    let (servers, units): (Vec<_>, Vec<_>) =
        short().fleets().into_iter().partition(|one| one.ip.octets()[2] == 0);
    assert_eq!((servers.len(), units.len()), (4, 19));
    for unit in units {
        let is_call = |frame: &[u8]| {
            frame[6..12] == unit.mac.0 && servers.iter().any(|one| frame[30..34] == one.ip.octets())
        };
        assert!(frames.iter().any(|(_, frame)| is_call(frame)), "{}", unit.name);
        assert!(!has(&frames, unit.name.as_bytes()), "{}", unit.name);
    }
}

#[test]
fn the_takeover_aims_at_an_anonymous_pump_if_there_is_one() {
    let all = [short().roster(), short().fleets()].concat();
    for (episodes, stem) in [
        (&[Episode::PumpTakeover][..], "pump-"),
        (&[Episode::PumpTakeover, Episode::Fleets], "anonymous-pump-"),
    ] {
        let frames = flat(episodes);
        let is_ssh = |frame: &[u8]| frame[12..14] == [8, 0] && frame[36..38] == [0, 22];
        let (_, login) = frames.iter().find(|(_, frame)| is_ssh(frame)).unwrap();
        let target = all.iter().find(|one| login[30..34] == one.ip.octets()).unwrap();
        assert!(target.name.starts_with(stem), "{}", target.name);
    }
}

#[test]
fn tshark_finds_no_fault_in_the_fleets() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("fleets.pcap");
    save_as(&file, short().view_with(View::Routed, &[Episode::Fleets])).unwrap();
    let Some(faults) = tshark(&file, &["-Y", FAULTS]) else {
        let _ = writeln!(std::io::stderr(), "SKIPPED: tshark is not installed");
        return;
    };
    assert_eq!(faults, "");
}
