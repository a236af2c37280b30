//! The built-in files are valid, and imported packs take effect or are refused with a reason.

use std::sync::Arc;

use super::super::knowledge::{BUILT_IN, DOCUMENTS};
use super::*;

const PACK: &str = r#"
    version = 2
    class.fridge = { parent = "medical-device", criticality = 700 }
    class.printer = { criticality = 100 }
    vendor = [{ name = "Acme", aliases = ["Acme Cooling"] }]
    product = [{ vendor = "Acme", name = "Frost 9", class = "fridge", source = "manual" }]
    [[rule]]
    keys = ["any.hostname"]
    when = { "device.vendor" = '^Acme$' }
    confidence = 900
    source = "naming standard"
    cases = [{ match = '^fr-(\d+)', class = "fridge", serial = "$1", example = "fr-1" }]"#;

fn importing(text: &str) -> Knowledge {
    Knowledge::built_in().with(Arc::new(ImportedPack::compile("ours", text).unwrap())).unwrap()
}

#[test]
fn the_built_in_files_pass_the_checks_of_an_import() {
    for (name, text) in DOCUMENTS {
        let pack = ImportedPack::compile(name, text);
        assert!(pack.is_ok(), "{name}: {}", pack.unwrap_err());
    }
    let folder =
        |name| std::fs::read_dir(format!("{}/../knowledge/{name}", env!("CARGO_MANIFEST_DIR")));
    let files = folder("rules").unwrap().chain(folder("products").unwrap()).count();
    assert_eq!(DOCUMENTS.iter().filter(|(name, _)| name.contains('/')).count(), files);
    let named = BUILT_IN.modalities.0.keys().chain(BUILT_IN.recog.classes.keys());
    for class in named.chain(BUILT_IN.layer.classes.keys()) {
        assert!(Knowledge::built_in().class(class).category.is_some(), "{class}");
    }
}

#[test]
fn every_product_is_found_by_each_of_its_names() {
    let catalogue = &BUILT_IN.layer.catalogue;
    assert!(catalogue.products().len() >= 300);
    for product in catalogue.products() {
        assert_eq!(catalogue.vendor(&product.vendor), Some(product.vendor.as_str()));
        assert!(!product.source.is_empty(), "{}", product.name);
        for name in product.aliases.iter().chain([&product.name]) {
            let device = format!("hl7.manufacturer={} | hl7.model={name}", product.vendor);
            assert_eq!(built_in(&device).class.unwrap().value, product.class, "{device}");
        }
    }
}

#[test]
fn a_pack_adds_rules_products_vendors_and_classes() {
    let knowledge = importing(PACK);
    check_with(
        &knowledge,
        "nbns.name=FR-17 | oui=ACME COOLING LTD => fridge/Acme////17
        nbns.name=FR-17 =>
        upnp.model_name=FROST-9 => fridge/Acme/FROST-9",
    );
    let result = classify_with(&knowledge, "nbns.name=FR-17 | oui=Acme");
    assert_eq!((result.criticality, result.class.unwrap().pack.as_deref()), (700, Some("ours")));
    let printer = knowledge.class("printer");
    assert_eq!((printer.criticality, printer.category), (100, Some(Category::It)));
}

#[test]
fn a_version_1_pack_is_read() {
    let text = r#"
        version = 1
        [[attribute]]
        key = "dhcp.hostname"
        says = { facility = 500 }
        [[attribute.means]]
        field = "class"
        weight = 1000
        begins = { "iv-" = "infusion-pump" }
        source = "naming standard"
        examples = { "iv-1" = "infusion-pump" }"#;
    check_with(
        &importing(text),
        "dhcp.hostname=iv-7 => infusion-pump
        dhcp.hostname=iv-7 | people.inventory:class=printer => printer",
    );
    let pack = ImportedPack::compile("ours", text).unwrap();
    assert_eq!(
        pack.warnings(),
        ["dhcp.hostname: an imported pack cannot set the field 'facility'"]
    );
    assert!(ImportedPack::compile("ours", &text.replace("iv-1", "x")).is_err());
}

