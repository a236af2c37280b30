//! Conversations in which a patient is named wherever a protocol can: by a modality, by people who work
//! with files and accounts, and by programs that log.
//!
//! Names of hosts and applications are no patient's and are told.

use wardmesh_common::time::Timestamp;
use wardmesh_simulator::{End, Exchange};

use End::{Client, Server};

mod windows;

/// Name, number, birth date and address.
pub(super) const PATIENT: [&str; 5] =
    ["Zaunkoenig", "Quirinalis", "7741920386", "19370229", "Amselweg"];

const NAME: &str = "Zaunkoenig^Quirinalis^^^Dr.";
const ADDRESS: &str = "Amselweg 7^^Zaunkoenigstadt";

/// What is said on a port.
type Said = (u16, Vec<(End, Vec<u8>)>);

/// All of them, from `start` on, in segments of at most `step` bytes.
pub(super) fn conversations(start: Timestamp, step: usize) -> Exchange {
    let mut exchange = Exchange::new(start);
    let streams = [hl7(), dicom(), http(), ftp(), mail()].into_iter().chain(windows::streams());
    for (port, said) in streams {
        let said: Vec<(End, &[u8])> = said.iter().map(|(end, said)| (*end, &said[..])).collect();
        exchange.connection(port, &said, step);
    }
    let [name, given, number, birth, _] = PATIENT;
    let log = format!("<14>Jan  5 08:00:00 gate adt: admitted {given} {name} {birth} as {number}");
    exchange.datagram(514, log.as_bytes());
    let structured = format!("<14>1 2026-01-05T08:00:00Z gate adt - - [p id=\"{number}\"] {name}");
    exchange.datagram(514, structured.as_bytes());
    for (port, said) in windows::datagrams() {
        exchange.datagram(port, &said);
    }
    exchange
}

/// PID, NK1, PV1, OBX values and notes; an answer that quotes them.
fn hl7() -> Said {
    let [name, _, number, birth, _] = PATIENT;
    let report = format!(
        "MSH|^~\\&|MONITOR|WARD|EHR|CLINIC|20260105||ORU^R01^ORU_R01|1|P|2.6|||||||||IHE_PCD_001\r\
         PID|1||{number}^^^H^MR||{NAME}||{birth}|F|||{ADDRESS}||{number}\r\
         NK1|1|{name}^Otto|SPO|{ADDRESS}|{number}\r\
         PV1|1|I|{name}^1^2||||{NAME}|{NAME}|||||||||||{number}\r\
         OBR|1|{number}|{number}|{name}\r\
         OBX|1|ST|67880^MDC_ATTR_ID_MODEL^MDC|1|Monitor 5||||||F\r\
         OBX|2|PN|184514^MDC_ATTR_PT_NAME^MDC|1|{NAME}||||||F\r\
         OBX|3|TX|{name}^{name}^L|1|{name}, {birth}||||||F|||||{name}\r\
         NTE|1|L|{name} of {ADDRESS}\rZPD|{number}|{NAME}\r"
    );
    let refusal = format!(
        "MSH|^~\\&|EHR|CLINIC|MONITOR|WARD|20260105||ACK|2|P|2.6\r\
         MSA|AE|1|no such patient {name}\rERR|||204^Unknown|E||||{number} {name}\r"
    );
    let block = |text: &str| [b"\x0b", text.as_bytes(), b"\x1c\r"].concat();
    (2575, vec![(Client, block(&report)), (Server, block(&refusal))])
}

/// A data set in P-DATA-TF PDUs (PS3.8 section 9.3.5), as text of one and of two bytes a character.
fn dicom() -> Said {
    let element = |tag: [u8; 4], kind: &str, value: &[u8]| {
        let length = (value.len() as u16).to_le_bytes();
        [&tag, kind.as_bytes(), &length, value].concat()
    };
    let wide: Vec<u8> = PATIENT[0].encode_utf16().flat_map(u16::to_le_bytes).collect();
    let set = [
        element([0x10, 0, 0x10, 0], "PN", NAME.as_bytes()),
        element([0x10, 0, 0x20, 0], "LO", PATIENT[2].as_bytes()),
        element([0x10, 0, 0x30, 0], "DA", PATIENT[3].as_bytes()),
        element([0x10, 0, 0x40, 0x10], "LO", ADDRESS.as_bytes()),
        element([0x10, 0, 0, 0x40], "LT", &wide),
    ];
    let set = set.concat().repeat(8);
    let value = [&(set.len() as u32 + 2).to_be_bytes()[..], &[1, 2], &set].concat();
    let unit = [&[4, 0], &(value.len() as u32).to_be_bytes()[..], &value].concat();
    (11_112, vec![(Client, unit.repeat(3)), (Server, unit)])
}

