//! Single rules, each with a table of cases. [`wardmesh_inventory::ward`] explains the rows.

use wardmesh_domain::state::testkit::tenant;
use wardmesh_inventory::ward::Ward;

use super::Monitor;

const HOSTS: &str = "
    pc-1        10.0.3.1   workstation
    pc-2        10.0.3.2   workstation
    pc-3        10.0.3.3   workstation
    pc-4        10.0.3.4   workstation
    pc-5        10.0.3.5   workstation
    pc-6        10.0.3.6   workstation
    controller  10.0.0.10  domain-controller
    standby     10.0.0.11  domain-controller
    files-1     10.0.0.21  file-server
    files-2     10.0.0.22  file-server
    pacs        10.0.0.30  pacs
    pump        10.0.1.1   infusion-pump
";

/// Ten quiet days, which end the learning period. A case acts on day 10.
const ORDINARY: &str = "
    0-10  pc-1,pc-2,pc-3,pc-4,pc-5,pc-6  controller       tcp/88   protocol=kerberos
    0-10  pc-1,pc-2,pc-3,pc-4,pc-5,pc-6  files-1,files-2  tcp/445  protocol=smb
    0-10  files-1,files-2,pacs,standby   controller       tcp/88   protocol=kerberos
    0-10  pump                           pacs             tcp/2575 protocol=hl7
";

/// The findings of one rule after some rows, each as `SEVERITY HOST`.
fn findings(rule: &str, rows: &str) -> Vec<String> {
    let mut ward = Ward::new(HOSTS, &format!("{ORDINARY}{}", rows.replace(';', "\n")));
    let evaluation = Monitor::of_history().round(&ward.rollups, || &ward.state).unwrap();
    assert!(!evaluation.has_backlog);
    for action in evaluation.actions {
        ward.apply(action);
    }
    let tenant = tenant();
    let own = ward.state.findings(&tenant, None).filter(|finding| finding.rule == rule);
    let described = own.map(|finding| {
        let source = crate::findings::traffic(&ward.state, finding).source.unwrap();
        format!("{} {}", finding.severity.as_str(), ward.name(source.ip.unwrap()))
    });
    described.collect()
}

/// Each case has its reason, its rows with `;` between them, and the expected finding or an empty text.
#[track_caller]
fn check(rule: &str, cases: &[(&str, &str, &str)]) {
    let faults = cases.iter().filter_map(|(why, rows, expected)| {
        let found = findings(rule, rows).join(", ");
        (found != *expected).then(|| format!("{why}: expected '{expected}', found '{found}'"))
    });
    assert_eq!(Vec::from_iter(faults), [""; 0]);
}

#[test]
#[rustfmt::skip]
fn remote_administration() {
    check("remote-administration", &[
        ("another office PC", "10 pc-1 pc-2 tcp/3389 protocol=rdp", "low pc-1"),
        ("a protected host", "10 pc-1 files-1 tcp/3389 protocol=rdp", "medium pc-1"),
        ("two hosts, of which one is protected", "10 pc-1 files-1,pc-2 tcp/3389 protocol=rdp", "high pc-1"),
        ("an admin share, as in a migration", "10 files-2 files-1 !admin-share", "medium files-2"),
        ("the same with service control", "10 pc-1 files-1 !admin-share; 10 pc-1 files-1 !service-control", "high pc-1"),
        ("an admin share on a controller", "10 pc-1 controller !admin-share", "high pc-1"),
        ("admin shares on five office PCs", "10 pc-1 pc-2,pc-3,pc-4,pc-5,pc-6 !admin-share", "high pc-1"),
        ("code on a protected host", "10 pc-1 files-1 tcp/5985", "high pc-1"),
        ("code on five office PCs", "10 pc-1 pc-2,pc-3,pc-4,pc-5,pc-6 tcp/5985", "high pc-1"),
        ("five office PCs", "10 pc-1 pc-2,pc-3,pc-4,pc-5,pc-6 tcp/3389 protocol=rdp", "medium pc-1"),
        ("running commands", "10 pc-1 pc-2 tcp/5985", "medium pc-1"),
        ("no answer", "10 pc-1 files-1 tcp/3389 reply=none", ""),
        ("a banner was read", "10 pc-1 files-1 tcp/22 protocol=ssh reply=probe", ""),
        ("probes are no precedent", "0-9 pc-1 files-1 tcp/22 protocol=ssh reply=probe; 10 pc-1 files-1 tcp/22 protocol=ssh", "medium pc-1"),
        ("its usual server", "0-10 pc-1 files-1 tcp/3389 protocol=rdp", ""),
        ("one more of a usual kind", "0-9 pc-1 files-1 tcp/3389 protocol=rdp; 10 pc-1 files-2 tcp/3389 protocol=rdp", ""),
        ("another kind of target", "0-9 pc-1 files-1 tcp/3389 protocol=rdp; 10 pc-1 controller tcp/3389 protocol=rdp", "medium pc-1"),
    ]);
}

