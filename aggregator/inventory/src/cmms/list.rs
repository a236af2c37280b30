//! Reads the rows of an equipment list. A bad cell is ignored with a remark, and its row is kept.

use std::collections::{BTreeMap, HashMap, HashSet};

use wardmesh_common::id::SiteId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{ListMapping, ServiceStatement};
use wardmesh_domain::state::inventory::annotations::{CustomField, Values};
use wardmesh_domain::state::inventory::assets::{ASSETS_MAX, Listed};
use wardmesh_domain::state::inventory::cmms::Locator;
use wardmesh_domain::state::inventory::evidence::{Field, Lifecycle, VALUE_LENGTH_MAX};
use wardmesh_files::{Choices, Faults, Layout, Notation, Sheet, boolean, plain};

use super::columns::{self, Column};
use super::mapping::{self, NO_CLASS, Tally, Usage, description_key, unnumbered};
use super::status::Status;
use super::system::{Edition, System};
use super::{device_types, keys, values};
use crate::annotations;
use crate::classify::Knowledge;
use crate::version::is_date;

/// Remarks on the cells of one file, which bounds the size of the response.
const REMARKS_MAX: usize = 200_000;

/// The columns that suggest a class, the most reliable first.
const SUGGESTIVE: [Column; 4] = [
    Column::ProductCode,
    Column::Label(Field::Class),
    Column::Description,
    Column::Label(Field::Name),
];

/// Texts whose class is remembered while a file is read.
const REMEMBERED_MAX: usize = 20_000;

/// One row and its outcome.
#[derive(Debug, Default)]
pub struct Line {
    pub line: usize,
    /// Its key is empty if the row is not to be stored.
    pub(crate) locator: Locator,
    pub listed: Listed,
    /// Another row has the same tag, which therefore identifies neither.
    pub shares_name: bool,
    pub matched_by: Option<&'static str>,
    /// Reasons for refusing the row.
    pub errors: Vec<String>,
    pub remarks: Vec<String>,
    /// Its tags and custom fields, if the file has such a column.
    pub values: Option<Box<Values>>,
    /// In lower case; empty if the row has none.
    pub(super) host_name: String,
    /// The day on which the list's source last heard from the device.
    pub(super) day: Option<Timestamp>,
    /// `None` if the row has no status.
    pub(super) service: Option<Box<ServiceStatement>>,
    /// The row takes its equipment out of service or returns it.
    pub(super) has_new_status: bool,
    /// The time of an earlier import that gave the row its present firmware.
    pub(super) firmware_since: Option<Timestamp>,
    /// The key of its stored tags and custom fields, if its identifiers have changed.
    pub(super) former_values_key: Option<String>,
}

wardmesh_common::closed_set! {
    pub enum RowStatus { Matched = "matched", Unmatched = "unmatched", Refused = "refused" }
}

impl Line {
    /// Its tag, serial number, MAC address or host name.
    pub(super) fn name(&self) -> String {
        Some(self.listed.name())
            .filter(|name| !name.is_empty())
            .unwrap_or_else(|| self.host_name.clone())
    }

    pub fn is_accepted(&self) -> bool {
        self.errors.is_empty() && !self.locator.key.is_empty()
    }

    pub fn status(&self) -> RowStatus {
        match (self.errors.is_empty(), self.listed.device) {
            (false, _) => RowStatus::Refused,
            (true, Some(_)) => RowStatus::Matched,
            (true, None) => RowStatus::Unmatched,
        }
    }
}

/// The data that cells are interpreted with.
pub struct Reader<'a> {
    pub knowledge: &'a Knowledge,
    /// Site IDs with their display names.
    pub sites: &'a [(SiteId, String)],
    /// The site of rows that name none.
    pub site: Option<&'a SiteId>,
    pub custom: &'a [CustomField],
    pub mapping: &'a ListMapping,
    /// Whether the stored list has statuses that keep equipment out of service.
    pub has_statuses: bool,
}

/// The content of a file.
pub struct Reading {
    pub lines: Vec<Line>,
    pub layout: Layout,
    /// The statuses that are not among the usual ones.
    pub statuses: Vec<Usage>,
    /// The descriptions that suggest no class.
    pub descriptions: Vec<Usage>,
}

