//! One component and one statement in every format.

use serde_json::json;
use wardmesh_domain::state::vulnerabilities::publications::ProductStatus;

use super::*;

const PURL: &str = "pkg:generic/parser@1.2";

fn parse(text: impl ToString) -> Result<Sbom, String> {
    read(
        text.to_string().as_bytes(),
        Model { vendor: "Acme".into(), name: "Aerolo".into(), firmware: "2.4".into() },
    )
}

fn cyclonedx() -> Value {
    json!({"bomFormat": "CycloneDX", "metadata": {"component": {"name": "Aerolo", "components": [
        {"name": "parser", "bom-ref": "a b", "purl": PURL}, {"name": "tests", "scope": "excluded"}]}}})
}

#[test]
fn every_sbom_format_gives_the_component() {
    let documents = [
        cyclonedx().to_string(),
        format!(r#"<bom xmlns="http://cyclonedx.org/schema/bom/1.5"><components><component><name>parser</name><purl>{PURL}</purl></component></components></bom>"#),
        json!({"spdxVersion": "SPDX-2.3", "packages": [{"name": "parser", "versionInfo": "NOASSERTION",
            "externalRefs": [{"referenceLocator": PURL}]}]}).to_string(),
        format!("SPDXVersion: SPDX-2.2\r\nPackageName: parser\r\nPackageComment: <text>\r\nPackageName: none</text>\r\nExternalRef: PACKAGE-MANAGER purl {PURL}"),
        format!("SPDXVersion: SPDX-2.2\rPackageName: parser\rExternalRef: PACKAGE-MANAGER purl {PURL}\r"),
        json!({"@graph": [{"type": "software_Package", "name": "parser", "software_packageUrl": PURL}]}).to_string(),
    ];
    for document in documents {
        let found: Vec<_> = parse(&document)
            .unwrap()
            .components
            .into_iter()
            .map(|one| [one.name, one.version])
            .collect();
        assert_eq!(found, [["parser", "1.2"]], "{document}");
    }
}

#[test]
fn every_vex_format_targets_the_component() {
    let openvex = |status, day, release| {
        json!({"vulnerability": {"name": "CVE-2099-1"}, "status": status,
        "timestamp": format!("2026-01-0{day}T00:00:00Z"),
        "products": [{"@id": format!("pkg:generic/aerolo@{release}"), "subcomponents": [{"@id": PURL}]}]})
    };
    let documents = [
        json!({"bomFormat": "CycloneDX", "vulnerabilities": [{"id": "GHSA-1", "references": [{"id": "CVE-2099-1"}],
            "analysis": {"state": "not_affected"}, "affects": [{"ref": "urn:cdx:1/1#a%20b"}]}]}),
        json!({"statements": [openvex("not_affected", 2, "2.4"), openvex("affected", 1, "2.4"), openvex("fixed", 3, "3.0")]}),
        json!({"@graph": [{"spdxId": "v", "name": "CVE-2099-1"},
            {"type": "security_VexNotAffectedVulnAssessmentRelationship", "from": "v", "to": ["a b"]}]}),
        json!({"document": {"csaf_version": "2.0", "title": "", "tracking": {"id": "V"}},
            "product_tree": {"full_product_names": [{"name": "parser 1.2", "product_id": "1"}]},
            "vulnerabilities": [{"cve": "CVE-2099-1", "product_status": {"known_not_affected": ["1"]}}]}),
    ];
    let component = &parse(cyclonedx()).unwrap().components[0];
    for document in documents {
        let statements = parse(&document)
            .unwrap()
            .statements
            .into_iter()
            .filter(|one| targets_component(one, component));
        let found: Vec<_> = statements.map(|one| (one.vulnerability, one.status)).collect();
        assert_eq!(found, [("CVE-2099-1".to_owned(), ProductStatus::NotAffected)], "{document}");
    }
}

#[test]
fn bad_documents_are_refused_with_the_cause() {
    let many = format!("SPDXVersion: SPDX-2.2\n{}", "PackageName: a\n".repeat(ITEMS_MAX + 9));
    let cases = [
        ("name,version", "not CycloneDX"),
        (r#"{"bomFormat": "CycloneDX"}"#, "no components"),
        ("SPDXVersion: SPDX-2.2\nComment: <text>", "line 2"),
        (&"<a b='/>'><!-- </a> -->".repeat(500), "100 nested"),
        (&many, "20000 components"),
    ];
    for (text, cause) in cases {
        assert!(parse(text).unwrap_err().contains(cause), "{cause}");
    }
}

#[test]
fn documents_that_would_take_quadratic_time_are_refused() {
    let each = |count: usize, form: &str| {
        String::from_iter((0..count).map(|at| form.replace('@', &at.to_string())))
    };
    let identifiers = each(256, "{},");
    for (document, expected) in [
        (format!("<bom{}/>", each(65, " a@='='")), "64 attributes in an element"),
        (format!("<bom{}", each(65, " a@=''")), "64 attributes in an element"),
        (format!("<bom>{}</bom>", each(33, "<a xmlns:p@='u'/>")), "32 namespace prefixes"),
        (format!("<a{}/>", each(64, " a@=''")).repeat(15_626), "1000000 attributes"),
        (
            format!(r#"{{"@graph": [{{"externalIdentifier": [{identifiers}{{}}]}}]}}"#),
            "256 external identifiers",
        ),
    ] {
        let cause = super::read(document.as_bytes(), Model::default()).unwrap_err();
        assert!(cause.contains(expected), "{cause}");
    }
}
