//! A patient in the protocols of Windows: files and shares, accounts, a directory, a comment.

use wardmesh_simulator::End::{Client, Server};

use super::{ADDRESS, NAME, PATIENT, Said};

/// SMB 1 and 2, LDAP, and Kerberos as a stream.
pub(super) fn streams() -> [Said; 4] {
    [smb_1(), smb_2(), ldap(), (88, vec![(Client, behind_length(&kerberos()))])]
}

pub(super) fn datagrams() -> [(u16, Vec<u8>); 2] {
    [(88, kerberos()), (138, announcement())]
}

fn behind_length(message: &[u8]) -> Vec<u8> {
    [&(message.len() as u32).to_be_bytes()[..], message].concat()
}

fn wide(text: &str) -> Vec<u8> {
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

/// A message of SMB 2 (MS-SMB2 section 2.2.1).
fn message_2(command: u8, flags: u8, body: &[u8]) -> Vec<u8> {
    let mut header = [0; 64];
    header[..6].copy_from_slice(b"\xfeSMB\x40\0");
    (header[12], header[16]) = (command, flags);
    behind_length(&[&header, body].concat())
}

/// The dialect, a login under the patient's name, and a file with it that is opened, listed and written.
fn smb_2() -> Said {
    let [name, given, ..] = PATIENT;
    let file = format!("{name}_{}.dcm", PATIENT[3]);
    let chosen = [&[65, 0, 1, 0, 0x11, 3][..], &[0; 59]].concat();
    let token = login(&format!("{given}.{name}"));
    let length = (token.len() as u16).to_le_bytes();
    let setup = [&[25, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 88, 0], &length[..], &[0; 8], &token];
    let path = wide(&format!("\\\\files\\{name}$"));
    let written = [NAME, ADDRESS, PATIENT[2]].concat().repeat(300);
    let said = vec![
        (Server, message_2(0, 1, &chosen)),
        (Client, message_2(1, 0, &setup.concat())),
        (Client, message_2(3, 0, &[&[9, 0, 0, 0, 72, 0, 0, 0], &path[..]].concat())),
        (Client, message_2(5, 0, &[&[0; 56], &wide(&file)[..]].concat())),
        (Client, message_2(9, 0, &[&[0; 48], written.as_bytes()].concat())),
        (Server, message_2(14, 1, &[&[0; 8], &wide(&file).repeat(20)[..]].concat())),
    ];
    (445, said)
}

/// AUTHENTICATE_MESSAGE (MS-NLMP section 2.2.1.3).
fn login(user: &str) -> Vec<u8> {
    let fields = [vec![1; 24], vec![2; 60], wide("WARD"), wide(user), wide("PC-7"), vec![3; 16]];
    let mut message = b"NTLMSSP\0\x03\0\0\0".to_vec();
    let mut at = 88;
    for field in &fields {
        let length = (field.len() as u16).to_le_bytes();
        message.extend([length, length].concat());
        message.extend(u32::to_le_bytes(at));
        at += field.len() as u32;
    }
    message.extend([5, 2, 0x83, 0x62, 10, 0, 0x63, 0x45, 0, 0, 0, 15]);
    message.extend([0; 16]);
    message.extend(fields.concat());
    message
}

/// A session setup with account and password, and a file that is opened (MS-CIFS).
fn smb_1() -> Said {
    let [name, _, number, ..] = PATIENT;
    let message = |command: u8, words: &[u8], bytes: &[u8]| {
        let mut header = [0; 32];
        header[..4].copy_from_slice(b"\xffSMB");
        (header[4], header[11]) = (command, 0x80);
        let (count, length) = ([words.len() as u8 / 2], (bytes.len() as u16).to_le_bytes());
        behind_length(&[&header, &count[..], words, &length, bytes].concat())
    };
    let mut words = [0; 26];
    (words[0], words[14]) = (0xff, 10);
    // The password is ten bytes long, so that the texts are one off what they are aligned to.
    let texts = wide(&format!("{name}\0WARD\0Windows 5.1\0Windows 2000 LAN Manager\0"));
    let setup = [number.as_bytes(), &[0], &texts].concat();
    let open = wide(&format!("\0\\{name}\\{name}.doc\0"));
    (139, vec![(Client, message(0x73, &words, &setup)), (Client, message(0x2d, &[0; 30], &open))])
}

/// An element of BER with a length of two bytes.
fn element(tag: u8, parts: &[&[u8]]) -> Vec<u8> {
    let body = parts.concat();
    [&[tag, 0x82], &(body.len() as u16).to_be_bytes()[..], &body].concat()
}

/// A login with name and password, a search for a person, and the entry that is found.
fn ldap() -> Said {
    let [name, given, number, birth, street] = PATIENT;
    let text = |text: &str| element(4, &[text.as_bytes()]);
    let message = |tag, parts: &[&[u8]]| element(0x30, &[&[2, 1, 7], &element(tag, parts)]);
    let entry = text(&format!("CN={given} {name},OU=Patients,DC=ward,DC=example"));
    let bind = message(0x60, &[&[2, 1, 3], &entry, &element(0x80, &[number.as_bytes()])]);
    let filter = element(0xa3, &[&text("sn"), &text(name)]);
    let limits = [10, 1, 2, 10, 1, 0, 2, 1, 0, 2, 1, 0, 1, 1, 0];
    let search = message(0x63, &[&entry, &limits, &filter, &element(0x30, &[])]);
    let attribute = |kind, value| element(0x30, &[&text(kind), &element(0x31, &[&text(value)])]);
    let attributes = [
        attribute("sn", name),
        attribute("employeeNumber", number),
        attribute("dateOfBirth", birth),
        attribute("street", street),
        attribute("dNSHostName", name),
    ];
    let found = message(0x64, &[&entry, &element(0x30, &[&attributes.concat()])]);
    let refused = message(0x61, &[&[10, 1, 49], &entry, &text(&format!("{name} is locked"))]);
    (389, vec![(Client, bind), (Server, refused), (Client, search), (Server, found.repeat(4))])
}

/// AS-REQ of a person (RFC 4120 section 5.4.1).
fn kerberos() -> Vec<u8> {
    let [name, given, ..] = PATIENT;
    let text = |text: &str| element(0x1b, &[text.as_bytes()]);
    let client = element(0x30, &[&text(&format!("{given}.{name}"))]);
    let client = element(0x30, &[&[0xa0, 3, 2, 1, 1], &element(0xa1, &[&client])]);
    let parts = [element(0xa1, &[&client]), element(0xa2, &[&text("WARD.EXAMPLE")])];
    let body = element(0xa4, &[&element(0x30, &[&parts.concat()])]);
    let kind = [0xa1, 3, 2, 1, 5, 0xa2, 3, 2, 1, 10];
    element(0x6a, &[&element(0x30, &[&kind, &body])])
}

/// A machine's announcement (MS-BRWS section 2.2.1) whose comment names a person.
fn announcement() -> Vec<u8> {
    let name = |text: &str, suffix: u8| {
        let bytes = format!("{text:15}").into_bytes().into_iter().chain([suffix]);
        let letters = bytes.flat_map(|byte| [b'A' + (byte >> 4), b'A' + (byte & 15)]);
        [vec![32], letters.collect(), vec![0]].concat()
    };
    let comment = format!("PC of {}\0", PATIENT[0]);
    let frame = [&[1, 0, 0, 0, 0, 0], &b"PC-7\0"[..], &[0; 11], &[6, 1, 3, 16, 0, 0, 15, 1, 0x55]];
    let frame = [&frame.concat(), &[0xaa][..], comment.as_bytes()].concat();
    let slot = b"\\MAILSLOT\\BROWSE\0";
    let at = 69 + slot.len() as u8;
    let mut words = [0; 37];
    (words[0], words[23], words[25], words[27]) = (17, frame.len() as u8, at, 3);
    let message = [&b"\xffSMB\x25"[..], &[0; 27], &words, slot, &frame].concat();
    let header = [0x11, 2, 0, 1, 10, 20, 0, 1, 0, 138, 0, 200, 0, 0];
    [&header[..], &name("PC-7", 0x20), &name("WARD", 0x1d), &message].concat()
}
