//! A server's first messages: what it chose and, below TLS 1.3, whose certificate it shows.
//!
//! ServerHello and the first certificate are waited for together, so that they are one observation; the
//! chain behind it and all that follows is dropped unread. TLS 1.3 encrypts its certificates.

use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};

use super::carried::carried;
use super::certificate::Names;
use super::hello::{ServerHello, version_name};
use super::record::{self, HANDSHAKE_HEADER_BYTES, malformed};
use crate::dissect::reader::{Reader, text};
use crate::dissect::{Observation, Observations, Payload, Progress};

/// Bytes up to the end of the first certificate: a hello with a post-quantum key share has 1.2 KiB, a
/// certificate with hundreds of names 10 KiB.
pub(super) const MESSAGES_BYTES_MAX: usize = 32 * 1024;

/// The handshake type `certificate`.
const CERTIFICATE: u8 = 11;

/// What is missing of the messages, in bytes at least, or what is wrong with them.
enum Fault {
    Missing(usize),
    Malformed(&'static str),
}

/// Reads what stands at the front of a server's direction: a ServerHello.
pub(super) fn read(payload: &Payload<'_>, found: &mut Observations) -> Progress {
    let (messages, may_grow) = record::messages(payload.bytes, MESSAGES_BYTES_MAX);
    let mut seen = Observation::default();
    let outcome = describe(&messages, payload.source.port, &mut seen);
    let is_said = !seen.attributes.is_empty();
    let rest = Progress::REST;
    let progress = match outcome {
        Ok(()) => rest,
        Err(Fault::Malformed(reason)) => malformed(0, reason),
        Err(Fault::Missing(count)) if messages.len().saturating_add(count) > MESSAGES_BYTES_MAX => {
            malformed(0, "length_beyond_limit")
        }
        Err(Fault::Missing(count)) if may_grow && !(payload.ended && is_said) => {
            return Progress::NeedMore(payload.bytes.len() + count);
        }
        // A resumed session shows no certificate: something else than a handshake follows.
        Err(Fault::Missing(_)) if is_said => rest,
        Err(Fault::Missing(_)) => malformed(0, "server_hello_cut_short"),
    };
    if is_said {
        found.0.push(seen);
    }
    progress
}

fn describe(messages: &[u8], port: Option<u16>, seen: &mut Observation) -> Result<(), Fault> {
    let mut reader = Reader::new(messages);
    reader.skip(1).ok_or(Fault::Missing(HANDSHAKE_HEADER_BYTES))?;
    let hello = ServerHello::read(prefixed_u24(&mut reader)?);
    let hello = hello.ok_or(Fault::Malformed("server_hello_cut_short"))?;
    let version = version_name(hello.version).map_or("", |(_, name)| name);
    seen.say("tls.version", version);
    seen.say("tls.alpn", hello.protocol.map(text).unwrap_or_default());
    seen.say("tls.carries", carried(hello.protocol.as_slice(), port).unwrap_or_default());
    if matches!(version, "" | "1.3") {
        return Ok(());
    }
    if let Some(certificate) = leaf(&mut reader)? {
        let names = Names::read(certificate).ok_or(Fault::Malformed("certificate_malformed"))?;
        seen.say("tls.certificate", HEXLOWER.encode(&Sha256::digest(certificate)));
        seen.say("tls.subject", names.subject);
        seen.say("tls.issuer", names.issuer);
    }
    Ok(())
}

/// The first certificate of the next message, where that has one (RFC 5246 section 7.4.2).
fn leaf<'a>(reader: &mut Reader<'a>) -> Result<Option<&'a [u8]>, Fault> {
    let kind = reader.u8().ok_or(Fault::Missing(HANDSHAKE_HEADER_BYTES))?;
    if kind != CERTIFICATE {
        return Ok(None);
    }
    // The lengths of the message and of its list.
    match reader.array::<6>() {
        Some([.., 0, 0, 0]) => Ok(None),
        Some(_) => prefixed_u24(reader).map(Some),
        None => Err(Fault::Missing(6 - reader.remaining())),
    }
}

/// What follows a three-byte length, or how many bytes are missing for it.
fn prefixed_u24<'a>(reader: &mut Reader<'a>) -> Result<&'a [u8], Fault> {
    let Some(length) = reader.u24() else { return Err(Fault::Missing(3 - reader.remaining())) };
    let length = length as usize;
    reader.take(length).ok_or_else(|| Fault::Missing(length - reader.remaining()))
}