/// The facts gathered from the rows so far.
#[derive(Default)]
struct Seen {
    statuses: Tally,
    descriptions: Tally,
    /// The class that each description suggests.
    classes: HashMap<String, Option<&'static str>>,
}

impl Reader<'_> {
    pub fn read(&self, bytes: &[u8], choices: &Choices) -> Result<Reading, Faults> {
        let custom = self.custom.iter().map(|field| field.name.as_str());
        let names = Vec::from_iter(std::iter::once("tags").chain(custom));
        let (sheet, columns) = columns::open(bytes, choices, &self.mapping.columns, &names)?;
        let status = Column::Label(Field::Lifecycle);
        let is_skipped = self.mapping.columns.iter().any(|(field, _)| field == status.name())
            || columns::is_chosen(&columns::with_aliases(choices), status.name());
        if self.has_statuses
            && !is_skipped
            && columns.iter().all(|(column, _)| ![status, Column::Enabled].contains(column))
        {
            return Err(sheet.lacks("with the statuses", status.name()));
        }
        let sheet = sheet.at_most(ASSETS_MAX)?;
        let sites = self.sites_by_name();
        let has_class = sheet.has(&["class"]);
        let fillers = shared_words(&sheet, &columns);
        let notations: Vec<_> = columns
            .iter()
            .map(|(column, at)| match column {
                Column::Date | Column::Custom(1..) => sheet.notation(*at),
                _ => Notation::default(),
            })
            .collect();
        let edition =
            if columns::has_mostly_clients(&sheet) { Edition::Client } else { Edition::Unstated };
        let mut lines = Vec::new();
        let mut remarks = 0;
        let mut seen = Seen::default();
        for row in sheet.rows() {
            let mut line = Line { line: row.line, ..Line::default() };
            line.locator.site = self.site.cloned();
            let mut system = System::default();
            system.edition = edition;
            let mut has_filler = false;
            let mut unknown_class = Vec::new();
            for ((column, at), notation) in columns.iter().zip(&notations) {
                if let Column::Custom(number) = *column {
                    self.take_custom(
                        &mut line,
                        (number, *notation),
                        row.cell(Some(*at)).unwrap_or_default(),
                    );
                    continue;
                }
                let Some(cell) = row.cell(Some(*at)).filter(|cell| !cell.is_empty()) else {
                    continue;
                };
                let taken = match *column {
                    _ if cell.len() > VALUE_LENGTH_MAX => Err("exceeds the limit of 256 bytes"),
                    _ if values::is_placeholder(cell) => Err("a placeholder"),
                    Column::Label(Field::AssetTag | Field::Serial)
                        if !fillers.is_empty() && fillers.contains(&plain(cell)) =>
                    {
                        has_filler = true;
                        Err("a placeholder, since several rows have it")
                    }
                    Column::Label(Field::Lifecycle) => {
                        self.take_status(&mut line, cell, &mut seen.statuses);
                        Ok(())
                    }
                    Column::Mac => {
                        take_macs(&mut line, cell);
                        continue;
                    }
                    Column::Description | Column::ProductCode | Column::Custom(_) => Ok(()),
                    Column::Ip => take_ip(&mut line, cell),
                    Column::HostName => values::host_name(cell).map(|name| line.host_name = name),
                    Column::SystemVersion => {
                        system.take_version(cell);
                        Ok(())
                    }
                    Column::Label(Field::Platform) | Column::SystemDistribution => {
                        system.take_family(cell);
                        Ok(())
                    }
                    Column::SystemEdition => {
                        system.edition = Edition::read(cell);
                        Ok(())
                    }
                    Column::Enabled => take_enabled(&mut line, cell),
                    Column::Date => notation.day(cell).map(|day| line.day = Some(day)),
                    Column::Site => {
                        take_site(&mut line, sites.get(&plain(cell)).copied().flatten())
                    }
                    Column::Label(field) => self.take_label(&mut line, field, cell, has_class),
                };
                if let Err(why) = taken {
                    let remark = format!("{} '{cell:.40}' ignored: {why}", column.name());
                    if *column == Column::Label(Field::Class) {
                        unknown_class.push(remark.clone());
                    }
                    line.remarks.push(remark);
                }
            }
            take_system(&mut line, &system);
            let cell = |wanted| {
                row.cell(columns.iter().find(|(column, _)| *column == wanted).map(|(_, at)| *at))
            };
            let cells = SUGGESTIVE.map(|column| {
                cell(column).filter(|cell| cell.len() <= VALUE_LENGTH_MAX).unwrap_or_default()
            });
            self.guess_class(&mut line, cells, &unknown_class, &mut seen);
            // A malformed address refuses only a row that has no other way to find its device.
            if line.listed.mac.is_some() || !line.listed.serial.is_empty() {
                line.remarks.append(&mut line.errors);
            }
            line.listed.said.shrink_to_fit();
            line.errors.extend(sheet.check_width(&row).err());
            self.check_identity(&mut line, has_filler);
            remarks += line.remarks.len();
            if remarks > REMARKS_MAX {
                line.remarks = Vec::new();
            }
            lines.push(line);
        }
        keys::assign(&mut lines);
        let mut layout = sheet.layout();
        layout.remarks.extend((remarks > REMARKS_MAX).then(|| {
            format!("{remarks} cells have remarks; only the first {REMARKS_MAX} are named")
        }));
        layout.remarks.extend(seen.statuses.unknown_statuses());
        let statuses = seen.statuses.most_frequent();
        Ok(Reading { lines, layout, statuses, descriptions: seen.descriptions.most_frequent() })
    }

    /// A row that has only a host name is listed under it, which apply versions before 3 cannot store.
    /// One whose identifiers are shared words, such as `on loan`, is listed under its product.
    fn check_identity(&self, line: &mut Line, has_filler: bool) {
        if !line.listed.name().is_empty() {
            return;
        }
        let name = if line.host_name.is_empty() && has_filler {
            let product = [Field::Vendor, Field::Model].map(|field| line.listed.value(field));
            clipped_value(Vec::from_iter(product.into_iter().flatten()).join(" "))
        } else {
            line.host_name.split('.').next().unwrap_or_default().to_uppercase()
        };
        if name.is_empty() {
            return line.errors.push(
                "a serial number, asset tag, MAC address or host name is required".to_owned(),
            );
        }
        if line.listed.value(Field::Name).is_none() {
            line.listed.said.push((Field::Name, name));
        }
        if line.values.take().is_some_and(|values| *values != Values::default()) {
            line.remarks.push("tags and custom fields ignored: they need a serial number, asset tag or MAC address".to_owned());
        }
    }

    /// A status that nobody has explained leaves the equipment in service.
    fn take_status(&self, line: &mut Line, cell: &str, unusual: &mut Tally) {
        let given =
            self.mapping.statuses.get(&mapping::key(cell)).and_then(|name| Status::named(name));
        let usual = Status::of(cell);
        if given.is_some() || usual.is_none() {
            unusual.count(cell, given.map(Status::as_str));
        }
        let lifecycle = match given.or(usual) {
            Some(Status::Retired) => Lifecycle::Retired,
            Some(Status::Planned) => Lifecycle::Proposed,
            status => {
                let is_away = status == Some(Status::OutOfService);
                line.service.get_or_insert_default().reason = is_away.then(|| cell.to_owned());
                return;
            }
        };
        if line.listed.value(Field::Lifecycle).is_none() {
            line.listed.said.push((Field::Lifecycle, lifecycle.as_str().to_owned()));
        }
    }

    /// Adds the class that a person or the row's cells suggest, or removes that of a laboratory's namesake.
    /// An added class replaces the `outdated` remarks.
    fn guess_class(&self, line: &mut Line, cells: [&str; 4], outdated: &[String], seen: &mut Seen) {
        let known = &mut seen.classes;
        let places = [Field::Owner, Field::Location, Field::CareArea]
            .map(|field| line.listed.value(field).unwrap_or_default());
        let context = || [&cells[..], &places].concat().join(" ");
        if let Some(class) = line.listed.value(Field::Class) {
            if device_types::is_namesake(class, &context()) {
                line.remarks.push(format!(
                    "class '{:.40}' ignored: probably laboratory equipment of the same name",
                    cells[1]
                ));
                line.listed.said.retain(|(field, _)| *field != Field::Class);
            }
            return;
        }
        if known.len() > REMEMBERED_MAX {
            known.clear();
        }
        let [_, device_type, description, name] = cells;
        let mut texts = [description, name, device_type].into_iter().map(unnumbered);
        let text = texts.find(|text| !values::is_placeholder(text));
        let given = text.filter(|_| !self.mapping.classes.is_empty());
        let given = given.and_then(|text| self.mapping.classes.get(&description_key(text)));
        let guess =
            SUGGESTIVE.into_iter().zip(cells).filter(|(_, cell)| !cell.is_empty()).find_map(
                |(column, cell)| {
                    let class = match column {
                        Column::ProductCode => device_types::of_code(cell),
                        // Most names differ only in a number.
                        _ => *known
                            .entry(unnumbered(cell).to_owned())
                            .or_insert_with(|| device_types::of_description(cell)),
                    };
                    let is_incubator = || {
                        cell.starts_with(['I', 'i'])
                            && device_types::is_infant_incubator(cell, &context())
                    };
                    Some((column, cell, class.or_else(|| is_incubator().then_some("incubator"))?))
                },
            );
        if let Some(text) = text.filter(|_| given.is_some() || guess.is_none()) {
            seen.descriptions.count(text, given.map(String::as_str));
        }
        let guess = guess.map(|(column, cell, class)| (Some((column, cell)), class));
        let chosen = given.map(|class| (None, class.as_str())).or(guess);
        let Some((basis, class)) = chosen.filter(|(_, class)| {
            *class != NO_CLASS && !device_types::is_namesake(class, &context())
        }) else {
            return;
        };
        // The catalogue knows a model better than a description does.
        let vendor = self.knowledge.vendor(line.listed.value(Field::Vendor).unwrap_or_default());
        let model = line.listed.value(Field::Model).unwrap_or_default();
        let mut catalogues = self.knowledge.catalogues();
        let product = catalogues.find_map(|catalogue| {
            catalogue.product(model, |own| self.knowledge.vendor(own) == vendor)
        });
        let (class, source) = match product.filter(|(product, _)| {
            self.knowledge.vendor(&product.vendor) == vendor && product.class != class
        }) {
            Some((product, _)) => (product.class.as_str(), Some(format!("model '{model:.40}'"))),
            None => (class, basis.map(|(column, cell)| format!("{} '{cell:.40}'", column.name()))),
        };
        line.remarks.retain(|remark| !outdated.contains(remark));
        line.remarks.extend(source.map(|source| format!("class {class} guessed from {source}")));
        line.listed.said.push((Field::Class, class.to_owned()));
    }

    fn take_custom(&self, line: &mut Line, (number, notation): (usize, Notation), cell: &str) {
        let own = line.values.get_or_insert_default();
        let taken = match number.checked_sub(1).and_then(|at| self.custom.get(at)) {
            None => annotations::tags(cell.split([',', ';', '|'])).map(|tags| own.tags = tags),
            Some(_) if values::is_placeholder(cell) => Ok(()),
            Some(field) => {
                annotations::cell(field, cell, notation, &mut line.remarks).map(|value| {
                    own.fields.extend((!value.is_empty()).then(|| (field.name.clone(), value)))
                })
            }
        };
        line.remarks.extend(taken.err().map(|why| format!("cell ignored: {why}")));
    }

    /// A name that several sites share maps to `None`.
    fn sites_by_name(&self) -> BTreeMap<String, Option<&SiteId>> {
        let mut sites = BTreeMap::new();
        for (id, title) in self.sites {
            for name in [plain(id.as_str()), plain(title)] {
                sites.entry(name).or_insert(Some(id)).take_if(|known| *known != id);
            }
        }
        sites
    }

    fn take_label(
        &self,
        line: &mut Line,
        field: Field,
        cell: &str,
        has_class: bool,
    ) -> Result<(), &'static str> {
        if let Some((_, earlier)) = line.listed.said.iter_mut().find(|(known, _)| *known == field) {
            // A model name such as `Infusion pump` gives way to the model number.
            if field == Field::Model && values::class(earlier, self.knowledge).is_some() {
                cell.clone_into(earlier);
            } else if field == Field::Software && earlier != cell {
                return Err("another column gives the version; choose with --column");
            }
            return Ok(());
        }
        let value = match field {
            Field::AssetTag => {
                return values::identifier(cell).map(|tag| line.listed.asset_tag = tag);
            }
            Field::Serial => {
                return values::identifier(cell).map(|serial| line.listed.serial = serial);
            }
            Field::Criticality => values::criticality(cell)?,
            Field::LifeSupport => {
                if boolean(cell).ok_or("expected yes or no")? { "yes" } else { "no" }.to_owned()
            }
            Field::Class => {
                let custom =
                    || (has_class && values::is_custom_class(cell)).then(|| cell.to_owned());
                values::class(cell, self.knowledge)
                    .or_else(custom)
                    .ok_or("not a device class such as infusion-pump")?
            }
            _ => cell.to_owned(),
        };
        if field == Field::Criticality && !value.eq_ignore_ascii_case(cell) {
            line.remarks.push(format!("criticality '{cell:.40}' read as {value}"));
        }
        if field == Field::Software && is_date(cell) {
            line.remarks.push(format!(
                "firmware '{cell:.40}' looks like a date; format the column as text"
            ));
        }
        line.listed.said.push((field, value));
        Ok(())
    }
}

