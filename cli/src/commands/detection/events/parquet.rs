//! Writes the API's events as Parquet: a column for each core field, and maps of attributes and counters.

use parquet::basic::Compression;
use parquet::column::writer::ColumnWriter;
use parquet::data_type::ByteArray;
use parquet::errors::{ParquetError, Result};
use parquet::file::properties::WriterProperties;
use parquet::file::writer::SerializedFileWriter;
use parquet::schema::parser::parse_message_type;
use wardmesh_common::time::Timestamp;

use crate::commands::prelude::*;

/// Rows of a row group, which is held in memory.
const GROUP_ROWS: usize = if cfg!(test) { 2 } else { 65_536 };

#[derive(Clone, Copy)]
enum Kind {
    Text,
    Number,
    Time,
}

/// Paths in an event. The column of `device/ip` is `device_ip`.
const FIELDS: [(&str, Kind); 21] = [
    ("id", Kind::Text),
    ("observed_at", Kind::Time),
    ("received_at", Kind::Time),
    ("site", Kind::Text),
    ("sensor", Kind::Text),
    ("kind", Kind::Text),
    ("device/mac", Kind::Text),
    ("device/ip", Kind::Text),
    ("device/vlan", Kind::Number),
    ("peer/mac", Kind::Text),
    ("peer/ip", Kind::Text),
    ("peer/port", Kind::Number),
    ("service/transport", Kind::Text),
    ("service/port", Kind::Number),
    ("service/protocol", Kind::Text),
    ("index", Kind::Number),
    ("epoch", Kind::Text),
    ("lane", Kind::Text),
    ("seq", Kind::Number),
    ("position", Kind::Number),
    ("community_id", Kind::Text),
];

/// Further fields follow the maps, so that the columns of 0.2.0 keep their positions.
const FIELDS_BEFORE_MAPS: usize = 20;

const MAPS: &str = "
    required group attributes (MAP) { repeated group key_value {
        required binary key (STRING);
        required group value (LIST) { repeated group list { required binary element (STRING); } }
    } }
    required group counters (MAP) { repeated group key_value {
        required binary key (STRING);
        required int64 value (INTEGER(64,false));
    } }";

/// The values of a leaf column, with Parquet's definition and repetition levels.
#[derive(Default)]
struct Column {
    texts: Vec<ByteArray>,
    numbers: Vec<i64>,
    definitions: Vec<i16>,
    repetitions: Vec<i16>,
}

impl Column {
    fn levels(&mut self, definition: i16, repetition: i16) -> &mut Self {
        self.definitions.push(definition);
        self.repetitions.push(repetition);
        self
    }

    fn push(&mut self, kind: Kind, value: &Value) -> Option<()> {
        match kind {
            Kind::Text => self.texts.push(value.as_str()?.into()),
            Kind::Number => self.numbers.push(value.as_u64()?.cast_signed()),
            Kind::Time => {
                let time: Timestamp = value.as_str()?.parse().ok()?;
                self.numbers.push(time.as_nanos().try_into().ok()?);
            }
        }
        Some(())
    }
}

#[derive(Default)]
struct RowGroup {
    rows: usize,
    fields: [Column; FIELDS.len()],
    /// Keys and values.
    attributes: [Column; 2],
    counters: [Column; 2],
}

impl RowGroup {
    fn push(&mut self, event: &Value) -> Option<()> {
        self.rows += 1;
        for ((path, kind), column) in FIELDS.iter().zip(&mut self.fields) {
            match path.split('/').fold(event, |value, name| &value[name]) {
                Value::Null => _ = column.levels(0, 0),
                value => column.levels(1, 0).push(*kind, value)?,
            }
        }
        push_map(&mut self.attributes, &event["attributes"], |column, value, repetition| {
            let list = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
            if list.is_empty() {
                column.levels(1, repetition);
            }
            let repetitions = std::iter::once(repetition).chain(std::iter::repeat(2));
            list.iter()
                .zip(repetitions)
                .try_for_each(|(text, level)| column.levels(2, level).push(Kind::Text, text))
        })?;
        push_map(&mut self.counters, &event["counters"], |column, value, repetition| {
            column.levels(1, repetition).push(Kind::Number, value)
        })
    }
}

