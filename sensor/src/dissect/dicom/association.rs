//! The variable fields of A-ASSOCIATE-RQ and -AC (PS3.8 tables 9-11 to 9-18, annex D): allow-listed
//! items, everything else passed over. Of a user's identity (item 58) only its kind is read.

use crate::dissect::reader::{Reader, text};

/// Protocol version, titles and reserved bytes that come before the items.
pub(super) const FIXED_BYTES: usize = 68;

/// The item that comes first: the application context (PS3.8 section 9.3.2.1).
pub(super) const APPLICATION_CONTEXT: u8 = 0x10;

/// Abstract syntaxes kept of one association: context ids are odd bytes, so there cannot be more.
const CONTEXTS_MAX: usize = 128;

/// Bytes of a UID (PS3.5 section 9).
const UID_BYTES_MAX: usize = 64;

const PRESENTATION_CONTEXT_RQ: u8 = 0x20;
const ABSTRACT_SYNTAX: u8 = 0x30;
const USER_INFORMATION: u8 = 0x50;
const IMPLEMENTATION_CLASS_UID: u8 = 0x52;
const ROLE_SELECTION: u8 = 0x54;
const IMPLEMENTATION_VERSION_NAME: u8 = 0x55;
const USER_IDENTITY: u8 = 0x58;

/// What an association PDU says of the two ends; a text that is absent is empty.
#[derive(Debug, Default)]
pub(super) struct Association {
    /// Calling AE title, without its padding.
    pub(super) calling: String,
    /// Called AE title, without its padding.
    pub(super) called: String,
    /// Abstract syntaxes in wire order, without the objects that the requestor only receives; none in an acceptance.
    pub(super) abstract_syntaxes: Vec<String>,
    /// Implementation class UID of the sender.
    pub(super) class_uid: String,
    /// Implementation version name of the sender.
    pub(super) version_name: String,
    /// What a login shows to whoever listens.
    pub(super) credentials: &'static str,
}

impl Association {
    /// Reads what follows the PDU's header; `None` where it is shorter than its lengths say.
    pub(super) fn read(body: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(body);
        reader.skip(4)?;
        let called = title(reader.take(16)?);
        let calling = title(reader.take(16)?);
        reader.skip(32)?;
        let mut association = Self { calling, called, ..Self::default() };
        while !reader.is_empty() {
            let (kind, item) = next_item(&mut reader)?;
            match kind {
                PRESENTATION_CONTEXT_RQ => association.read_context(item)?,
                USER_INFORMATION => association.read_user(item)?,
                _ => {}
            }
        }
        Some(association)
    }

    fn read_context(&mut self, item: &[u8]) -> Option<()> {
        let mut reader = Reader::new(item);
        reader.skip(4)?;
        while !reader.is_empty() {
            let (kind, value) = next_item(&mut reader)?;
            if kind == ABSTRACT_SYNTAX && self.abstract_syntaxes.len() < CONTEXTS_MAX {
                self.abstract_syntaxes.extend(uid(value));
            }
        }
        Some(())
    }

    fn read_user(&mut self, item: &[u8]) -> Option<()> {
        let mut reader = Reader::new(item);
        let mut received = Vec::new();
        while !reader.is_empty() {
            let (kind, value) = next_item(&mut reader)?;
            match kind {
                IMPLEMENTATION_CLASS_UID => self.class_uid = uid(value).unwrap_or_default(),
                IMPLEMENTATION_VERSION_NAME => self.version_name = title(value),
                ROLE_SELECTION => received.extend(only_received(value)),
                USER_IDENTITY => self.credentials = credentials(value),
                _ => {}
            }
        }
        // A C-GET names over a hundred classes.
        received.sort_unstable();
        self.abstract_syntaxes.retain(|class| {
            !is_storage(class) || received.binary_search(&class.as_bytes()).is_err()
        });
        Some(())
    }
}

/// The class of a role selection in which the requestor is SCP and not SCU (PS3.7 table D.3-9).
fn only_received(selection: &[u8]) -> Option<&[u8]> {
    let mut reader = Reader::new(selection);
    let class = reader.prefixed_u16()?;
    let [0, 1] = reader.array()? else { return None };
    Some(class.strip_suffix(b"\0").unwrap_or(class).trim_ascii())
}

pub(super) fn is_storage(class: &str) -> bool {
    class.starts_with("1.2.840.10008.5.1.4.1.1.")
}

/// An item's type and body: type, a reserved byte, a 16-bit length.
fn next_item<'a>(reader: &mut Reader<'a>) -> Option<(u8, &'a [u8])> {
    let kind = reader.u8()?;
    reader.skip(1)?;
    Some((kind, reader.prefixed_u16()?))
}

/// What the kind of an identity is worth to somebody else (PS3.7 table D.3-14): a user name alone and a
/// Kerberos ticket open nothing, a SAML assertion and a web token do while they last.
fn credentials(identity: &[u8]) -> &'static str {
    match identity.first() {
        Some(2) => "password",
        Some(4) => "saml",
        Some(5) => "jwt",
        _ => "",
    }
}

/// Leading and trailing spaces of a title do not count (PS3.8 table 9-11); some pad with NUL.
fn title(bytes: &[u8]) -> String {
    text(bytes).trim_matches([' ', '\0']).to_owned()
}

/// A UID without its padding; `None` where it is none.
pub(super) fn uid(bytes: &[u8]) -> Option<String> {
    let uid = text(bytes);
    let is_uid = uid.len() <= UID_BYTES_MAX
        && !uid.is_empty()
        && uid.bytes().all(|byte| byte == b'.' || byte.is_ascii_digit());
    is_uid.then_some(uid)
}
