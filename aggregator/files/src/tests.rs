//! Dialects, workbooks and limits.

use std::io::{Cursor, Write};

use zip::write::{SimpleFileOptions, ZipWriter};

use crate::*;

const FIELDS: [Headings<'_>; 2] = [&["serial", "serialnumber"], &["name"]];

fn read(bytes: &[u8], choices: &Choices) -> Result<Vec<String>, String> {
    let mut sheet =
        Sheet::open(bytes, &FIELDS, &FIELDS[..1], choices).map_err(|faults| faults.to_string())?;
    let columns = FIELDS.map(|names| sheet.column(names));
    let cells = |row: &Row| columns.map(|column| row.cell(column).unwrap_or("-")).join("|");
    Ok(sheet.rows().map(|row| format!("{}: {}", row.line, cells(&row))).collect())
}

#[track_caller]
fn assert_refused(bytes: impl AsRef<[u8]>, words: &str) {
    let fault = read(bytes.as_ref(), &Choices::default()).unwrap_err();
    assert!(fault.contains(words), "{fault}");
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

/// Worksheets named `s0`, `s1` and so on, each given as `A1=text` pairs.
fn workbook(sheets: &[&str], extra: (&str, &[u8])) -> Vec<u8> {
    const TYPES: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    let mut add = |name: &str, bytes: &[u8]| {
        zip.start_file(name, SimpleFileOptions::default().compression_level(Some(1))).unwrap();
        zip.write_all(bytes).unwrap();
    };
    let (mut names, mut links) = (Vec::new(), Vec::new());
    for (at, sheet) in sheets.iter().enumerate() {
        let cells = sheet.split(' ').filter_map(|pair| pair.split_once('='));
        let cells: Vec<_> = cells
            .map(|(place, text)| {
                let kind = if text.parse::<f64>().is_ok() { "n" } else { "str" };
                format!("<c r='{place}' t='{kind}'><v>{text}</v></c>")
            })
            .collect();
        let xml =
            format!("<worksheet><sheetData><row>{}</row></sheetData></worksheet>", cells.concat());
        add(&format!("xl/worksheets/{at}.xml"), xml.as_bytes());
        names.push(format!("<sheet name='s{at}' r:id='r{at}'/>"));
        links.push(format!(
            "<Relationship Id='r{at}' Type='{TYPES}/worksheet' Target='worksheets/{at}.xml'/>"
        ));
    }
    let root =
        format!("<Relationship Id='r' Type='{TYPES}/officeDocument' Target='xl/workbook.xml'/>");
    for (name, links) in [("_rels/.rels", root), ("xl/_rels/workbook.xml.rels", links.concat())] {
        add(name, format!("<Relationships>{links}</Relationships>").as_bytes());
    }
    add(
        "xl/workbook.xml",
        format!("<workbook xmlns:r='{TYPES}'><sheets>{}</sheets></workbook>", names.concat())
            .as_bytes(),
    );
    add(extra.0, extra.1);
    zip.finish().unwrap().into_inner()
}

/// UTF-8 without and with a byte order mark, UTF-16 in both orders, and Windows-1252.
fn encodings(text: &str) -> [Vec<u8>; 5] {
    let marked = format!("\u{feff}{text}");
    let wide = |order: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(order).collect();
    let (little, big) = (wide(u16::to_le_bytes), wide(u16::to_be_bytes));
    [text.into(), marked.into(), little, big, encoding_rs::WINDOWS_1252.encode(text).0.into()]
}

/// The last cell of the column `name`, and the number of rows: of the whole file, and of its stream.
fn last_names(bytes: &[u8]) -> [(String, usize); 2] {
    let streamed = with_content(bytes, |content| {
        let Content::Text(mut stream) = content else { panic!("not text") };
        Sheet::open_stream(&mut stream, &FIELDS).unwrap()
    });
    [Sheet::read(bytes, &FIELDS).unwrap(), streamed.unwrap()].map(|mut sheet| {
        let column = sheet.column(FIELDS[1]);
        (sheet.rows().last().unwrap().cell(column).unwrap().to_owned(), sheet.rows().count())
    })
}

const ACCENTED: &str = "Dräger|Weißenfels|Hôpital Général|Cœur|Muñoz|1ª planta|Tromsø|Århus|Þór|Jyväskylä|\
    µ|5 µg|®|Alaris®|Infinity™|°|37°C|£5|“Pump”|St Mary’s|„Süd“|Ward\u{a0}5";

#[test]
fn one_accented_cell_far_down_is_read_alike_in_every_encoding() {
    // Longer than a block of the stream.
    let rows = format!("A1,{}\r\n", "x".repeat(3_000)).repeat(100);
    for cell in ACCENTED.split('|') {
        let expected = (cell.replace('\u{a0}', " "), 101);
        for bytes in encodings(&format!("serial,name\r\n{rows}A2,{cell}\r\n")) {
            assert_eq!(last_names(&bytes), [expected.clone(), expected.clone()]);
        }
    }
}

#[test]
fn a_repeated_accented_cell_is_read_alike_in_every_encoding() {
    for cell in ACCENTED.split('|') {
        let list = format!("serial,name\n{}", format!("A1,{cell}\n").repeat(500));
        for bytes in encodings(&list) {
            assert!(text(&bytes).unwrap() == list, "{cell}");
        }
    }
}

#[test]
fn only_a_guessed_encoding_gets_a_remark() {
    let remarks = encodings("serial,name\n1,a\n2,Süd\n")
        .map(|bytes| Sheet::read(&bytes, &FIELDS).unwrap().layout().remarks.concat());
    assert_eq!(
        remarks,
        ["", "", "", "", "line 3: not UTF-8, so the file was read as Windows-1252"]
    );
}

#[test]
fn text_in_no_single_encoding_is_refused() {
    let [plain, marked, little, big, western] = encodings("serial,name\n1,Süd\n");
    for unmarked in [&little[2..], &big[2..]] {
        assert_refused(unmarked, "line 1, or UTF-16 without a byte order mark");
    }
    assert_refused([&marked[..3], &marked].concat(), "the byte order mark is repeated");
    assert_refused([&plain[..], &[0; 8]].concat(), "binary data at line 3");
    assert_refused(&little[..little.len() - 1], "invalid UTF-16LE at line 2");
    assert_refused([plain, western].concat(), "invalid UTF-8 at line 4");
}

#[test]
fn symbols_in_windows_1252_are_not_taken_for_another_script() {
    for cell in ["5\u{a0}€", "©®", "½°", "€€", "5 µg", "£5"] {
        for bytes in encodings(&format!("serial,name\nA1,x{cell}x\n")) {
            assert_eq!(text(&bytes).unwrap(), format!("serial,name\nA1,x{cell}x\n"));
        }
    }
}

#[test]
fn every_dialect_gives_the_same_row() {
    for text in [
        "serial,name\n\n007,Süd",
        "Serial:;all\r\nName;Serial No. (label)\r\nSüd;'007\r\n;\r\nTotal;1",
        "Serial #|Name\r---|---\r=\"007\"| \"Süd\"\rSerial #|Name\rPage 1 of 1",
    ] {
        for bytes in encodings(text).into_iter().flat_map(|bytes| [gzip(&bytes), bytes]) {
            assert_eq!(read(&bytes, &Choices::default()).unwrap(), ["3: 007|Süd"], "{text}");
        }
    }
}

#[test]
fn chosen_columns_override_headings() {
    let choose = |field: &str, heading: &str| {
        read(
            b"serial,name,Code\n1,2,3",
            &Choices { columns: vec![(field.into(), heading.into())], worksheet: None },
        )
    };
    assert_eq!(choose("serial", "code").unwrap(), ["2: 3|2"]);
    assert_eq!(choose("name", "").unwrap(), ["2: 1|-"]);
    assert!(choose("name", "Title").unwrap_err().contains("column 'Title'"));
    assert!(choose("colour", "Code").unwrap_err().contains("one of serial, name"));
}

#[test]
fn stray_quotes_never_hide_rows() {
    assert_refused("serial,name\n1,\"a\n2,\"b\"\n3,c", "line 2: a quote");
    assert_refused("serial,name\n1,a\n2,\"b", "line 3: a quote");
    let paired = Sheet::read(b"serial,name\n1,\"a\n2,19\"", &FIELDS).unwrap().layout();
    assert!(paired.remarks[0].starts_with("line 2: a quoted cell"));
    let notes = read(b"serial,name\n1,\"a\n\"\"b\"\"\"\n2,c", &Choices::default());
    assert_eq!(notes.unwrap(), ["2: 1|a\n\"b\"", "4: 2|c"]);
}

#[test]
fn short_rows_beyond_those_named_are_counted() {
    let file = format!("serial,name\n{}", "1,a\n2,b\n3\n".repeat(1_003));
    let layout = Sheet::read(file.as_bytes(), &FIELDS).unwrap().layout();
    assert_eq!(layout.remarks[1_000..], ["3 more lines have fewer cells"]);
}

#[test]
fn a_sparse_worksheet_is_streamed() {
    let sparse = "B2=serial XFD2=name B3=1e17 B1048576=14021877 XFD1048576=a,\"b";
    let rows = read(&workbook(&["A1=Cover", sparse], ("x", b"")), &Choices::default());
    assert_eq!(rows.unwrap(), ["3: 1E+17|", "1048576: 14021877|a,\"b"]);
    let two = workbook(&["A1=serial A2=1", "A1=serial A2=2"], ("x", b""));
    assert_refused(&two, "--sheet");
    assert_eq!(
        read(&two, &Choices { worksheet: Some("S1".into()), ..Choices::default() }).unwrap(),
        ["2: 2|-"]
    );
}

#[test]
fn content_that_expands_is_refused() {
    assert_refused(gzip(&vec![b' '; 1 << 20]).repeat(4_096), "50 MiB");
    assert_refused(workbook(&[], ("x", &vec![0; 129 << 20])), "128 MiB");
    let styles = format!("<name val='{}'/>{}", "x".repeat(100_000), "<xf/>".repeat(10_000));
    assert_refused(workbook(&[], ("xl/styles.xml", styles.as_bytes())), "styles");
    assert_refused(format!("serial\n{}", ",".repeat(3 << 20)), "2 MiB");
    for (text, words) in [
        ("[".repeat(128), "nesting"),
        ("{}".repeat(600_001), "objects"),
        (",".repeat(2_000_001), "values"),
    ] {
        assert!(json_text(text.as_bytes()).unwrap_err().to_string().contains(words));
    }
    assert_eq!(
        json::<String>(format!("\u{feff}\"\\\"{}\"", "[".repeat(200)).as_bytes()).unwrap().len(),
        201
    );
}

#[test]
fn number_formats_add_zeros_but_never_round() {
    assert_eq!(workbook::padded(2.1, "0.00").unwrap(), "2.10");
    assert_eq!(workbook::padded(14_021_877.0, "0000000000").unwrap(), "0014021877");
    assert_eq!(workbook::padded(0.000_43, "0.00"), None);
}

#[test]
fn a_zip_archive_of_one_table_is_unpacked_within_the_limit() {
    let zipped = |names: &[&str], content: &[u8]| {
        let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
        for name in names {
            zip.start_file(*name, SimpleFileOptions::default().compression_level(Some(1))).unwrap();
            zip.write_all(content).unwrap();
        }
        zip.finish().unwrap().into_inner()
    };
    let file = zipped(&["devices.csv", "__MACOSX/._devices.csv"], b"serial\nA1\nA2\n");
    assert_eq!(Sheet::read(&file, &[&["serial"]]).unwrap().rows().count(), 2);
    assert_refused(zipped(&["a.csv", "b.csv"], b"serial\nA1\n"), "not a readable .xlsx");
    assert_refused(zipped(&["a.csv"], &vec![b' '; FILE_BYTES_MAX + 1]), "50 MiB");
}
