//! A host's behaviour decides its class, and whether it is a device at all. The expected results are model-labelled.

use super::cluster::Cluster;
use super::field::{events, lab_events};

#[test]
fn a_viewer_that_fetches_a_study_is_no_scanner() {
    Cluster::of(&lab_events("viewer"))
        .inventory()
        .assert_class("172.22.16.110", "imaging-workstation");
}

#[test]
fn both_ends_of_dicom_over_tls_are_dicom_nodes() {
    let inventory = Cluster::of(&lab_events("dicom-over-tls")).inventory();
    inventory.assert_class("10.40.20.101", "dicom-node");
    inventory.assert_class("10.40.10.30", "dicom-node");
}

#[test]
fn hosts_without_a_product_name_have_a_class_or_a_vendor() {
    let inventory = Cluster::of(&events("roles")).inventory();
    inventory.assert_class("10.30.0.71", "computer");
    assert_eq!(inventory.one("ips", "10.30.0.72")["vendor"], "Delta Electronics");
    inventory.assert_class("10.30.0.73", "plc");
}

#[test]
fn both_balancers_show_themselves_and_fail_over_without_a_signal() {
    let events = lab_events("failover");
    let hosts = |key| -> Vec<_> {
        let showing = events.iter().filter(|event| !event.values(key).is_empty());
        showing.map(|event| event.device.ip.unwrap().to_string()).collect()
    };
    assert_eq!(hosts("relay.sign"), ["172.22.8.11", "172.22.8.12"]);
    assert_eq!(hosts("signal.other_mac"), [""; 0]);
}

#[test]
fn clinics_under_different_outer_tags_do_not_conflict() {
    let cluster = Cluster::of(&events("qinq-overlap"));
    cluster.assert_no_findings();
    assert_eq!(cluster.inventory().all("ips", "10.71.1.60").len(), 2);
}

#[test]
fn a_dhcp_probe_is_no_device() {
    let inventory = Cluster::of(&events("dhcp-probe")).inventory();
    assert_eq!(inventory.all("macs", "de:ad:c0:de:ca:fe").len(), 0);
    assert_eq!(inventory.all("macs", "b8:27:eb:49:00:00").len(), 1);
}
