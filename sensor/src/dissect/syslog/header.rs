//! What precedes a syslog message: a priority, then the fields of RFC 5424, or what RFC 3164 found in use.
//!
//! The older form has no field that free text could not stand for: `Smith: pulse 40` reads like a program
//! and its message. There a program counts only with its process id, `sshd[812]:`, and the word before it
//! as its host. The kernel has no such id.

use crate::dissect::Probe;
use crate::dissect::reader::text;

/// The highest priority: facility 23, severity 7 (RFC 5424 section 6.2.1).
const PRIORITY_MAX: u32 = 191;

/// Lengths of the fields (RFC 5424 section 6).
const HOSTNAME_BYTES_MAX: usize = 255;
const APP_NAME_BYTES_MAX: usize = 48;

/// How a header goes on after its priority: `9` stands for a digit, `a` for a letter, `_` for a digit or a
/// space. A version with a time or none; the time of RFC 3164; a time as in RFC 3339 without a version.
const VERSIONS: [&[u8]; 2] = [b"1 9999-99-99T99:99:99", b"1 - "];
const OLD_TIME: &[u8] = b"aaa _9 99:99:99 ";
const NEW_TIME: &[u8] = b"9999-99-99T99:99:99";

/// Message ids of audit trails, which tell that a clinical system reports who saw which patient: DICOM PS3.15
/// section A.6, IHE ITI TF-2 section 3.20.
const AUDITS: [&[u8]; 2] = [b"DICOM+RFC3881", b"IHE+RFC-3881"];

/// Names of no host in particular.
const NOBODY: [&[u8]; 3] = [b"-", b"localhost", b"localhost.localdomain"];

/// What may be told of who reports; empty where it is not said.
#[derive(Debug, Default)]
pub(super) struct Header {
    pub(super) hostname: String,
    pub(super) app_name: String,
    /// The kind of audit trail.
    pub(super) audit: String,
}

/// Whether a priority begins here and, but on syslog's own port, a version or a time follows it.
pub(super) fn probe(bytes: &[u8], is_own_port: bool) -> Probe {
    let rest = match after_priority(bytes) {
        Ok(_) if is_own_port => return Probe::Yes,
        Ok(rest) => rest,
        Err(answer) => return answer,
    };
    let answers = [VERSIONS[0], VERSIONS[1], OLD_TIME, NEW_TIME].map(|shape| shaped(rest, shape));
    let best = [Probe::Yes, Probe::Unsure].into_iter().find(|answer| answers.contains(answer));
    best.unwrap_or(Probe::No)
}

/// What follows `<13>`; otherwise whether more bytes could tell.
fn after_priority(bytes: &[u8]) -> Result<&[u8], Probe> {
    let Some(rest) = bytes.strip_prefix(b"<") else {
        return Err(if bytes.is_empty() { Probe::Unsure } else { Probe::No });
    };
    let digits = rest.iter().take(3).take_while(|byte| byte.is_ascii_digit());
    let (count, priority) = digits.fold((0, 0), |(count, priority), digit| {
        (count + 1, 10 * priority + u32::from(digit - b'0'))
    });
    match rest.get(count..).unwrap_or_default() {
        [b'>', rest @ ..] if count > 0 && priority <= PRIORITY_MAX => Ok(rest),
        [] => Err(Probe::Unsure),
        _ => Err(Probe::No),
    }
}

fn shaped(bytes: &[u8], shape: &[u8]) -> Probe {
    let fits = |(byte, wanted): (&u8, &u8)| match wanted {
        b'9' => byte.is_ascii_digit(),
        b'a' => byte.is_ascii_alphabetic(),
        b'_' => *byte == b' ' || byte.is_ascii_digit(),
        _ => byte == wanted,
    };
    if !bytes.iter().zip(shape).all(fits) {
        return Probe::No;
    }
    if bytes.len() < shape.len() { Probe::Unsure } else { Probe::Yes }
}

impl Header {
    /// Reads the header of one message; `None` where there is none.
    pub(super) fn read(message: &[u8]) -> Option<Self> {
        let rest = after_priority(message).ok()?;
        let is_versioned = VERSIONS.iter().any(|shape| shaped(rest, shape) == Probe::Yes);
        if is_versioned { Self::read_fields(rest) } else { Self::read_words(rest) }
    }

    /// Version, time, host, program, process, message id and structured data, with one space between (RFC
    /// 5424 section 6). Without the last, which is a list in brackets or `-`, it is none of these.
    fn read_fields(rest: &[u8]) -> Option<Self> {
        let mut fields = rest.split(|byte| *byte == b' ').skip(2);
        let [hostname, app_name, _, id, elements] =
            [(); 5].map(|()| fields.next().unwrap_or_default());
        if elements != b"-" && !elements.starts_with(b"[") {
            return None;
        }
        let audit = AUDITS.iter().find(|audit| **audit == id);
        Some(Self {
            hostname: name(hostname, HOSTNAME_BYTES_MAX)?,
            app_name: name(app_name, APP_NAME_BYTES_MAX)?,
            audit: text(audit.copied().unwrap_or_default()),
        })
    }

    /// A program after the host that it runs on (RFC 3164 section 4.1.2), or alone, as programs write that
    /// leave time and host to others.
    fn read_words(rest: &[u8]) -> Option<Self> {
        let (rest, has_time) = after_time(rest);
        let mut words = rest.split(|byte| *byte == b' ');
        let first = words.next()?;
        let (hostname, program) = match program(first) {
            Some(program) => (&[][..], program),
            None if has_time => (first, program(words.next()?)?),
            None => return None,
        };
        Some(Self {
            hostname: name(hostname, HOSTNAME_BYTES_MAX)?,
            app_name: name(program, APP_NAME_BYTES_MAX)?,
            audit: String::new(),
        })
    }
}

/// What follows the time, and whether there is one.
fn after_time(rest: &[u8]) -> (&[u8], bool) {
    if shaped(rest, OLD_TIME) == Probe::Yes {
        return (rest.get(OLD_TIME.len()..).unwrap_or_default(), true);
    }
    let end = rest.iter().take(40).position(|byte| *byte == b' ');
    match end.filter(|_| shaped(rest, NEW_TIME) == Probe::Yes) {
        Some(end) => (rest.get(end + 1..).unwrap_or_default(), true),
        None => (rest, false),
    }
}

/// The name in `name[812]:`, or the kernel's.
fn program(word: &[u8]) -> Option<&[u8]> {
    let word = word.strip_suffix(b":")?;
    if word == b"kernel" {
        return Some(word);
    }
    let bracket = word.iter().position(|byte| *byte == b'[')?;
    let (name, id) = word.split_at(bracket);
    let id = id.strip_circumfix(b"[", b"]")?;
    let is_id = !id.is_empty() && id.iter().all(u8::is_ascii_digit);
    (is_id && !name.is_empty()).then_some(name)
}

/// A field of printable characters (RFC 5424 section 6); `None` where it cannot be one.
fn name(field: &[u8], bytes_max: usize) -> Option<String> {
    let is_field = field.len() <= bytes_max && field.iter().all(u8::is_ascii_graphic);
    let named = if NOBODY.contains(&field) { &[][..] } else { field };
    is_field.then(|| text(named))
}
