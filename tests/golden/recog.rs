//! recog's fingerprints recognise the examples that they bring, as its own verifier wants it.
//!
//! An example counts where the first fingerprint of its file that knows it is its own, and every value that it
//! promises is there.

use std::fs;

use wardmesh_domain::fingerprint::{File, Pack};

use crate::inspected::{say, shared};

/// Files of texts that devices say on a network, with how many examples are recognised: all that they have.
const FILES: &[(&str, usize)] = &[
    ("dhcp_vendor_class", 138),
    ("ftp_banners", 315),
    ("http_servers", 744),
    ("mdns_device-info_txt", 314),
    ("smb_native_os", 101),
    ("snmp_sysdescr", 1_702),
    ("ssh_banners", 227),
    ("telnet_banners", 179),
    ("x509_subjects", 200),
];

/// Examples of all files together, those above included.
const ALL: usize = 7_525;

#[test]
fn recogs_fingerprints_recognise_their_examples() {
    let Some(folder) = shared("recog", "ssh_banners.xml") else { return };
    let (mut right, mut known, mut all, mut faults) = (0, 0, 0, Vec::new());
    let entries = fs::read_dir(&folder).unwrap().map(|entry| entry.unwrap().path());
    for path in entries.filter(|path| path.extension().is_some_and(|end| end == "xml")) {
        let name = path.file_stem().unwrap().to_str().unwrap();
        let file = File::read(&fs::read(&path).unwrap()).unwrap_or_else(|e| panic!("{name}: {e}"));
        let (pack, refused) = Pack::new(&file);
        let verdict = pack.prove(&file, |example| fs::read(folder.join(name).join(example)).ok());
        faults.extend(refused.iter().map(|refused| format!("{name}, {refused}")));
        faults.extend(verdict.wrong.iter().map(|(line, fault)| format!("{name}, {line}: {fault}")));
        all += verdict.right + verdict.wrong.len();
        right += verdict.right;
        if let Some((_, floor)) = FILES.iter().find(|(file, _)| *file == name) {
            assert!(verdict.right >= *floor, "{name}: {} of {floor}\n{faults:?}", verdict.right);
            known += verdict.right;
        }
    }
    faults.iter().for_each(|fault| say(format!("recog: {fault}")));
    say(format!(
        "recog: {known} examples of what devices say are recognised, {right} of all {all}"
    ));
    assert!(right >= ALL, "{right} of {ALL}");
}