/// The tags and serial numbers without a digit that several rows share, in plain form. In any language, these are placeholders.
fn shared_words(sheet: &Sheet, columns: &[(Column, usize)]) -> HashSet<String> {
    let identifying = columns
        .iter()
        .filter(|(column, _)| matches!(column, Column::Label(Field::AssetTag | Field::Serial)));
    let mut first_lines = HashMap::new();
    let mut shared = HashSet::new();
    for row in sheet.rows() {
        let cells = identifying.clone().filter_map(|(_, at)| row.cell(Some(*at)));
        for cell in cells.filter(|cell| !cell.contains(char::is_numeric)) {
            let is_known = values::is_placeholder(cell) || values::identifier(cell).is_err();
            if !is_known && *first_lines.entry(plain(cell)).or_insert(row.line) != row.line {
                shared.insert(plain(cell));
            }
        }
    }
    shared
}

fn clipped_value(mut text: String) -> String {
    text.truncate(text.floor_char_boundary(VALUE_LENGTH_MAX));
    text
}

fn take_system(line: &mut Line, system: &System<'_>) {
    let Some(name) = system.name() else { return };
    if name.len() > VALUE_LENGTH_MAX {
        line.remarks.push(format!("os '{name:.40}' cut to {VALUE_LENGTH_MAX} bytes"));
    }
    line.listed.said.push((Field::Platform, clipped_value(name)));
}