#[test]
#[rustfmt::skip]
fn password_attack() {
    check("password-attack", &[
        ("many accounts", "10 pc-1 controller !password-spray sent=60 received=12", "high pc-1"),
        ("an outdated saved password", "10 pc-1 controller !password-guessing sent=499 received=1", "medium pc-1"),
        ("many guesses", "10 pc-1 controller !password-guessing sent=500 received=1", "high pc-1"),
        ("short SSH connections", "10 pc-1 pc-2 tcp/22 protocol=ssh flows=20 sent=40000 received=40000", "medium pc-1"),
        ("too few of them", "10 pc-1 pc-2 tcp/22 protocol=ssh flows=19 sent=38000 received=38000", ""),
        ("real sessions", "10 pc-1 pc-2 tcp/22 protocol=ssh flows=20 sent=400000 received=400000", ""),
    ]);
}

#[test]
#[rustfmt::skip]
fn directory_replication() {
    check("directory-replication", &[
        ("an office PC", "10 pc-1 controller !directory-replication sent=3", "high pc-1"),
        ("another controller", "10 standby controller !directory-replication sent=3", ""),
        ("a daily synchronisation", "0-10 files-1 controller !directory-replication sent=3", ""),
    ]);
}

#[test]
#[rustfmt::skip]
fn ticket_harvesting() {
    check("ticket-harvesting", &[
        ("many services", "10 pc-1 controller !service-tickets sent=20", "medium pc-1"),
        ("fewer services", "10 pc-1 controller !service-tickets sent=19 received=4", ""),
        ("tickets that can be cracked", "10 pc-1 controller !service-tickets sent=5 received=5", "high pc-1"),
    ]);
}

#[test]
#[rustfmt::skip]
fn scans() {
    check("port-scan", &[
        ("many closed ports", "10 pc-1 pacs tcp/1001-1040 reply=none", "medium pc-1"),
        ("with administration ports", "10 pc-1 pacs tcp/1-40 reply=none", "high pc-1"),
        ("fewer ports", "10 pc-1 pacs tcp/1001-1039 reply=none", ""),
    ]);
    check("host-scan", &[
        ("many unused addresses", "10 pc-1 10.0.9.1-40 tcp/445 reply=none", "high pc-1"),
        ("another port", "10 pc-1 10.0.9.1-40 tcp/9100 reply=none", "medium pc-1"),
        ("fewer addresses", "10 pc-1 10.0.9.1-39 tcp/445 reply=none", ""),
        ("a medical device", "10 pump 10.0.9.1-10 tcp/9100 reply=none", "high pump"),
    ]);
}

#[test]
#[rustfmt::skip]
fn unusual_upload() {
    check("unusual-upload", &[
        ("a protected host", "10 files-1 93.184.216.34 tcp/443 name=drop.example sent=20000000", "medium files-1"),
        ("less of it", "10 files-1 93.184.216.34 tcp/443 name=drop.example sent=19000000", ""),
        ("an office PC", "10 pc-1 93.184.216.34 tcp/443 name=drop.example sent=20000000", ""),
        ("far more from an office PC", "10 pc-1 93.184.216.34 tcp/443 name=drop.example sent=500000000", "medium pc-1"),
        ("a download", "10 files-1 93.184.216.34 tcp/443 name=drop.example received=900000000", ""),
        ("a nightly backup", "0-10 files-1 93.184.216.34 tcp/443 name=drop.example sent=20000000", ""),
    ]);
}

#[test]
#[rustfmt::skip]
fn dicom_harvesting() {
    check("dicom-harvesting", &[
        ("a new client", "10 pc-1 pacs !dicom-queries sent=300", "medium pc-1"),
        ("a few results", "10 pc-1 pacs !dicom-queries sent=299 received=29", ""),
        ("many studies", "10 pc-1 pacs !dicom-queries received=30", "medium pc-1"),
        ("a regular client", "0-10 pc-1 pacs tcp/104 protocol=dicom; 10 pc-1 pacs !dicom-queries sent=300", ""),
        ("far more by a regular client", "0-10 pc-1 pacs tcp/104 protocol=dicom; 10 pc-1 pacs !dicom-queries sent=2000", "medium pc-1"),
    ]);
}