#[test]
fn recog_fingerprints_are_read() {
    let text = r#"<fingerprints matches="http_header.server">
        <fingerprint pattern="^Lens/(\w+)$">
          <example hw.product="L2">Lens/L2</example>
          <param pos="0" name="hw.vendor" value="Acme, Inc."/>
          <param pos="0" name="hw.device" value="IP Camera"/>
          <param pos="0" name="os.product" value="Linux"/>
          <param pos="1" name="hw.product"/>
        </fingerprint>
        <fingerprint pattern="("/>
        </fingerprints>"#;
    check_with(
        &importing(text),
        "http.server=Lens/L7 => camera/Acme/L7/Linux\nftp.banner=Lens/L7 =>",
    );
    let pack = ImportedPack::compile("ours", text).unwrap();
    assert_eq!((pack.rules(), pack.examples(), pack.keys()), (1, 1, vec!["http.server"]));
    assert!(pack.warnings()[0].starts_with("skipped line 9"));
    let unused = ImportedPack::compile("ours", r#"<fingerprints matches="favicon.md5"/>"#).unwrap();
    assert!(unused.warnings()[0].contains("no effect"));
}

#[test]
fn a_mistake_is_refused_with_its_place() {
    for (right, wrong, expected) in [
        ("version = 2", "", "version is missing"),
        ("version = 2", "version = 3", "version 3 is not supported"),
        ("serial =", "serail =", "unknown field `serail`"),
        (r"(\d+)", r"(\d+", "rule 1: case 1: regex parse error"),
        ("^Acme$", "[", "rule 1: regex parse error"),
        ("$1", "$2", "'$2' refers to a group"),
        ("$1", "$1a", "'$1a' refers to a group"),
        ("fr-1", "x", "does not match the example 'x'"),
        ("900", "1001", "rule 1: 1001 is out of range"),
        ("700", "7000", "class fridge: criticality 7000"),
        ("any.hostname", "any.name", "unknown key 'any.name'"),
        ("class.fridge", "class.freezer", "unknown class 'fridge'"),
        ("Frost 9", "-", "no letter or digit"),
    ] {
        let error = ImportedPack::compile("ours", &PACK.replace(right, wrong)).unwrap_err();
        assert!(error.to_string().contains(expected), "{error}");
    }
}

#[test]
fn limits_are_enforced() {
    for (pattern, count, expected) in
        [("a", 5_000, "limit is 4096"), ("a{3000}", 400, "patterns compile to more")]
    {
        let cases = format!("cases = [{}", format!("{{ match = '{pattern}' }},").repeat(count));
        let error = ImportedPack::compile("ours", &PACK.replace("cases = [", &cases)).unwrap_err();
        assert!(error.to_string().contains(expected), "{error}");
    }
    let large = ImportedPack::compile("ours", &" ".repeat(PACK_BYTES_MAX + 1));
    assert_eq!(large.unwrap_err(), PackError::TooLarge(PACK_BYTES_MAX + 1));
    let pack = |number: usize| {
        Arc::new(ImportedPack::compile(&number.to_string(), "version = 2").unwrap())
    };
    let full = (0..PACKS_MAX).map(pack).try_fold(Knowledge::built_in(), Knowledge::with).unwrap();
    assert_eq!(full.with(pack(0)).unwrap().with(pack(PACKS_MAX)).unwrap_err(), PackError::TooMany);
}

#[test]
fn classes_that_are_each_others_parent_still_give_an_answer() {
    let cycle = importing("version = 2\nclass.computer = { parent = 'workstation' }");
    assert!(classify_with(&cycle, "dhcp.hostname=DESKTOP-AB12CD3").class.is_some());
}

#[test]
fn a_misspelt_key_draws_a_warning() {
    let text = "version = 2\n[[rule]]\nkeys = ['dicom.callingae', 'dicom.calling_ae', 'any.banner']\n\
        confidence = 900\nsource = 'x'\ncases = [{ match = 'CT', model = 'A' }]";
    let pack = ImportedPack::compile("own", text).unwrap();
    assert_eq!(
        pack.warnings(),
        ["no sensor reports 'dicom.callingae': see docs/reference/protocols.md"]
    );
}

#[test]
fn a_whole_name_for_a_key_that_holds_domains_draws_a_warning() {
    let warnings = |text: &str| {
        let pack = ImportedPack::compile("own", text).unwrap();
        pack.warnings().iter().filter(|one| one.contains("use calls.web")).count()
    };
    let rule = |key: &str, case: &str| {
        format!(
            "version = 2\n[[rule]]\nkeys = ['{key}']\nconfidence = 900\nsource = 'x'\n\
             cases = [{{ {case}, class = 'infusion-pump' }}]\n"
        )
    };
    let by_example = r"match = '^app29\.', example = 'app29.hospital.example'";
    let condition = r"when = { 'http.host' = '^a\.b\.example$' }";
    let version_1 = "version = 1\n[[attribute]]\nkey = 'tls.sni'\n[[attribute.means]]\n\
        field = 'model'\nweight = 600\nsource = 'x'\nbegins = { app = 'A' }\n\
        examples = { 'app.hospital.example' = 'A' }";
    for (text, expected) in [
        (rule("tls.sni", by_example), 1),
        (rule("dns.query", by_example), 1),
        (rule("dhcp.fqdn", by_example), 0),
        (rule("http.host", r"match = '^(app\d+|web)\.hospital\.example$'"), 1),
        (rule("http.host", r"match = '^(\w+\.)?acme\.com$|^acme\.net$', example = 'acme.com'"), 0),
        (rule("dhcp.hostname", "match = ''") + condition, 1),
        (version_1.to_owned(), 1),
    ] {
        assert_eq!(warnings(&text), expected, "{text}");
    }
    for (name, text) in DOCUMENTS {
        assert_eq!(warnings(text), 0, "{name}");
    }
}

#[test]
fn the_list_of_attributes_is_current() {
    let manual = include_str!("../../../../../docs/reference/protocols.md");
    let section = manual.split("\n## ").find(|one| one.starts_with("Attributes")).unwrap();
    let rows = section.lines().filter(|line| line.starts_with('|'));
    let quoted = rows.flat_map(|row| row.split('`').skip(1).step_by(2));
    let mut keys: Vec<_> = quoted.filter(|key| key.contains('.')).collect();
    keys.extend(["dicom.accepts", "dicom.caller", "dicom.proposes"]);
    keys.sort_unstable();
    keys.dedup();
    if std::env::var_os("WARDMESH_WRITE_GOLDEN").is_some() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../knowledge/attributes.txt");
        return std::fs::write(path, keys.join("\n") + "\n").unwrap();
    }
    assert_eq!(crate::classify::import::ATTRIBUTES.lines().collect::<Vec<_>>(), keys);
}