fn take_enabled(line: &mut Line, cell: &str) -> Result<(), &'static str> {
    if !boolean(cell).ok_or("expected true or false")? {
        line.listed.said.push((Field::Lifecycle, Lifecycle::Retired.as_str().to_owned()));
    }
    Ok(())
}

fn take_macs(line: &mut Line, cell: &str) {
    for found in values::macs(cell) {
        match found {
            Err(text) if values::is_note(text) => {
                line.remarks.push(format!("mac '{text:.40}' ignored: not a MAC address"))
            }
            Err(text) => line.errors.push(format!("'{text:.40}' is not a MAC address")),
            Ok(mac) if mac.0 == [0; 6] || mac.0 == [0xff; 6] => {
                line.remarks.push(format!("mac '{mac}' ignored: a placeholder"))
            }
            Ok(mac) if line.listed.mac.is_none_or(|first| first == mac) => {
                line.listed.mac = Some(mac)
            }
            Ok(mac) => line.locator.other_macs.push(mac),
        }
    }
}

fn take_ip(line: &mut Line, cell: &str) -> Result<(), &'static str> {
    let address = cell.split(['/', ',']).next().unwrap_or(cell);
    line.locator.ip = Some(address.parse().map_err(|_| "not an IP address")?);
    Ok(())
}

fn take_site(line: &mut Line, site: Option<&SiteId>) -> Result<(), &'static str> {
    let site = site.ok_or("not a site of 'wardmesh sites list'")?;
    if let Some(default) = line.locator.site.replace(site.clone()).filter(|default| default != site)
    {
        line.remarks.push(format!("the row is at site {site}, but kept in the list of {default}"));
    }
    Ok(())
}
