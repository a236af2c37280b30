//! Golden outputs in each form, with names that mean harm.

#![allow(clippy::unwrap_used)]

use serde_json::json;

use super::*;

const COLUMNS: &[Column] = &[
    Column { heading: "ID", cell: |item| at(item, "/id") },
    Column { heading: "NAME", cell: |item| at(item, "/names") },
    Column { heading: "SEEN", cell: |item| at(item, "/seen") },
];

fn listed(format: Format, pages: &[Value]) -> String {
    let mut out = Vec::new();
    let mut lister = Lister::new(format, COLUMNS, &mut out);
    for page in pages {
        lister.page(page.as_array().unwrap().clone()).unwrap();
    }
    lister.finish().unwrap();
    String::from_utf8(out).unwrap()
}

fn pages() -> [Value; 2] {
    [
        json!([{"id": "dev_1", "names": ["ct-01", "CT"], "seen": 12}]),
        json!([{"id": "dev_22", "names": [], "seen": null},
            {"id": "dev_3", "names": ["\u{1b}[2J\u{202e}\n"], "seen": "now"}]),
    ]
}

#[test]
fn columns_are_aligned_over_pages_and_names_are_harmless() {
    let expected = "\
ID      NAME                 SEEN
dev_1   ct-01, CT            12
dev_22  -                    -
dev_3   \\u{1b}[2J\\u{202e}\\n  now
";
    assert_eq!(listed(Format::Table, &pages()), expected);
}

#[test]
fn json_is_one_array_and_lines_are_objects() {
    let all: Vec<Value> =
        pages().iter().flat_map(|page| page.as_array().unwrap().clone()).collect();
    let text = listed(Format::Json, &pages());
    assert!(text.starts_with("[\n  {\n    \"id\": \"dev_1\",\n"), "{text}");
    assert!(!text.contains(['\u{1b}', '\u{202e}']), "{text}");
    assert_eq!(serde_json::from_str::<Vec<Value>>(&text).unwrap(), all);
    let lines = listed(Format::Ndjson, &pages());
    assert!(!lines.contains(['\u{1b}', '\u{202e}']), "{lines}");
    let read: Vec<Value> = lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!(read, all);
}

#[test]
fn an_empty_list_is_still_well_formed() {
    assert_eq!(listed(Format::Table, &[]), "ID  NAME  SEEN\n");
    assert_eq!(listed(Format::Json, &[]), "[]\n");
    assert_eq!(listed(Format::Ndjson, &[]), "");
}

#[test]
fn one_thing_is_a_line_a_member() {
    let device = json!({"id": "dev_1", "model": null, "router": false, "ips": ["10.0.0.1", "10.0.0.2"],
        "services": [{"transport": "tcp", "port": 104}, {"transport": "udp", "port": null}]});
    let mut out = Vec::new();
    thing(&device, Format::Table, &mut out).unwrap();
    let expected = "\
ID        dev_1
Router    no
Ips       10.0.0.1, 10.0.0.2
Services  transport=tcp port=104
          transport=udp
";
    assert_eq!(String::from_utf8(out).unwrap(), expected);
}

#[test]
fn a_spreadsheet_gets_no_formula() {
    let pages = [json!([{"id": "=cmd|' /C calc'!A0", "names": ["a,b", "\"c\""], "seen": -1}])];
    let expected = "ID,NAME,SEEN\r\n'=cmd|' /C calc'!A0,\"a,b, \"\"c\"\"\",'-1\r\n";
    assert_eq!(listed(Format::Csv, &pages), expected);
    let pages = [json!([{"id": "x;=1+1;-2;y;", "names": [], "seen": 1}])];
    assert_eq!(listed(Format::Csv, &pages), "ID,NAME,SEEN\r\nx;'=1+1;'-2;y;,,1\r\n");
}

#[test]
fn a_stream_shows_each_item_at_once() {
    let mut out = Vec::new();
    let mut stream = Stream::new(Format::Table, COLUMNS, &mut out);
    for page in pages() {
        stream.items(page.as_array().unwrap()).unwrap();
    }
    let expected = "\
ID     NAME       SEEN
dev_1  ct-01, CT  12
dev_22  -                    -
dev_3   \\u{1b}[2J\\u{202e}\\n  now
";
    assert_eq!(String::from_utf8(out).unwrap(), expected);
    let mut out = Vec::new();
    let [page, _] = pages();
    let mut stream = Stream::new(Format::Json, COLUMNS, &mut out);
    stream.items(page.as_array().unwrap()).unwrap();
    assert_eq!(serde_json::from_slice::<Value>(&out).unwrap(), page[0], "a line an item");
}

#[test]
fn fitting_drops_empty_columns_then_shortens_text_then_drops_the_last_columns() {
    let mut table = Table::new(&["MAC", "OS", "VENDOR", "SITE"]);
    table.row(["00:09:fb:00:00:01", "", "日本光電 Medical Systems", "north"]);
    let fitted = |width| {
        let (mut table, mut out) = (table.clone(), Vec::new());
        let omitted = table.fit(width).join(",");
        table.write(&mut out).unwrap();
        let text = String::from_utf8(out).unwrap();
        assert!(text.lines().all(|line| line.width() <= width), "{width}: {text}");
        format!("{}|{omitted}", text.lines().last().unwrap())
    };
    assert_eq!(fitted(54), "00:09:fb:00:00:01  -   日本光電 Medical Systems  north|");
    assert_eq!(fitted(50), "00:09:fb:00:00:01  日本光電 Medical Systems  north|");
    assert_eq!(fitted(43), "00:09:fb:00:00:01  日本光電 Medical…  north|");
    assert_eq!(fitted(20), "00:09:fb:00:00:01|VENDOR,SITE");
    assert_eq!(fitted(3), "00…|VENDOR,SITE");
}

#[test]
fn a_long_list_is_written_while_it_arrives() {
    struct Counter<'a>(&'a std::cell::Cell<usize>);
    impl Write for Counter<'_> {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.update(|count| count + bytes.iter().filter(|byte| **byte == b'#').count());
            Ok(bytes.len())
        }
        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }
    for format in [Format::Table, Format::Csv, Format::Json, Format::Ndjson] {
        let written = std::cell::Cell::new(0);
        let mut out = Counter(&written);
        let mut lister = Lister::new(format, COLUMNS, &mut out);
        for page in 1..=25 {
            lister.page(vec![json!({"id": "a#"}); 1_000]).unwrap();
            assert!(page * 1_000 - written.get() <= ALIGNED_ROWS, "{format:?}");
        }
        lister.finish().unwrap();
        assert_eq!(written.get(), 25_000, "{format:?}");
    }
}
