//! Custom fields, and the rules that label groups of devices.

use crate::pages::parts;
use crate::prelude::*;

const CONDITIONS: [&str; 4] = ["site", "subnet", "vlan", "class"];
const LABELS: [&str; 3] = ["owner", "location", "care_area"];

fn members(rule: &Value, names: &[&str]) -> Html {
    html! { @for name in names.iter().filter(|name| !rule[**name].is_null()) { div { (ui::label(name)) ": " (rule[*name].plain()) } } }
}

pub(super) async fn show(page: Page) -> Reply {
    let (fields, rules) =
        (page.get(Link::api("/fields")).await?, page.optional(Link::api("/label-rules")).await?);
    let may_change = page.may("PUT", "/fields/{name}");
    let remove = |list: &'static str, row: &Value, question: &str| {
        html! {
            @if may_change { (parts::action(&page, Link::console(list).join(row["name"].text()).join("remove"), "Remove", question)) }
        }
    };
    let fields = Table::new("Custom fields").columns(&["Field", "Type", "Action"])
        .empty("No custom fields", "A field holds your own data, such as a cost centre. An import fills it from the column of the same name.")
        .rows(fields.items(), |field| html! {
            td { (ui::label(field["name"].text())) }
            td { (ui::label(field["type"].text())) small { (field["choices"].plain()) } }
            td { (remove("/devices/fields", field, "Remove this field and its values on all devices?")) }
        });
    let rules = Table::new("Label rules").columns(&["Rule", "Devices with", "Get", "Action"])
        .empty("No label rules", "A rule labels every device of a subnet, VLAN, class or site, also future ones.")
        .rows(rules.items(), |rule| html! {
            td { (rule["name"].text()) }
            td { (members(rule, &CONDITIONS)) }
            td {
                (members(rule, &LABELS))
                @for tag in rule["tags"].items() { div { "Tag: " (tag.text()) } }
                @for (name, value) in rule["fields"].members() { div { (ui::label(name)) ": " (value.text()) } }
            }
            td { (remove("/devices/label-rules", rule, "Remove this rule? Its devices lose what it gave them.")) }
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
