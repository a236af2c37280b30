//! The fields of a kind of row. A field's type gives its comparisons, its order and its wording.

use jiff::tz::TimeZone;
use wardmesh_common::text::distance;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wording;
use wardmesh_inventory::local_time;

use super::Value;
use crate::inventory::device_search::{DEVICES, SUPERSEDED};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Type {
    Text,
    /// A text that its first words match too: `Windows` finds `Windows 7`.
    Product,
    /// A name that matches with or without its domain.
    Host,
    /// A switch port, in its short or long spelling.
    Port,
    /// A word of the API, such as `ct-scanner`.
    Keyword,
    /// The name of a detection rule.
    Rule,
    Choice(&'static [&'static str]),
    /// Choices in ascending order.
    Level(&'static [&'static str]),
    Flag,
    Site,
    Address,
    Mac,
    Number,
    Bytes,
    /// A risk score, or the name of its level.
    Score,
    /// A span counts back from now.
    Time,
    /// A day in UTC. A span counts forward from now.
    Deadline,
    /// Related devices. A dot leads to their fields.
    Device,
    /// Texts of the form `NAME=VALUE`. A dot leads to one name's value.
    Custom,
}

impl Type {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Text | Self::Product | Self::Host | Self::Port => "text",
            Self::Keyword | Self::Rule => "keyword",
            Self::Choice(_) => "choice",
            Self::Level(_) => "level",
            Self::Flag => "flag",
            Self::Site => "site",
            Self::Address | Self::Mac => "address",
            Self::Number => "number",
            Self::Bytes => "bytes",
            Self::Score => "score",
            Self::Time => "time",
            Self::Deadline => "deadline",
            Self::Device => "device",
            Self::Custom => "custom",
        }
    }

    /// Its closed set of values, if it has one.
    pub const fn choices(self) -> &'static [&'static str] {
        match self {
            Self::Choice(words) | Self::Level(words) => words,
            Self::Flag => &["yes", "no"],
            _ => &[],
        }
    }

    /// A value as people read it. A spreadsheet recognises the times.
    pub fn words(self, value: &Value<'_>, context: &Context) -> String {
        match (value, self) {
            (Value::Text(text) | Value::Alias(text), _) => match self {
                Self::Choice(_) if text == "ack" => "Acknowledged".to_owned(),
                Self::Keyword | Self::Choice(_) | Self::Level(_) | Self::Score => {
                    wording::label(text)
                }
                Self::Rule => wording::rule_name(text),
                Self::Site => context.site_title(text).to_owned(),
                _ => text.to_string(),
            },
            (Value::Number(bytes), Self::Bytes) => wording::bytes(*bytes as u64),
            (Value::Number(score), Self::Score) => {
                format!(
                    "{score} {}",
                    wording::label(
                        wardmesh_vulnerabilities::risk::RiskLevel::of(*score as u8).as_str()
                    )
                )
            }
            (Value::Number(number), _) => number.to_string(),
            (Value::Time(at), Self::Deadline) => format!("{:.10}", at.to_rfc3339_millis()),
            (Value::Time(at), _) => {
                local_time::local(&context.zone, *at).strftime("%Y-%m-%d %H:%M:%S").to_string()
            }
            (Value::Device(id), _) => id.to_string(),
        }
    }
}

/// The reader's time, zone and sites.
#[derive(Clone, Debug)]
pub struct Context {
    pub now: Timestamp,
    pub zone: TimeZone,
    /// Each site's ID and title. They only word values.
    pub sites: Vec<(String, String)>,
}

impl Context {
    pub fn new(now: Timestamp, zone: Option<&str>) -> Result<Self, String> {
        Ok(Self { now, zone: zone.map_or(Ok(TimeZone::UTC), local_time::zone)?, sites: Vec::new() })
    }

    fn site_title<'a>(&'a self, id: &'a str) -> &'a str {
        let site = self.sites.iter().find(|(own, title)| own == id && !title.is_empty());
        site.map_or(id, |(_, title)| title)
    }
}

#[derive(Debug)]
pub struct Field {
    pub name: &'static str,
    pub label: &'static str,
    pub kind: Type,
}

/// Declares the `FIELDS` of a kind of row, and `read`, which gives a row's cell. The first field is the row's ID.
#[macro_export]
macro_rules! fields {
    (for<$life:lifetime> |$row:ident: $type:ty| $($name:literal $label:literal $kind:expr => $cell:expr;)*) => {
        const FIELDS: &[$crate::lists::language::Field] = {
            use $crate::lists::language::Type::*;
            &[$($crate::lists::language::Field { name: $name, label: $label, kind: $kind }),*]
        };

        fn read<$life>(row: $type, field: usize) -> $crate::lists::language::Cell<$life> {
            let readers: &[fn($type) -> $crate::lists::language::Cell<$life>] = &[$(|$row| $cell.into()),*];
            readers[field](row)
        }
    };
}

