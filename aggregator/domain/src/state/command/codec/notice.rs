//! An advisory's notice in wire types.

use rkyv::{Archive, Deserialize, Serialize};

use crate::state::vulnerabilities::advisories::{AdvisedProduct, Notice};

#[derive(Archive, Serialize, Deserialize)]
pub(super) struct NoticeForm {
    id: String,
    title: String,
    cves: Vec<String>,
    products: Vec<ProductForm>,
}

#[derive(Archive, Serialize, Deserialize)]
struct ProductForm {
    vendor: String,
    name: String,
    versions: String,
    understood: bool,
}

impl NoticeForm {
    pub(super) fn of(notice: &Notice) -> Self {
        let product = |one: &AdvisedProduct| ProductForm {
            vendor: one.vendor.clone(),
            name: one.name.clone(),
            versions: one.versions.clone(),
            understood: one.understood,
        };
        let Notice { id, title, cves, products } = notice;
        let products = products.iter().map(product).collect();
        Self { id: id.clone(), title: title.clone(), cves: cves.clone(), products }
    }
}

impl From<NoticeForm> for Notice {
    fn from(form: NoticeForm) -> Self {
        let product = |ProductForm { vendor, name, versions, understood }| AdvisedProduct {
            vendor,
            name,
            versions,
            understood,
        };
        let NoticeForm { id, title, cves, products } = form;
        Self { id, title, cves, products: products.into_iter().map(product).collect() }
    }
}
