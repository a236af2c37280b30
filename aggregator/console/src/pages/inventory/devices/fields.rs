//! Custom fields, and the rules that label groups of devices.

use wardmesh_model::inventory::devices::fields::FieldView;
use wardmesh_model::inventory::devices::label_rules::RuleView;
use wardmesh_model::members::Named;

use crate::pages::parts;
use crate::prelude::*;
use crate::text::plain;

const CONDITIONS: [&str; 4] = ["site", "subnet", "vlan", "class"];
const LABELS: [&str; 3] = ["owner", "location", "care_area"];

/// A line for each member that is set.
fn members(members: &[(&str, Option<&str>)]) -> Html {
    html! { @for (name, value) in members { @if let Some(value) = value { div { (ui::label(name)) ": " (value) } } } }
}

fn conditions(rule: &RuleView) -> Html {
    let vlan = rule.vlan.map(|vlan| vlan.to_string());
    members(&[
        ("site", rule.site.as_deref()),
        ("subnet", rule.subnet.as_deref()),
        ("vlan", vlan.as_deref()),
        ("class", rule.class.as_deref()),
    ])
}

fn labels(rule: &RuleView) -> Html {
    members(&[
        ("owner", rule.owner.as_deref()),
        ("location", rule.location.as_deref()),
        ("care_area", rule.care_area.as_deref()),
    ])
}

pub(super) async fn show(page: Page) -> Reply {
    let fields: List<Named<FieldView>> = page.get(Link::api("/fields")).await?;
    let rules: Vec<Named<RuleView>> = page.items(Link::api("/label-rules")).await?;
    let may_change = page.may("PUT", "/fields/{name}");
    let remove = |list: &'static str, name: &str, question: &str| {
        html! {
            @if may_change { (parts::action(&page, Link::console(list).join(name).join("remove"), "Remove", question)) }
        }
    };
    let fields = Table::new("Custom fields").columns(&["Field", "Type", "Action"])
        .empty("No custom fields", "A field holds your own data, such as a cost centre. An import fills it from the column of the same name.")
        .rows(&fields.data, |Named { name, setting: field }| html! {
            td { (ui::label(name)) }
            td { (ui::label(&field.r#type)) small { (field.choices.join(", ")) } }
            td { (remove("/devices/fields", name, "Remove this field and its values on all devices?")) }
        });
    let rules = Table::new("Label rules").columns(&["Rule", "Devices with", "Get", "Action"])
        .empty("No label rules", "A rule labels every device of a subnet, VLAN, class or site, also future ones.")
        .rows(&rules, |Named { name, setting: rule }| html! {
            td { (name) }
            td { (conditions(rule)) }
            td {
                (labels(rule))
                @for tag in &rule.tags { div { "Tag: " (tag) } }
                @for (field, value) in &rule.fields { div { (ui::label(field)) ": " (plain(value)) } }
            }
            td { (remove("/devices/label-rules", name, "Remove this rule? Its devices lose what it gave them.")) }
        });
    let new_field = page.form(Link::console("/devices/fields"), html! {
        div.fields {
            (Field::new("field", "Field name").hint("An existing field gets these choices").required().text())
            (Field::new("type", "Type").value("text").keywords(&["text", "number", "date", "boolean", "choice"]))
            (Field::new("choices", "Choices").hint("Separated by commas").text())
        }
        button.primary { "Add field" }
    });
    let new_rule = page.form(Link::console("/devices/label-rules"), html! {
        (Field::new("rule", "Rule name").hint("A rule of the same name is replaced").required().text())
        fieldset { legend { "Devices with" } div.fields {
            (Field::new("site", "Site").placeholder("Any site").select(page.site_options()))
            @for name in &CONDITIONS[1..] { (Field::new(name, &ui::label(name)).text()) }
        } }
        fieldset { legend { "Get" } div.fields { @for name in LABELS.into_iter().chain(["tags"]) { (Field::new(name, &ui::label(name)).text()) } } }
        button.primary { "Save rule" }
    });
    let heading = Heading::new("Fields and rules").parent("Devices", page.link("/devices"));
    page.render(heading, html! {
        (ui::card("Custom fields", html! { (fields) @if may_change { (ui::disclosure("Add a field", new_field)) } }))
        @if page.may("GET", "/label-rules") {
            (ui::card("Label rules", html! { (rules) @if may_change { (ui::disclosure("Add a rule", new_rule)) } }))
        }
    })
}

pub(super) async fn add_field(page: Page, form: Form) -> Reply {
    let field = json!({"type": form.get("type"), "choices": form.get("choices").split(',').collect::<Vec<_>>()});
    page.send("PUT", Link::api("/fields").join(form.get("field")), &field).await?;
    page.done(page.back(), "Field saved.")
}

pub(super) async fn remove_field(page: Page, Path(name): Path<String>, _: Form) -> Reply {
    page.send("DELETE", Link::api("/fields").join(name), &Value::Null).await?;
    page.done(page.back(), "Field removed.")
}

pub(super) async fn set_rule(page: Page, form: Form) -> Reply {
    let mut rule = parts::filled(&form, &[&CONDITIONS[..], &LABELS].concat());
    (rule["vlan"], rule["tags"]) =
        (json!(parts::integer(&form, "vlan")?), form.get("tags").split(',').collect());
    page.send("PUT", Link::api("/label-rules").join(form.get("rule")), &rule).await?;
    page.done(page.back(), "Rule saved.")
}

pub(super) async fn remove_rule(page: Page, Path(name): Path<String>, _: Form) -> Reply {
    page.send("DELETE", Link::api("/label-rules").join(name), &Value::Null).await?;
    page.done(page.back(), "Rule removed.")
}
