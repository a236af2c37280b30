//! The columns of an equipment list and their usual headings.

use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_files::{Choices, Faults, Sheet, plain};

use crate::scanner_exports::{Format, Scanner};
use crate::words::is_among;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Column {
    Mac,
    Ip,
    Site,
    HostName,
    /// The version or build of the operating system, apart from its name.
    SystemVersion,
    SystemDistribution,
    SystemEdition,
    /// Whether a computer's account in the directory is enabled.
    Enabled,
    /// The time at which the list's source last heard from the device.
    Date,
    /// These two only suggest a class.
    Description,
    ProductCode,
    Label(Field),
    /// The tags, and then each custom field by its position.
    Custom(usize),
}

/// Whether a name is that of a built-in column, and so cannot be a custom field's.
pub fn is_built_in(name: &str) -> bool {
    let name = plain(name);
    name == "tags"
        || COLUMNS.iter().any(|(_, names)| names.split(' ').any(|known| plain(known) == name))
}

impl Column {
    pub(super) fn name(self) -> &'static str {
        let known = COLUMNS.iter().find(|(column, _)| *column == self);
        known.and_then(|(_, names)| names.split(' ').next()).unwrap_or_default()
    }
}

/// Each field's name, then its other headings. The first three fields identify equipment.
const COLUMNS: &[(Column, &str)] = &[
    (
        Column::Label(Field::AssetTag),
        "asset_tag assetnumber controlnumber asset assettagnumber tagnumber \
        equipmentcontrolnumber ecn cenumber ceid cetag biomednumber biomedid biomedtag equipmentnumber \
        equipmenttag inventorynumber inventarnummer assetnum controlno assetid equipmentid controlid tag barcode",
    ),
    (
        Column::Label(Field::Serial),
        "serial serialnumber serialno serialnum sn sernumber mfrserialnumber \
        mfgserialnumber manufacturerserialnumber deviceserialnumber deviceserial seriennummer servicetag",
    ),
    (
        Column::Mac,
        "mac devicemacs macaddress macaddresses macs macaddr macid mac1 mac2 macaddress1 macaddress2 wiredmac \
        wiredmacaddress ethernetmac ethernetmacaddress lanmac lanmacaddress wirelessmac wirelessmacaddress \
        wifimac wifimacaddress wlanmac wlanmacaddress hardwareaddress ethernetaddress macadresse",
    ),
    (
        Column::Ip,
        "ip ipaddress ipaddr ipv4 ipv4address primaryip primaryipv4 ipadresse lastipaddress deviceips",
    ),
    (
        Column::HostName,
        "hostname dnshostname computerdnsname fqdn dnsname computername netbiosname",
    ),
    (Column::Site, "site siteid sitename facility hospital campus"),
    (
        Column::Label(Field::Name),
        "name devicename assetname equipmentname itemname description \
        assetdescription equipmentdescription devicedescription bezeichnung",
    ),
    (
        Column::Description,
        "nomenclature gmdnterm umdnsterm umdnsname genericname description assetdescription equipmentdescription devicedescription",
    ),
    (Column::ProductCode, "product_code fdaproductcode fdacode procode"),
    // Beside a manufacturer, a vendor is the seller.
    (
        Column::Label(Field::Vendor),
        "manufacturer manufacturername mfr mfg mfrname mfgname manuf make maker \
        oem brand hersteller vendor vendorname",
    ),
    (
        Column::Label(Field::Model),
        "model modelname devicemodel assetmodel equipmentmodel modelnumber \
        modelno modelnum modelid productname modell",
    ),
    (
        Column::Label(Field::Class),
        "class deviceclass devicetype equipmenttype assettype devicecategory category role",
    ),
    (
        Column::Label(Field::Software),
        "firmware firmwareversion firmwarerevision firmwarerev firmwarever \
        firmwarelevel fwversion fwrevision fwrev fwver fw softwareversion softwarerevision softwarerev \
        softwarever softwarerelease softwarelevel swversion swrevision swrev swver softwarefirmwareversion \
        firmwaresoftwareversion software version",
    ),
    (
        Column::Label(Field::Platform),
        "os operatingsystem osname osplatform platform betriebssystem",
    ),
    (Column::SystemVersion, "os_version operatingsystemversion osbuild buildext"),
    (Column::SystemDistribution, "os_distribution"),
    (Column::SystemEdition, "os_edition skufamily operatingsystemedition"),
    (Column::Enabled, "account_enabled"),
    (Column::Date, "as_of lastcheckin lastsyncdatetime lastlogondate lastdeviceupdate lastseen"),
    (
        Column::Label(Field::Owner),
        "owner department dept departmentname owningdepartment ownedby abteilung",
    ),
    (Column::Label(Field::Location), "location locationname currentlocation room ward standort"),
    (Column::Label(Field::CareArea), "care_area clinicalarea"),
    (Column::Label(Field::Criticality), "criticality clinicalcriticality businesscriticality"),
    (Column::Label(Field::LifeSupport), "life_support islifesupport lifesustaining"),
    (
        Column::Label(Field::Lifecycle),
        "lifecycle status equipmentstatus assetstatus devicestatus installstatus lifecyclestatus operationalstatus",
    ),
];

/// Spanish headings. A custom field may have one of these names, and then keeps its column.
const SPANISH: [(Column, &str); 6] = [
    (Column::Label(Field::AssetTag), "activofijo"),
    (Column::Label(Field::Serial), "númerodeserie numerodeserie serie"),
    (Column::Label(Field::Vendor), "marca"),
    (Column::Label(Field::Model), "modelo"),
    (Column::Description, "equipo"),
    (Column::Label(Field::Lifecycle), "estado"),
];