/// A kind of row, with the defaults of its list.
#[derive(Debug)]
pub struct Schema {
    pub name: &'static str,
    pub fields: &'static [Field],
    pub filter: &'static str,
    pub sort: &'static str,
    pub columns: &'static str,
}

/// A field of a row, or of its related devices.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Path {
    pub name: String,
    pub label: String,
    pub kind: Type,
    /// The position among the row's fields.
    pub own: usize,
    /// The position among a device's fields.
    pub related: Option<usize>,
    /// Another field replaces it, so it is not offered.
    pub is_superseded: bool,
    /// The start of one custom field's texts: `rental=`.
    pub(super) custom: Option<String>,
}

/// The names of released columns and sort keys, each with its field.
const FORMER_NAMES: [(&str, &str); 3] = [("sites", "site"), ("tags", "tag"), ("last_seen", "seen")];

impl Schema {
    /// Looks up a name such as `class`, `server.class` or `field.rental`.
    pub fn path(&self, name: &str) -> Result<Path, String> {
        let name = name.to_lowercase();
        if let Some(path) = self.own(&name) {
            return Ok(path);
        }
        match name.split_once('.').and_then(|(head, rest)| Some((self.own(head)?, rest))) {
            Some((head, rest)) if head.kind == Type::Device => {
                let inner = DEVICES.path(rest)?;
                let label = match head.name.as_str() {
                    "device" => inner.label.clone(),
                    _ => format!("{} · {}", head.label, inner.label),
                };
                Ok(Path {
                    name: format!("{}.{}", head.name, inner.name),
                    label,
                    own: head.own,
                    related: Some(inner.own),
                    ..inner
                })
            }
            Some((head, rest)) if head.kind == Type::Custom => {
                let own = wardmesh_inventory::annotations::field_name(rest)?;
                Ok(Path {
                    name: format!("{}.{own}", head.name),
                    label: wording::label(&own),
                    custom: Some(format!("{own}=")),
                    ..head
                })
            }
            _ => Err(format!(
                "'{name:.80}' is no field of {}; the nearest is '{}'",
                self.name,
                self.nearest(&name)
            )),
        }
    }

    /// Looks up names that commas separate.
    pub fn paths(&self, names: &str) -> Result<Vec<Path>, String> {
        names
            .split(',')
            .map(str::trim)
            .filter(|name| !name.is_empty())
            .map(|name| self.path(name))
            .collect()
    }

    /// The names to offer: its own fields, and then those of its related devices.
    pub fn names(&self) -> Vec<String> {
        let relations = self.fields.iter().filter(|field| field.kind == Type::Device);
        let related = relations.flat_map(|head| {
            DEVICES.fields.iter().map(|field| format!("{}.{}", head.name, field.name))
        });
        self.fields
            .iter()
            .map(|field| field.name.to_owned())
            .chain(related.filter(|name| self.own(name).is_none()))
            .filter(|name| self.path(name).is_ok_and(|path| !path.is_superseded))
            .collect()
    }

    fn own(&self, name: &str) -> Option<Path> {
        let name = name.replace('-', "_");
        let name =
            FORMER_NAMES.iter().find(|(former, _)| *former == name).map_or(&*name, |(_, own)| own);
        let own = self.fields.iter().position(|field| field.name == name)?;
        let Field { name, label, kind } = self.fields[own];
        Some(Path {
            name: name.to_owned(),
            label: label.to_owned(),
            kind,
            own,
            related: None,
            is_superseded: self.name == DEVICES.name && SUPERSEDED.contains(&name),
            custom: None,
        })
    }

    fn nearest(&self, name: &str) -> String {
        let name = format!("{name:.80}");
        let gap = |known: &String| {
            distance(&name, known)
                .min(distance(&name, known.rsplit('.').next().unwrap_or_default()))
        };
        self.names().into_iter().min_by_key(gap).unwrap_or_default()
    }
}

impl Path {
    /// The IDs of the devices in a field of the type [`Type::Device`].
    #[must_use]
    pub fn to_related_ids(&self) -> Self {
        Self { related: Some(0), ..self.clone() }
    }

    /// Whether its cells come from the index of devices.
    pub fn needs_devices(&self) -> bool {
        self.kind == Type::Device || self.related.is_some()
    }
}