fn push_map(
    [keys, values]: &mut [Column; 2],
    map: &Value,
    push_value: fn(&mut Column, &Value, i16) -> Option<()>,
) -> Option<()> {
    let map = map.as_object()?;
    if map.is_empty() {
        keys.levels(0, 0);
        values.levels(0, 0);
    }
    for (number, (key, value)) in map.iter().enumerate() {
        let repetition = i16::from(number > 0);
        keys.levels(1, repetition).texts.push(key.as_str().into());
        push_value(values, value, repetition)?;
    }
    Some(())
}

pub(super) struct EventWriter<W: Write + Send> {
    file: SerializedFileWriter<W>,
    group: RowGroup,
}

impl<W: Write + Send> EventWriter<W> {
    pub(super) fn new(out: W) -> Result<Self> {
        let fields = FIELDS.map(|(path, kind)| {
            let (physical, logical) = match kind {
                Kind::Text => ("binary", "STRING"),
                Kind::Number => ("int64", "INTEGER(64,false)"),
                Kind::Time => ("int64", "TIMESTAMP(NANOS,true)"),
            };
            format!("optional {physical} {} ({logical});", path.replace('/', "_"))
        });
        let (first, last) = fields.split_at(FIELDS_BEFORE_MAPS);
        let (first, last) = (first.join(" "), last.join(" "));
        let schema = parse_message_type(&format!("message event {{ {first} {MAPS} {last} }}"))?;
        let properties = WriterProperties::builder().set_compression(Compression::SNAPPY).build();
        Ok(Self {
            file: SerializedFileWriter::new(out, schema.into(), properties.into())?,
            group: RowGroup::default(),
        })
    }

    pub(super) fn push(&mut self, event: &Value) -> Result<()> {
        let misfit = || {
            ParquetError::General(format!(
                "event {} has a value that its column cannot hold",
                event["id"]
            ))
        };
        self.group.push(event).ok_or_else(misfit)?;
        if self.group.rows == GROUP_ROWS { self.flush() } else { Ok(()) }
    }

    fn flush(&mut self) -> Result<()> {
        let RowGroup { fields, attributes, counters, .. } = std::mem::take(&mut self.group);
        let mut group = self.file.next_row_group()?;
        let (first, last) = fields.split_at(FIELDS_BEFORE_MAPS);
        for column in first.iter().chain(&attributes).chain(&counters).chain(last) {
            let Some(mut writer) = group.next_column()? else { break };
            let (definitions, repetitions) =
                (Some(&*column.definitions), Some(&*column.repetitions));
            match writer.untyped() {
                ColumnWriter::Int64ColumnWriter(out) => {
                    out.write_batch(&column.numbers, definitions, repetitions)
                }
                ColumnWriter::ByteArrayColumnWriter(out) => {
                    out.write_batch(&column.texts, definitions, repetitions)
                }
                _ => Err(ParquetError::General("unexpected column type".to_owned())),
            }?;
            writer.close()?;
        }
        group.close().map(drop)
    }

    pub(super) fn finish(mut self) -> Result<()> {
        if self.group.rows > 0 {
            self.flush()?;
        }
        self.file.close().map(drop)
    }
}

#[cfg(test)]
mod tests {
    use parquet::file::reader::SerializedFileReader;
    use serde_json::json;

    use super::*;

    #[test]
    fn maps_read_back_across_row_groups() {
        let cases = [
            (json!({}), json!({}), "attributes: {}, counters: {}"),
            (
                json!({"a": ["x", "y"], "b": "ü"}),
                json!({"n": u64::MAX, "m": 0}),
                r#"{"a" -> ["x", "y"], "b" -> ["ü"]}, counters: {"n" -> 18446744073709551615, "m" -> 0}"#,
            ),
            (json!({"a": ""}), json!({}), r#"{"a" -> [""]}, counters: {}"#),
        ];
        let file = tempfile::tempfile().unwrap();
        let mut writer = EventWriter::new(&file).unwrap();
        for (attributes, counters, _) in &cases {
            writer
                .push(
                    &json!({"peer": {"port": 104}, "attributes": attributes, "counters": counters, "community_id": "1:a"}),
                )
                .unwrap();
        }
        writer.finish().unwrap();
        let rows = SerializedFileReader::new(file).unwrap().into_iter();
        let rows: Vec<_> = rows.map(|row| row.unwrap().to_string()).collect();
        assert_eq!(rows.len(), cases.len());
        for (row, (.., maps)) in rows.iter().zip(cases) {
            assert!(row.contains(maps) && row.contains("peer_ip: null, peer_port: 104"), "{row}");
            assert!(row.ends_with(r#"community_id: "1:a"}"#), "{row}");
        }
    }
}
