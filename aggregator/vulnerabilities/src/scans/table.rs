//! The CSV exports of Nessus, Tenable, Qualys and Greenbone. They differ only in their headings.

use wardmesh_common::time::Timestamp;
use wardmesh_files::{Choices, Content, Faults, Row, Sheet, plain};
use wardmesh_inventory::scanner_exports::Scanner;

use super::Report;
use super::report::Entry;

/// Each field's name, then its headings, the best first.
const FIELDS: [&str; 17] = [
    "check pluginid plugin definitionid qid nvtoid",
    "host_address ipaddress ip assetdisplayipv4address assetipv4",
    "host",
    "host_name dnsname dns fqdn hostname assetdisplayfqdn assethostname netbiosname netbios assetname",
    "mac macaddress assetdisplaymacaddress",
    "time lastobserved lastfound lastseen lastdetected lastscan timestamp hostend",
    "check_title pluginname definitionname nvtname vulntitle title name",
    "cve cves cveid definitioncve",
    "rating risk severity",
    "cvss_3 cvssv30basescore cvssv31basescore cvssv3basescore cvss3basescore definitioncvss3basescore cvssv3 cvss31base cvssv31base cvss3base",
    "vector_3 cvssv3vector cvss3vector definitioncvss3basevector",
    "cvss_2 cvssv20basescore cvssv2basescore cvssbasescore definitioncvss2basescore cvssbase cvss",
    "vector_2 cvssv2vector cvssvector definitioncvss2basevector",
    "remedy solution stepstoremediate definitionsolution",
    "state vulnerabilitystate vulnstatus status",
    "check_type plugintype definitiontype qod typedetected type",
    "method trackingmethod pluginfamily family definitionfamily",
];

/// In the output of Nessus's plugin 19506.
const LOGIN_FAILED: &str = "Credentialed checks : no";

/// Takes the time zone and the scan's time from the lines above Qualys's header.
fn read_preamble(sheet: &Sheet, report: &mut Report) -> Result<(), Faults> {
    let lines = sheet.title().map(|line| {
        let separators: &[char] = if line.contains('"') { &['"'] } else { &[',', ';', '\t'] };
        Vec::from_iter(line.split(separators).filter(|cell| !plain(cell).is_empty()))
    });
    let lines: Vec<_> = lines.filter(|cells| !cells.is_empty()).collect();
    report.notation.take_zone(lines.iter().flatten().copied());
    let launch = lines.array_windows().find(|[headings, _]| plain(headings[0]) == "launchdate");
    if let Some([_, values]) = launch {
        let refusal = |why| Faults::of_file(format!("the launch date '{:.40}': {why}", values[0]));
        report.launched_at = Some(report.notation.time(values[0]).map_err(refusal)?);
    }
    Ok(())
}

pub(super) fn read(content: Content<'_>, undated: Timestamp) -> Result<Report, Faults> {
    let headings = FIELDS.map(|names| Vec::from_iter(names.split(' ')));
    let fields = headings.each_ref().map(Vec::as_slice);
    let unknown =
        || Faults::of_file("this is no CSV or XML report of Nessus, Tenable, Qualys or Greenbone");
    let (mut sheet, mut stream) = match content {
        Content::Text(mut stream) => (Sheet::open_stream(&mut stream, &fields)?, Some(stream)),
        Content::Workbook(bytes) => (Sheet::open(bytes, &fields, &[], &Choices::default())?, None),
    };
    let scanner = Scanner::of_headings(|names| sheet.has(names)).ok_or_else(unknown)?;
    let columns = Columns {
        fields: fields.map(|names| sheet.column(names)),
        output: sheet.column(&["specificresult"]),
        plugin_output: sheet.column(&["pluginoutput"]),
    };
    let [_, address, host, _, _, time, ..] = columns.fields;
    if address.or(host).is_none() {
        return Err(Faults::of_file(
            "the report has no column with the host's address: export it with one",
        ));
    }
    let mut report = Report::new(scanner, undated);
    report.notation = time.map(|column| sheet.notation(column)).unwrap_or_default();
    // Qualys's scan reports are always in the American order.
    if sheet.has(&["lastdetected"]) || scanner == Scanner::Qualys && time.is_none() {
        report.notation.is_month_first.get_or_insert(true);
    }
    read_preamble(&sheet, &mut report)?;
    loop {
        for row in sheet.rows() {
            let place = || format!("line {}", row.line);
            match sheet.check_width(&row) {
                Ok(()) => report.take(&columns.entry(&row), place).map_err(Faults::of_file)?,
                Err(cause) => report.refuse(&format!("{}: {cause}", place())),
            }
        }
        if !stream.as_mut().map_or(Ok(false), |stream| sheet.advance(stream))? {
            break;
        }
        if let (None, Some(column)) = (report.notation.is_month_first, time) {
            report.notation.is_month_first = sheet.notation(column).is_month_first;
        }
    }
    report.remarks.extend(sheet.layout().remarks);
    Ok(report.finish())
}

/// The positions of a table's columns.
struct Columns {
    /// Those of [`FIELDS`].
    fields: [Option<usize>; FIELDS.len()],
    output: Option<usize>,
    plugin_output: Option<usize>,
}

impl Columns {
    fn entry<'a>(&self, row: &'a Row) -> Entry<'a> {
        let cell = |column| row.cell(column).unwrap_or_default();
        let [
            check,
            address,
            host,
            name,
            mac,
            time,
            title,
            cves,
            severity,
            score_3,
            vector_3,
            score_2,
            vector_2,
            remedy,
            state,
            kind,
            method,
        ] = self.fields.map(cell);
        Entry {
            host: if address.is_empty() { host } else { address },
            scores: [(score_3, vector_3), (score_2, vector_2)],
            output: cell(self.output),
            // A table may be filtered, so a login that it reports closes nothing.
            has_logged_in: cell(self.plugin_output).contains(LOGIN_FAILED).then_some(false),
            is_whole: false,
            name,
            mac,
            time,
            check,
            title,
            cves,
            severity,
            remedy,
            state,
            kind,
            method,
        }
    }
}
