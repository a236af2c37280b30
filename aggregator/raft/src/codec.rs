//! The binary encoding of log ids, votes, memberships and payloads: little-endian and
//! length-prefixed.
//!
//! The log, the snapshots and the RPCs between nodes share this encoding, so a change affects
//! stored data. The `put_*` functions encode and [`Reader`] decodes; neither does I/O. Every length
//! is checked against the remaining input, and bad input gives [`Malformed`].

use std::collections::{BTreeMap, BTreeSet};

use bytes::{Buf, BufMut, Bytes};
use wardmesh_domain::state::command::{Command, NotACommand};

use super::types::{
    Entry, LeaderId, LogId, Member, Membership, Payload, SnapshotMeta, StoredMembership, Vote,
};

#[cfg(test)]
mod tests;

/// The kind byte of a blank entry, which starts each leader's term.
const BLANK: u8 = 0;
/// The kind byte of a command.
pub(crate) const COMMAND: u8 = 1;
/// The kind byte of a membership.
const MEMBERSHIP: u8 = 2;

/// An error in decoding or encoding.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Malformed {
    /// The input ends inside the named field.
    #[error("it ends within its {0}")]
    Short(&'static str),
    /// The named field has a value that this build does not know. For a string that is not UTF-8,
    /// the number is the offset of the first invalid byte.
    #[error("its {0} has a value that this build does not know: {1}")]
    Unknown(&'static str, u64),
    /// The membership breaks Raft's rules, such as a voter without an address.
    #[error("its membership is none: {0}")]
    Membership(String),
    /// The command cannot be decoded.
    #[error("its command cannot be decoded: {0}")]
    Command(#[from] NotACommand),
    /// The command cannot be encoded.
    #[error("its command cannot be encoded: {0}")]
    Encode(String),
}

impl From<Malformed> for std::io::Error {
    fn from(malformed: Malformed) -> Self {
        Self::new(std::io::ErrorKind::InvalidData, malformed)
    }
}

/// The encoded length of a log id: term, node and index.
pub(crate) const LOG_ID_LENGTH: usize = 24;
/// The encoded length of a vote: term, node and committed flag.
pub(crate) const VOTE_LENGTH: usize = 17;

/// Appends a log id, [`LOG_ID_LENGTH`] bytes.
pub(crate) fn put_log_id(out: &mut Vec<u8>, id: &LogId) {
    out.put_u64_le(id.leader_id.term);
    out.put_u64_le(id.leader_id.node_id);
    out.put_u64_le(id.index);
}

/// Appends a presence byte, followed by the log id if there is one.
pub(crate) fn put_log_id_option(out: &mut Vec<u8>, id: Option<&LogId>) {
    out.put_u8(id.is_some().into());
    if let Some(id) = id {
        put_log_id(out, id);
    }
}

/// Appends a vote, [`VOTE_LENGTH`] bytes.
pub(crate) fn put_vote(out: &mut Vec<u8>, vote: &Vote) {
    out.put_u64_le(vote.leader_id.term);
    out.put_u64_le(vote.leader_id.node_id);
    out.put_u8(vote.committed.into());
}

/// Appends a string: its length (u32) and its UTF-8 bytes.
pub fn put_text(out: &mut Vec<u8>, text: &str) {
    put_bytes(out, text.as_bytes());
}

/// Appends a length (u32) and the bytes. Entries are far smaller than the 4 GiB that this allows.
pub fn put_bytes(out: &mut Vec<u8>, bytes: &[u8]) {
    out.put_u32_le(u32::try_from(bytes.len()).unwrap_or(u32::MAX));
    out.put_slice(bytes);
}

/// Appends a membership: the voters of its configurations, then all members.
pub(crate) fn put_membership(out: &mut Vec<u8>, membership: &Membership) {
    let configs = membership.get_joint_config();
    put_count(out, configs.len());
    for voters in configs {
        put_count(out, voters.len());
        voters.iter().for_each(|id| out.put_u64_le(*id));
    }
    put_count(out, membership.nodes().count());
    for (id, member) in membership.nodes() {
        out.put_u64_le(*id);
        put_member(out, member);
    }
}

/// Appends a member's name and addresses.
pub(crate) fn put_member(out: &mut Vec<u8>, member: &Member) {
    put_text(out, &member.name);
    put_text(out, &member.raft_address);
    put_text(out, &member.ingest_address);
    put_text(out, &member.http_address);
}

/// Appends a snapshot's metadata.
pub(crate) fn put_meta(out: &mut Vec<u8>, meta: &SnapshotMeta) {
    put_log_id_option(out, meta.last_log_id.as_ref());
    put_log_id_option(out, meta.last_membership.log_id().as_ref());
    put_membership(out, meta.last_membership.membership());
}

fn put_count(out: &mut Vec<u8>, count: usize) {
    out.put_u32_le(u32::try_from(count).unwrap_or(u32::MAX));
}

/// A payload's kind byte and its bytes.
///
/// # Errors
/// [`Malformed::Encode`] if a command cannot be encoded.
pub(crate) fn payload_bytes(payload: &Payload) -> Result<(u8, Bytes), Malformed> {
    Ok(match payload {
        Payload::Blank => (BLANK, Bytes::new()),
        Payload::Normal(command) => {
            let bytes = command.encode();
            (COMMAND, bytes.map_err(|error| Malformed::Encode(error.to_string()))?)
        }
        Payload::Membership(membership) => {
            let mut out = Vec::new();
            put_membership(&mut out, membership);
            (MEMBERSHIP, out.into())
        }
    })
}

/// Decodes a payload from its kind byte and bytes. A command's sensor batches are not copied.
///
/// # Errors
/// [`Malformed`] if the kind is unknown or the bytes cannot be decoded.
pub fn payload(kind: u8, bytes: Bytes) -> Result<Payload, Malformed> {
    match kind {
        BLANK => Ok(Payload::Blank),
        COMMAND => Ok(Payload::Normal(Command::decode(bytes)?)),
        MEMBERSHIP => Ok(Payload::Membership(Reader::new(bytes).membership()?)),
        other => Err(Malformed::Unknown("kind", other.into())),
    }
}

/// Appends an entry: its log id, kind byte and length-prefixed payload.
///
/// # Errors
/// [`Malformed::Encode`] if its command cannot be encoded.
pub(crate) fn put_entry(out: &mut Vec<u8>, entry: &Entry) -> Result<(), Malformed> {
    put_log_id(out, &entry.log_id);
    if let Payload::Normal(command) = &entry.payload {
        return put_command(out, command);
    }
    let (kind, bytes) = payload_bytes(&entry.payload)?;
    out.put_u8(kind);
    put_bytes(out, &bytes);
    Ok(())
}

/// Encodes a command directly into `out`, so that its sensor batches are copied only once.
fn put_command(out: &mut Vec<u8>, command: &Command) -> Result<(), Malformed> {
    out.put_u8(COMMAND);
    let start = out.len();
    out.put_u32_le(0);
    command.encode_into(out).map_err(|error| Malformed::Encode(error.to_string()))?;
    if let Some((length, bytes)) = out.get_mut(start..).and_then(<[u8]>::split_first_chunk_mut) {
        *length = u32::try_from(bytes.len()).unwrap_or(u32::MAX).to_le_bytes();
    }
    Ok(())
}

/// Decodes fields in order from a buffer. The `what` arguments name the field in errors.
pub struct Reader {
    bytes: Bytes,
}

impl Reader {
    /// A reader at the start of `bytes`.
    #[must_use]
    pub fn new(bytes: Bytes) -> Self {
        Self { bytes }
    }

    /// The number of unread bytes.
    #[must_use]
    pub fn remaining(&self) -> usize {
        self.bytes.len()
    }

    /// The next `length` bytes, not copied.
    ///
    /// # Errors
    /// [`Malformed::Short`] if fewer bytes remain.
    pub fn take(&mut self, length: usize, what: &'static str) -> Result<Bytes, Malformed> {
        if self.bytes.len() < length {
            return Err(Malformed::Short(what));
        }
        Ok(self.bytes.split_to(length))
    }

    /// Reads one byte.
    ///
    /// # Errors
    /// [`Malformed::Short`] at the end of the input.
    pub fn u8(&mut self, what: &'static str) -> Result<u8, Malformed> {
        Ok(self.take(1, what)?.get_u8())
    }

    /// Reads a little-endian u32.
    ///
    /// # Errors
    /// [`Malformed::Short`] if there are fewer than four bytes.
    pub fn u32(&mut self, what: &'static str) -> Result<u32, Malformed> {
        Ok(self.take(4, what)?.get_u32_le())
    }

    /// Reads a little-endian u64.
    ///
    /// # Errors
    /// [`Malformed::Short`] if there are fewer than eight bytes.
    pub fn u64(&mut self, what: &'static str) -> Result<u64, Malformed> {
        Ok(self.take(8, what)?.get_u64_le())
    }

    /// Reads a boolean encoded as 0 or 1.
    ///
    /// # Errors
    /// [`Malformed`] if the byte is missing or has another value.
    pub fn bool(&mut self, what: &'static str) -> Result<bool, Malformed> {
        match self.u8(what)? {
            0 => Ok(false),
            1 => Ok(true),
            other => Err(Malformed::Unknown(what, other.into())),
        }
    }

    /// Reads bytes written by [`put_bytes`].
    ///
    /// # Errors
    /// [`Malformed::Short`] if the input is truncated.
    pub fn bytes(&mut self, what: &'static str) -> Result<Bytes, Malformed> {
        let length = self.u32(what)?;
        self.take(length as usize, what)
    }

    /// Reads a string written by [`put_text`].
    ///
    /// # Errors
    /// [`Malformed`] if the input is truncated or is not UTF-8.
    pub fn text(&mut self, what: &'static str) -> Result<String, Malformed> {
        let bytes = self.bytes(what)?;
        let text = std::str::from_utf8(&bytes);
        text.map(str::to_owned)
            .map_err(|error| Malformed::Unknown(what, error.valid_up_to() as u64))
    }

    /// Reads a log id written by `put_log_id`.
    ///
    /// # Errors
    /// [`Malformed::Short`] if the input is truncated.
    pub fn log_id(&mut self) -> Result<LogId, Malformed> {
        let leader = LeaderId { term: self.u64("term")?, node_id: self.u64("leader")? };
        Ok(LogId::new(leader, self.u64("index")?))
    }

    /// Reads an optional log id written by [`put_log_id_option`].
    ///
    /// # Errors
    /// [`Malformed`] if the input is truncated or invalid.
    pub(crate) fn log_id_option(&mut self) -> Result<Option<LogId>, Malformed> {
        self.bool("log id")?.then(|| self.log_id()).transpose()
    }

    /// Reads a vote written by `put_vote`.
    ///
    /// # Errors
    /// [`Malformed`] if the input is truncated or invalid.
    pub fn vote(&mut self) -> Result<Vote, Malformed> {
        let leader_id = LeaderId { term: self.u64("term")?, node_id: self.u64("candidate")? };
        Ok(Vote { leader_id, committed: self.bool("vote")? })
    }

    /// Reads a member written by `put_member`.
    ///
    /// # Errors
    /// [`Malformed`] if the input is truncated or invalid.
    pub fn member(&mut self) -> Result<Member, Malformed> {
        Ok(Member {
            name: self.text("member's name")?,
            raft_address: self.text("member's Raft address")?,
            ingest_address: self.text("member's ingest address")?,
            http_address: self.text("member's HTTP address")?,
        })
    }

    /// Reads a membership written by `put_membership`.
    ///
    /// # Errors
    /// [`Malformed`] if the input is truncated or the membership is invalid.
    pub fn membership(&mut self) -> Result<Membership, Malformed> {
        let mut configs = Vec::new();
        for _ in 0..self.u32("configurations")? {
            let count = self.u32("voters")?;
            let voters = (0..count).map(|_| self.u64("voter"));
            configs.push(voters.collect::<Result<BTreeSet<_>, _>>()?);
        }
        let count = self.u32("members")?;
        let members = (0..count).map(|_| Ok((self.u64("member's id")?, self.member()?)));
        let members = members.collect::<Result<BTreeMap<_, _>, Malformed>>()?;
        if configs.is_empty() && members.is_empty() {
            return Ok(Membership::default());
        }
        Membership::new(configs, members).map_err(|error| Malformed::Membership(error.to_string()))
    }

    /// Reads snapshot metadata written by `put_meta`.
    ///
    /// # Errors
    /// [`Malformed`] if the input is truncated or the membership is invalid.
    pub fn meta(&mut self) -> Result<SnapshotMeta, Malformed> {
        let last_log_id = self.log_id_option()?;
        let at = self.log_id_option()?;
        let last_membership = StoredMembership::new(at, self.membership()?);
        Ok(SnapshotMeta { last_log_id, last_membership })
    }

    /// Reads an entry written by `put_entry`.
    ///
    /// # Errors
    /// [`Malformed`] if the input is truncated or this build cannot decode the payload.
    pub fn entry(&mut self) -> Result<Entry, Malformed> {
        let log_id = self.log_id()?;
        let kind = self.u8("kind")?;
        Ok(Entry { log_id, payload: payload(kind, self.bytes("payload")?)? })
    }
}
