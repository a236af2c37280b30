//! Restates as CVE records the entries of a CSAF advisory that need the same matching: Windows releases and fixed packages.

use std::collections::BTreeMap;

use wardmesh_domain::state::vulnerabilities::publications::ProductStatus;
use wardmesh_domain::state::vulnerabilities::records::{
    Configuration, CveRecord, Form, Origin, Product, ProductKind,
};
use wardmesh_inventory::version::Relation;

use super::evaluate::release_of;
use crate::advisories::identifier::{Identifier, named_key};
use crate::advisories::records::span;
use crate::advisories::scheme::Scheme;
use crate::exposures::Advised;
use crate::exposures::software::windows::releases_named;

/// One record for each set of vulnerabilities that such entries have.
pub(in crate::exposures) fn records(advised: &Advised) -> Vec<CveRecord> {
    let mut products = BTreeMap::<&[u32], Vec<Product>>::new();
    for (product, details) in
        advised.products().filter(|(one, _)| releases_named(&one.vendor, &one.name).is_some())
    {
        let bound = product.versions.trim().strip_prefix('<').filter(|rest| !rest.starts_with('='));
        products.entry(&details.vulnerabilities).or_default().push(Product {
            key: named_key(&product.vendor, &product.name).into(),
            kind: ProductKind::Unstated,
            scope: "".into(),
            spans: vec![span(Form::FromBefore, "", bound.unwrap_or_default())],
        });
    }
    // Red Hat and SUSE list only the fixed packages, and mean every earlier one.
    let fixed = advised
        .details
        .unaffected
        .iter()
        .map(|(_, details)| details)
        .filter(|one| one.status == ProductStatus::Fixed);
    for details in fixed {
        let packages = details.identifiers.iter().filter_map(|text| Identifier::read(text));
        for package in packages.filter(|one| Identifier::is_distributed(&one.package)) {
            add_fix(products.entry(&details.vulnerabilities).or_default(), &package);
        }
    }
    let record = |(vulnerabilities, products): (&[u32], Vec<Product>)| {
        let mut cves: Vec<_> =
            vulnerabilities.iter().filter_map(|at| advised.cve(*at)).cloned().collect();
        cves.sort();
        let scores = advised
            .details
            .scores
            .iter()
            .filter(|one| vulnerabilities.contains(&one.vulnerability));
        let described = vulnerabilities.iter().filter_map(|at| advised.description(*at));
        CveRecord {
            id: advised.notice.id.clone(),
            origin: Origin::CveList,
            published: advised.details.released_at,
            modified: advised.details.released_at,
            is_withdrawn: false,
            cves,
            summary: described
                .chain([advised.notice.title.as_str()])
                .next()
                .unwrap_or_default()
                .to_owned(),
            cvss: scores.max_by_key(|one| one.base).map(|one| (one.base, one.vector.clone())),
            configurations: vec![Configuration { products, platforms: Vec::new() }],
        }
    };
    products.into_iter().map(record).collect()
}

/// Of several fixes for one release, the highest clears least.
fn add_fix(products: &mut Vec<Product>, package: &Identifier) {
    let Some((version, scheme)) = package.version.as_ref().zip(Scheme::of(&package.package)) else {
        return;
    };
    let fix = package
        .epoch
        .as_ref()
        .map_or_else(|| version.clone(), |epoch| format!("{epoch}:{version}"));
    let scope = release_of(package).unwrap_or_default();
    let spans = vec![span(Form::FromBefore, "", &fix)];
    match products.iter_mut().find(|one| *one.key == *package.package && *one.scope == *scope) {
        Some(known)
            if scheme.relation(&fix, &known.spans[0].to)
                == Relation::Ordered(std::cmp::Ordering::Greater) =>
        {
            known.spans = spans
        }
        Some(_) => {}
        None => products.push(Product {
            key: package.package.as_str().into(),
            kind: ProductKind::Package,
            scope: scope.into(),
            spans,
        }),
    }
}
