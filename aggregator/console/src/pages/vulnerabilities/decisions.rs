//! Responses to an advisory: dispositions and virtual patches.

use std::collections::BTreeSet;

use crate::pages::parts;
use crate::prelude::*;

fn fields() -> Html {
    let states = [
        ("accepted", "Accept the risk"),
        ("mitigated", "Mitigated"),
        ("fixed", "Fixed"),
        ("clear", "Undo the decision"),
    ];
    html! {
        (Field::new("state", "Decision").select(states))
        (Field::new("until", "Until (optional)").input("date"))
        (parts::reason().required().text())
        (Field::new("whole_software", "For all vulnerabilities of this software").checkbox(false))
    }
}

pub(super) fn bar() -> Html {
    let form = html! { div.fields { (fields()) } button.primary { "Record decision" } };
    ui::selection_bar(&Html::default(), &ui::selection_menu("Decide", &form))
}

pub(super) fn summary(treatment: &Value) -> Html {
    html! {
        @if let Some(state) = treatment["state"].as_str() {
            small {
                (ui::label(state)) " by " (treatment["by"].text())
                @if treatment["scope"] == "model" { " for the whole model" }
                @if treatment["until"].is_string() { " until " (ui::date(&treatment["until"])) }
                ": " (treatment["reason"].text())
            }
        }
    }
}

pub(super) fn model_form(page: &Page, advisory: &Value) -> Html {
    let models: BTreeSet<_> =
        advisory["installed"].items().iter().map(|product| product["name"].text()).collect();
    let action = Link::console("/vulnerabilities").join(advisory["id"].text()).join("model");
    ui::disclosure("Accept the risk or record a fix for a whole model", page.form(action, html! {
        p.muted { "This also covers devices that appear later, unless it is a fix. A decision about a single device takes precedence." }
        div.fields {
            (Field::new("model", "Device model").value(models.first().copied().filter(|_| models.len() == 1).unwrap_or_default()).required().text())
            (Field::new("firmware", "Firmware").placeholder("All versions").text())
            (parts::any_site(page))
            (fields())
        }
        button.primary { "Record for the model" }
    }))
}

fn disposition(form: &Form, names: &[&str]) -> Value {
    let mut request = parts::filled(form, names);
    request["state"] = json!(Some(form.get("state")).filter(|state| *state != "clear"));
    request["reason"] = form.get("reason").into();
    if form.optional("whole_software").is_some() {
        request["whole_software"] = true.into();
    }
    request
}

fn recorded(devices: u64) -> String {
    format!("Decision recorded for {}.", ui::plural(devices, "device"))
}

pub(super) async fn for_devices(page: Page, form: Form) -> Reply {
    let (ids, request) = (form.all("exposure"), disposition(&form, &["until"]));
    if ids.is_empty() {
        return Err(Failure::invalid("Select at least one device."));
    }
    let mut unchanged = Vec::new();
    for (done, id) in ids.iter().enumerate() {
        match page.send("PATCH", Link::api("/exposures").join(id), &request).await {
            Ok(exposure) if request["state"].is_null() && exposure["treatment"].is_null() => {}
            Ok(exposure) if exposure["state"] == request["state"] => {}
            Ok(exposure) => unchanged.push(exposure),
            Err(mut failure) => {
                if done > 0 {
                    failure.detail = format!(
                        "{} The others are unchanged: {}",
                        recorded(done as u64),
                        failure.detail
                    );
                }
                return Err(failure);
            }
        }
    }
    let mut message = recorded((ids.len() - unchanged.len()) as u64);
    if let Some(first) = unchanged.first() {
        let cause = match first["treatment"]["state"] == first["state"] {
            true => format!("the wider decision of {} prevails", first["treatment"]["by"].text()),
            false => first["reason"].plain(),
        };
        let count = ui::plural(unchanged.len() as u64, "device");
        message +=
            &format!(" It has no effect on {count}, such as {}: {cause}.", first["name"].text());
    }
    page.done(page.back(), &message)
}

pub(super) async fn for_model(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let mut request = disposition(&form, &["until", "model", "firmware", "site"]);
    request["advisory"] = id.into();
    let scope = page.send("POST", Link::api("/dispositions"), &request).await?;
    let overruled = scope["overruled"].number();
    let mut message = recorded(scope["devices"].number().saturating_sub(overruled));
    if overruled > 0 {
        message += &format!(" Their own decisions prevail on {}.", ui::plural(overruled, "device"));
    }
    page.done(page.back(), &message)
}

pub(super) async fn patch_form(page: Page, Path(id): Path<String>) -> Reply {
    let advisory = page.link("/vulnerabilities").join(&id);
    let form = page.form(advisory.clone().join("patch"), html! {
        div.fields {
            (parts::any_site(&page))
            (Field::new("since", "Learn known peers from").placeholder("All recorded traffic").select(parts::PERIODS))
            (Field::new("ports", "Restrict only these ports").placeholder("Chosen from the advisory").hint("Such as 80, 8000-8010.").text())
            (parts::reason().text())
        }
        (Field::new("all_ports", "Restrict every port, even if the advisory names one service").checkbox(false))
        button.primary { "Propose patch" }
    });
    let heading = Heading::new(format!("Virtual patch for {id}")).parent("Advisory", advisory)
        .lead("Network rules that let only known peers connect to the exposed devices. An existing patch gets a new revision.");
    page.render(heading, html! {
        p.muted { "Proposing a patch blocks nothing. You simulate and approve it before anyone loads the rules." }
        div.card { (form) }
    })
}

pub(super) async fn patch(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let mut request = parts::filled(&form, &["site", "since", "reason"]);
    request["advisory"] = id.into();
    request["ports"] = json!(parts::words(form.get("ports")));
    request["all_ports"] = form.optional("all_ports").is_some().into();
    let policy = page.send("POST", Link::api("/patches"), &request).await?;
    let review =
        Link::console("/policies").join(policy["name"].text()).with("site", form.get("site"));
    page.done(review, "Virtual patch proposed. Review it, then simulate it.")
}
