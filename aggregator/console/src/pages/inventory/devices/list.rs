//! The device list.

use super::{labels, pasted, section_with};
use crate::pages::lists::{DEVICES, List};
use crate::prelude::*;

pub(super) async fn show(page: Page) -> Reply {
    if !page.query("ip").is_empty() && !page.query("at").is_empty() {
        return Ok(page.redirect(
            Link::console("/addresses").join(page.query("ip")).with("since", page.query("at")),
        ));
    }
    let list = List::read(&page, &DEVICES).await?;
    if list.total() == 0 || list.typed.is_some() {
        let text = ["filter", "add", "typed"].map(|name| page.query(name));
        let text = text.map(|part| if part == "*" { "" } else { part }).join(" ");
        if let Some(found) = pasted::lookup(&page, &text).await? {
            let all = html! { p { a href=(page.link("/devices")) { "Show all devices" } } };
            return section_with(&page, &Html::default(), html! { (found) (all) });
        }
    }
    let body = match page.may("PATCH", "/devices/{id}") && list.total() > 0 {
        true => {
            let bulk = labels::bulk_bar(&page, &list).await?;
            html! { (list.bar()) (list.tools("")) (page.form(Link::console("/devices/labels"), html! { (list.table(Some("device"))) (bulk) })) }
        }
        false => list.whole(),
    };
    list.reply(section_with(&page, &list.actions(&[]).await?, body))
}