/// Paths, queries, cookies, credentials, referrers and bodies, whole and in chunks.
fn http() -> Said {
    let [name, given, number, birth, street] = PATIENT;
    let form = format!("name={name}&given={given}&birth={birth}&street={street}");
    let asked = format!(
        "POST /patients/{number}/{name}?{form} HTTP/1.1\r\nHost: ehr.example\r\n\
         User-Agent: Ward/1.0\r\nCookie: patient={number}; name={name}\r\n\
         Authorization: Digest username=\"{name}\", uri=\"/{number}\"\r\n\
         Referer: http://ehr.example/{name}\r\nX-Patient: {name}\r\n\
         Content-Type: application/x-www-form-urlencoded\r\nContent-Length: {}\r\n\r\n{form}",
        form.len()
    );
    let page = format!("<p>{given} {name}, {birth}, {street}</p>").repeat(9);
    let answer = format!(
        "HTTP/1.1 200 OK\r\nServer: Ehr/2.0\r\nSet-Cookie: name={name}\r\nLocation: /{number}\r\n\
         Content-Disposition: attachment; filename=\"{name}.pdf\"\r\n\
         Transfer-Encoding: chunked\r\n\r\n{:x}\r\n{page}\r\n0\r\n\r\n",
        page.len()
    );
    (8_080, vec![(Client, asked.into_bytes()), (Server, answer.into_bytes())])
}

/// A result is stored as a file.
fn ftp() -> Said {
    let [name, _, number, ..] = PATIENT;
    let lines = [
        (Server, "220 Archive ready.\r\n".to_owned()),
        (Client, format!("CWD /results/{number}\r\n")),
        (Server, format!("250 /results/{number} is here.\r\n")),
        (Client, format!("STOR {name}.pdf\r\n")),
        (Server, format!("150 Opening {name}.pdf\r\n")),
    ];
    (21, lines.map(|(end, line)| (end, line.into_bytes())).to_vec())
}

/// A letter about a patient.
fn mail() -> Said {
    let [name, given, number, birth, street] = PATIENT;
    let letter = format!(
        "Subject: {name}, {birth}\r\n\r\n{given} {name} ({number}) of {street} can go.\r\n.\r\n"
    );
    let lines = [
        (Server, "220 mail.example ESMTP\r\n"),
        (Client, "EHLO ward.example\r\n"),
        (Server, "250 mail.example\r\n"),
        (Client, "DATA\r\n"),
        (Server, "354 Go on\r\n"),
        (Client, &letter),
    ];
    (25, lines.map(|(end, line)| (end, line.as_bytes().to_vec())).to_vec())
}

/// The words of a patient in the HL7 messages of a capture: what PID, NK1 and AL1 say and no header does.
pub(super) fn patient_of(capture: &[u8]) -> Vec<String> {
    let text = String::from_utf8_lossy(capture);
    let segments = |names: &[&str]| -> Vec<String> {
        let lines = text.split(['\r', '\x0b', '\x1c']);
        let wanted = lines.filter(|line| names.iter().any(|name| line.starts_with(name)));
        let words = wanted.flat_map(|line| line.split(|c: char| !c.is_ascii_alphanumeric()));
        words.filter(|word| word.len() >= 5).map(str::to_owned).collect()
    };
    let told = segments(&["MSH|"]);
    let mut words = segments(&["PID|", "NK1|", "AL1|"]);
    words.retain(|word| !told.contains(word));
    words.sort();
    words.dedup();
    words
}