/// Headings that only the exports of Intune, Active Directory and Defender have. A row's name is then its host name.
const COMPUTER_EXPORT: [&str; 7] = [
    "lastcheckin",
    "skufamily",
    "dnshostname",
    "distinguishedname",
    "operatingsystemversion",
    "osplatform",
    "computerdnsname",
];

/// Such an export's other columns may name people, or mean something else.
const IN_COMPUTER_EXPORT: [Field; 6] =
    [Field::AssetTag, Field::Serial, Field::Vendor, Field::Model, Field::Platform, Field::Location];

/// Whether a table is Intune's, where a build that clients and servers share is a client's.
pub(super) fn has_mostly_clients(sheet: &Sheet) -> bool {
    sheet.has(&COMPUTER_EXPORT[..2])
}

fn is_scan(name: &str) -> Faults {
    Faults::of_file(format!(
        "this is {name}, not an equipment list: see 'wardmesh scans import --help'"
    ))
}

/// The name and the headings of each of [`COLUMNS`].
fn headings(custom: &[&str]) -> Vec<Vec<&'static str>> {
    let of_column = |(column, names): &(Column, &'static str)| {
        let spanish = SPANISH.iter().filter(|(own, _)| own == column);
        let spanish = spanish.flat_map(|(_, names)| names.split(' '));
        let free = spanish.filter(|name| custom.iter().all(|field| plain(field) != *name));
        names.split(' ').chain(free).collect()
    };
    COLUMNS.iter().map(of_column).collect()
}

/// Opens an equipment list and finds its columns. `remembered` has those of the list's earlier files.
pub(super) fn open(
    bytes: &[u8],
    choices: &Choices,
    remembered: &[(String, String)],
    custom: &[&str],
) -> Result<(Sheet, Vec<(Column, usize)>), Faults> {
    let headings = headings(custom);
    let choices = with_aliases(choices);
    let mut remembered = remembered.to_vec();
    remembered.retain(|(field, _)| !is_chosen(&choices, field));
    let fields: Vec<_> = headings.iter().map(Vec::as_slice).chain(custom.chunks(1)).collect();
    let required = [&fields[..3].concat(), fields[4], &COMPUTER_EXPORT].concat();
    let mut sheet = Sheet::open_remembering(bytes, &fields, &[&required], &choices, &remembered)
        .map_err(|fault| Format::of(bytes).map_or(fault, |format| is_scan(&format.describe())))?;
    if let Some(scanner) = Scanner::of_headings(|names| sheet.has(names)) {
        return Err(is_scan(&Format::Table(scanner).describe()));
    }
    let has_computers = sheet.has(&COMPUTER_EXPORT);
    // NetBox calls a model a device type.
    let is_netbox = !has_computers && sheet.has(&["role", "devicerole", "rack"]);
    let mut found = Vec::new();
    for (&(column, _), mut names) in COLUMNS.iter().zip(headings) {
        match column {
            Column::HostName if has_computers => names.extend(["devicename", "name"]),
            Column::Label(field) if has_computers && !IN_COMPUTER_EXPORT.contains(&field) => {
                names.truncate(1)
            }
            Column::Enabled if has_computers => names.push("enabled"),
            Column::Description if has_computers => names.truncate(1),
            _ => {}
        }
        if has_computers && column == Column::Label(Field::Owner) {
            continue;
        }
        if is_netbox && column == Column::Label(Field::Model) {
            names.extend(["devicetype", "type"]);
        }
        if column == Column::Label(Field::Vendor) && sheet.has(&["manufacturer"]) {
            names.truncate(1);
        }
        if column == Column::Label(Field::Software) {
            sheet.skip_qualified(&names, means_installed);
        }
        found.extend(sheet.column(&names).map(|at| (column, at)));
        if matches!(
            column,
            Column::Mac | Column::SystemVersion | Column::Label(Field::Model | Field::Software)
        ) {
            // Beside a better heading, these mean something else.
            names.retain(|name| !is_among(name, "software version modelid devicetype type"));
            found.extend(std::iter::from_fn(|| Some((column, sheet.column(&names)?))));
        }
    }
    found.extend(
        custom
            .chunks(1)
            .enumerate()
            .filter_map(|(number, name)| Some((Column::Custom(number), sheet.column(name)?))),
    );
    Ok((sheet, found))
}

/// Whether the note in a version's heading leaves it the installed version of the device, unlike `target` or `WLAN card`.
fn means_installed(note: &str) -> bool {
    const WORDS: &str = "actual any applicable as available current currently device if installed known main \
        optional rev revision running system text version";
    note.split(|sign: char| !sign.is_alphanumeric())
        .all(|word| word.is_empty() || is_among(word, WORDS))
}

pub(super) fn is_chosen(choices: &Choices, field: &str) -> bool {
    choices.columns.iter().any(|(chosen, _)| plain(chosen) == plain(field))
}

/// Lets `--column` name a field by any of its headings, such as `vendor`.
pub(super) fn with_aliases(choices: &Choices) -> Choices {
    let mut choices = choices.clone();
    for (field, _) in &mut choices.columns {
        let alias = plain(field);
        let known = COLUMNS.iter().find(|(_, names)| names.split(' ').any(|name| name == alias));
        if let Some((column, _)) = known {
            column.name().clone_into(field);
        }
    }
    choices
}
