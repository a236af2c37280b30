//! What a browser announcement says of a machine (MS-BRWS section 2.2), inside the SMB transaction
//! that writes it to a mailslot (MS-MAIL).

use crate::dissect::reader::{Reader, text};

/// Where a transaction says how long its data are, and then at which offset: behind the SMB header,
/// the count of words and 11 of them (MS-CIFS section 2.2.4.33.1).
const DATA_COUNT_AT: usize = 32 + 1 + 22;

/// Frames (sections 2.2.1, 2.2.7 and 2.2.10): of a machine, of a group by its master, of that master.
const HOST: u8 = 0x01;
const GROUP: u8 = 0x0c;
const LOCAL_MASTER: u8 = 0x0f;

/// Bytes of a name with the NUL that ends it.
const NAME_BYTES: usize = 16;

/// What a machine is for, by its bits (MS-DTYP section 2.3.12); the others change with elections or
/// name what nearly every Windows does.
const ROLES: [(u32, &str); 5] = [
    (0x0000_0004, "sql_server"),
    (0x0000_0018, "domain_controller"),
    (0x0000_0200, "print_server"),
    (0x0000_0800, "unix"),
    (0x0200_0000, "terminal_server"),
];

/// An announcement without its comment.
#[derive(Debug, Default)]
pub(super) struct Announcement {
    /// The group that a master announces.
    pub(super) group: Option<String>,
    /// The version of the machine's Windows, such as `6.1`. Samba sends one too.
    pub(super) version: String,
    pub(super) roles: Vec<String>,
    /// Samba's name and version, with which its default comment begins.
    pub(super) software: Option<String>,
}

/// Reads the announcement in a datagram's SMB message, if there is one.
pub(super) fn read(message: &[u8]) -> Option<Announcement> {
    if !message.starts_with(b"\xffSMB\x25") || !contains_mailslot(message) {
        return None;
    }
    let mut place = Reader::new(message.get(DATA_COUNT_AT..)?);
    let count = place.array().map(u16::from_le_bytes)?;
    let from = place.array().map(u16::from_le_bytes)?;
    let data = message.get(usize::from(from)..)?;
    let mut reader = Reader::new(data.get(..count.into()).unwrap_or(data));
    let kind = reader.u8()?;
    // An update count and the announcement's period.
    reader.skip(5)?;
    // What follows the NUL is whatever the sender's memory held.
    let name = text(reader.take(NAME_BYTES)?.split(|byte| *byte == 0).next()?);
    let [major, minor] = reader.array()?;
    let types = reader.array().map(u32::from_le_bytes)?;
    match kind {
        // Here the version is the protocol's, and the types are the master's of the moment.
        GROUP => Some(Announcement { group: Some(name), ..Announcement::default() }),
        HOST | LOCAL_MASTER => {
            let roles = ROLES.iter().filter(|(bits, _)| types & bits != 0);
            Some(Announcement {
                group: None,
                // The protocol's version and a signature precede the comment.
                software: reader.skip(4).and_then(|()| samba(reader.rest())),
                version: format!("{major}.{minor}"),
                roles: roles.map(|(_, role)| (*role).to_owned()).collect(),
            })
        }
        _ => None,
    }
}

/// `Samba 4.17.12` in a comment such as `Samba 4.17.12-Debian`.
fn samba(comment: &[u8]) -> Option<String> {
    let rest = comment.strip_prefix(b"Samba ")?;
    let version = rest.split(|byte| !byte.is_ascii_digit() && *byte != b'.').next()?;
    let numbers = version.split(|byte| *byte == b'.');
    let is_version =
        numbers.clone().count() == 3 && numbers.clone().all(|one| matches!(one.len(), 1 | 2));
    is_version.then(|| format!("Samba {}", text(version)))
}

/// The name of the mailslot stands behind the words, at the same place in each announcement.
fn contains_mailslot(message: &[u8]) -> bool {
    const MAILSLOT: &[u8] = b"\\MAILSLOT\\BROWSE\0";
    let names = message.get(32..).unwrap_or_default();
    let names = names.get(..64).unwrap_or(names);
    names.windows(MAILSLOT.len()).any(|window| window.eq_ignore_ascii_case(MAILSLOT))
}
