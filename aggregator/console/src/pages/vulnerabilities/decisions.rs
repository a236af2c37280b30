//! Responses to an advisory: dispositions and virtual patches.

use std::collections::BTreeSet;

use wardmesh_model::segmentation::policies::PolicyView;
use wardmesh_model::vulnerabilities::advisories::AdvisoryDetail;
use wardmesh_model::vulnerabilities::exposures::{
    ExposureView, SetDisposition, TreatmentScope, TreatmentView,
};

use crate::api::Answer;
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

pub(super) fn summary(treatment: &TreatmentView) -> Html {
    html! {
        @if let Some(state) = treatment.state {
            small {
                (ui::label(state.as_str())) " by " (treatment.by)
                @if treatment.scope == TreatmentScope::Model { " for the whole model" }
                @if let Some(until) = treatment.until { " until " (ui::day(until)) }
                ": " (treatment.reason)
            }
        }
    }
}

pub(super) fn model_form(page: &Page, advisory: &AdvisoryDetail) -> Html {
    let models: BTreeSet<_> =
        advisory.installed.iter().map(|product| product.name.as_str()).collect();
    let action = Link::console("/vulnerabilities").join(&advisory.row.id).join("model");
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

/// The chosen state, or `None` to undo a decision.
fn chosen_state(form: &Form) -> Option<&str> {
    Some(form.get("state")).filter(|state| *state != "clear")
}

fn disposition(form: &Form, names: &[&str]) -> Value {
    let mut request = parts::filled(form, names);
    request["state"] = json!(chosen_state(form));
    request["reason"] = form.get("reason").into();
    if form.optional("whole_software").is_some() {
        request["whole_software"] = true.into();
    }
    request
}

fn recorded(devices: usize) -> String {
    format!("Decision recorded for {}.", ui::plural(devices, "device"))
}

pub(super) async fn for_devices(page: Page, form: Form) -> Reply {
    let (ids, request) = (form.all("exposure"), disposition(&form, &["until"]));
    if ids.is_empty() {
        return Err(Failure::invalid("Select at least one device."));
    }
    let chosen = chosen_state(&form);
    let mut unchanged = Vec::new();
    for (done, id) in ids.iter().enumerate() {
        let answer = page.send("PATCH", Link::api("/exposures").join(id), &request).await;
        match answer.and_then(Answer::read::<ExposureView>) {
            Ok(exposure) if chosen.is_none() && exposure.treatment.is_none() => {}
            Ok(exposure) if chosen == Some(exposure.state.as_str()) => {}
            Ok(exposure) => unchanged.push(exposure),
            Err(mut failure) => {
                if done > 0 {
                    failure.detail =
                        format!("{} The others are unchanged: {}", recorded(done), failure.detail);
                }
                return Err(failure);
            }
        }
    }
    let mut message = recorded(ids.len() - unchanged.len());
    if let Some(first) = unchanged.first() {
        let cause = match &first.treatment {
            Some(TreatmentView { state: Some(state), by, .. })
                if state.as_str() == first.state.as_str() =>
            {
                &format!("the wider decision of {by} prevails")
            }
            _ => &first.reason,
        };
        let count = ui::plural(unchanged.len(), "device");
        message +=
            &format!(" It has no effect on {count}, such as {}: {cause}.", first.equipment.name);
    }
    page.done(page.back(), &message)
}

pub(super) async fn for_model(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let mut request = disposition(&form, &["until", "model", "firmware", "site"]);
    request["advisory"] = id.into();
    let SetDisposition { scope, overruled } =
        page.send("POST", Link::api("/dispositions"), &request).await?.read()?;
    let mut message = recorded(scope.devices.saturating_sub(overruled));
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
    let policy: PolicyView = page.send("POST", Link::api("/patches"), &request).await?.read()?;
    let review = Link::console("/policies").join(policy.name).with("site", form.get("site"));
    page.done(review, "Virtual patch proposed. Review it, then simulate it.")
}
