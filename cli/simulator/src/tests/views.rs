//! The views show one routed network, consistently with each other.

use clap::ValueEnum;

use super::*;

fn short() -> Scenario {
    Scenario { minutes: 1, ..scenario("a", 5) }
}

/// The tagged IPv4 frames of a view, grouped by source address and IP ID.
fn packets(view: View) -> BTreeMap<Vec<u8>, Vec<Vec<u8>>> {
    let mut packets = BTreeMap::<_, Vec<_>>::new();
    for (_, frame) in short().view(view).filter(|(_, frame)| frame[16..18] == [8, 0]) {
        packets.entry([&frame[30..34], &frame[22..24]].concat()).or_default().push(frame);
    }
    packets
}

#[test]
fn every_view_is_repeatable_and_in_order_of_time() {
    for &view in View::value_variants() {
        assert!(short().view(view).eq(short().view(view)), "{view:?}");
        assert!(short().view_with_intruder(view, 300).is_sorted_by_key(|(at, _)| at), "{view:?}");
    }
}

#[test]
fn routing_changes_only_macs_vlan_and_ttl() {
    let router = short().roster()[0].mac.0;
    let mut routed = 0;
    for copies in packets(View::MirroredTwice).values().filter(|copies| copies.len() > 1) {
        let [before, after] = copies.as_slice() else { panic!("{} copies", copies.len()) };
        assert!(before[..6] == router && after[6..12] == router);
        assert_eq!((before[15], after[15]), (100 + before[32], 100 + before[36]), "VLANs");
        assert_eq!(before[26] - 1, after[26], "TTL");
        assert_eq!(before[30..], after[30..]);
        routed += 1;
    }
    assert!(routed > 500, "{routed}");
}

#[test]
fn the_routed_view_has_no_duplicate_and_no_frame_from_a_pump() {
    let pump = short().roster().into_iter().find(|device| device.name == "pump-1").unwrap();
    let packets = packets(View::Routed);
    assert!(packets.values().all(|copies| copies.len() == 1 && copies[0][6..12] != pump.mac.0));
    assert!(packets.keys().any(|key| key.starts_with(&pump.ip.octets())));
}

#[test]
fn two_sensors_together_see_every_vlan() {
    let both = short().view(View::SplitServers).chain(short().view(View::SplitClients));
    assert!(both.collect::<BTreeSet<_>>() == short().view(View::MirroredTwice).collect());
}

#[test]
fn tshark_finds_no_fault_in_any_view() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("view.pcap");
    for &view in View::value_variants() {
        save_as(&file, short().view(view)).unwrap();
        // tshark reports second copies as retransmissions. The split views check the same frames.
        let filter = if view == View::MirroredTwice { "_ws.malformed" } else { FAULTS };
        let Some(faults) = tshark(&file, &["-Y", filter]) else {
            let _ = writeln!(std::io::stderr(), "SKIPPED: tshark is not installed");
            return;
        };
        assert_eq!(faults, "", "{view:?}");
    }
    save_as(&file, short().view(View::Tunnelled)).unwrap();
    for filter in [
        "geneve && vlan.id == 100 && dhcp.ip.relay == 10.20.1.1",
        "erspan && vlan.id == 103 && ip.src == 198.51.100.0/24",
        "ip.src == 10.20.0.4 && dicom.pdu.type == 1",
        "ip.src == 10.20.0.5 && frame contains \"MDC_DEV_PUMP_INFUS\"",
    ] {
        assert_ne!(tshark(&file, &["-Y", filter]).unwrap(), "", "{filter}");
    }
}
