//! CISA's advisories about medical devices: all are read, and what stands where versions belong is understood as
//! far as it was before.

use std::collections::BTreeSet;
use std::fs;

use wardmesh_cli::commands::vulnerabilities::advisories::files::documents;
use wardmesh_domain::advisory::Document;
use wardmesh_vulnerabilities::{advisories, feeds};

use crate::inspected::{committed, shared};

const DOCUMENTS: usize = 144;
const PRODUCTS: usize = 607;
/// Of 428 vulnerabilities, those that are known to be exploited: all of Windows, Tomcat and the like.
const EXPLOITED: usize = 11;

#[test]
fn each_advisory_is_read_and_each_version_classed() {
    let Some(folder) = shared("csaf", "icsma/2017/icsma-17-017-01.json") else { return };
    let Some(catalogue) = shared("kev", "known_exploited_vulnerabilities.json") else { return };
    let catalogue = fs::read(catalogue.join("known_exploited_vulnerabilities.json")).unwrap();
    let Some(Document::KnownExploited(known)) = feeds::read(&catalogue).unwrap() else {
        panic!("the file is not read as a KEV catalogue")
    };
    let paths = documents(&[folder.join("icsma")]).unwrap();
    let (mut classes, mut products, mut cves) = (String::new(), 0, BTreeSet::new());
    for path in &paths {
        let csaf = advisories::read(&fs::read(path).unwrap());
        let csaf = csaf.unwrap_or_else(|cause| panic!("{}: {cause}", path.display()));
        assert!(csaf.omissions.is_empty(), "{}: {:?}", path.display(), csaf.omissions);
        let advisory = csaf.publication.notice;
        classes.push_str(&advisory.id);
        for product in &advisory.products {
            classes.push_str(if product.understood { " understood" } else { " not_understood" });
        }
        classes.push('\n');
        products += advisory.products.len();
        cves.extend(advisory.cves);
    }
    assert_eq!((paths.len(), products), (DOCUMENTS, PRODUCTS));
    assert_eq!((cves.len(), known.cves.intersection(&cves).count()), (428, EXPLOITED));
    committed("advisories.txt", &classes);
}
