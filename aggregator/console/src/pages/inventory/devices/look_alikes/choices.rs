//! The answers to choose from: a question's offers, or the results of a search.

use wardmesh_model::inventory::devices::list::DeviceCount;
use wardmesh_model::inventory::questions::{GroupView, LookAlikeOffer};

use super::{Question, key, link};
use crate::pages::parts;
use crate::pages::vulnerabilities::models;
use crate::prelude::*;

/// Each choice has a digit, and the search takes the next one.
const CHOICES_MAX: usize = 8;

/// A class, with or without a product.
#[derive(Default)]
struct Choice {
    class: String,
    vendor: String,
    model: String,
    /// The reason for offering it.
    note: String,
    is_proposed: bool,
}

impl Choice {
    fn of_class(class: &str) -> Self {
        Self { class: class.to_owned(), note: "Names only the class".to_owned(), ..Self::default() }
    }

    /// `None` for devices without a class or a model.
    fn of_count(row: &DeviceCount) -> Option<Self> {
        let attribute = |name| models::attribute(row, name).map(str::to_owned);
        Some(Self {
            class: attribute("class")?,
            vendor: attribute("vendor").unwrap_or_default(),
            model: attribute("model")?,
            note: format!("{} in the inventory", ui::number(row.count)),
            is_proposed: false,
        })
    }

    fn of_offer(offer: &LookAlikeOffer) -> Self {
        let listed = match offer.listed {
            0 => String::new(),
            count => format!("{} in equipment lists · ", ui::number(count)),
        };
        let note = match offer.joined {
            0 => format!("{listed}none known to be in this group"),
            count => format!("{listed}{} known to be in this group", ui::number(count)),
        };
        Self {
            class: offer.class.clone(),
            vendor: offer.vendor.text().to_owned(),
            model: offer.model.text().to_owned(),
            note,
            is_proposed: offer.is_proposed,
        }
    }

    fn product(&self) -> String {
        format!("{} {}", self.vendor, self.model).trim().to_owned()
    }

    fn field(&self, digit: usize) -> Html {
        let value = json!({ "answer": self.class, "vendor": self.vendor, "model": self.model });
        let product = self.product();
        html! { label.pick {
            input type="radio" name="choice" value=(value.to_string()) required checked[self.is_proposed] aria-keyshortcuts=(digit);
            (key(digit))
            span { b { (ui::label(&self.class)) } " " @if product.is_empty() { "of several or unknown models" } @else { (product) } }
            small { (self.note) }
        } }
    }
}

/// The offers. The first one's class follows it alone, because siblings of one maker share a service.
fn offered(group: &GroupView) -> Vec<Choice> {
    let mut choices = Vec::from_iter(group.offers.iter().map(Choice::of_offer));
    if let Some(class) = choices.first().map(|first| first.class.clone())
        && !choices.iter().any(|one| one.class == class && one.product().is_empty())
    {
        choices.insert(1, Choice::of_class(&class));
    }
    choices
}

/// The classes, and the models of the inventory and its lists, that have every word of a text.
async fn found(page: &Page, text: &str) -> Result<Vec<Choice>, Failure> {
    let source = models::source(page, text).without("site").and("by", "class");
    let (classes, counts) = futures::try_join!(parts::classes(page), page.all(source))?;
    let classes = classes.iter().map(|(class, _)| Choice::of_class(class));
    let products = counts.data.iter().filter_map(Choice::of_count);
    let text = text.to_lowercase();
    let matches = |choice: &Choice| {
        let own = format!("{} {} {}", choice.class, ui::label(&choice.class), choice.product())
            .to_lowercase();
        choice.class != "unknown" && text.split_whitespace().all(|word| own.contains(word))
    };
    Ok(classes.chain(products).filter(matches).collect())
}

pub(super) async fn fields(page: &Page, question: Question<'_>) -> Result<Html, Failure> {
    let text = page.query("q");
    let all = if text.is_empty() { offered(question.group) } else { found(page, text).await? };
    let (shown, others) = all.split_at(all.len().min(CHOICES_MAX));
    let digit = shown.len() + 1;
    Ok(html! { fieldset.picks {
        legend { "They are" }
        @for (digit, choice) in (1..).zip(shown) { (choice.field(digit)) }
        label.pick {
            (key(digit))
            input type="search" name="q" value=(text) form="find-class" autocomplete="off" aria-keyshortcuts=(digit)
                aria-label="Search classes, vendors and models" placeholder="Search classes, vendors and models…";
        }
        @if !others.is_empty() || !text.is_empty() { p { small {
            @if !others.is_empty() { (ui::number(others.len())) " more: narrow the search. " }
            @if shown.is_empty() { "No class or model matches. For a new model, search for its class, such as pump. " }
            @if !text.is_empty() { a href=(link(page, question.view)) { "Clear the search" } }
        } } }
        @if !text.is_empty() && shown.iter().any(|choice| choice.product().is_empty()) { div.fields {
            (Field::new("vendor", "Vendor, with a class alone").placeholder("Optional").text())
            (Field::new("model", "Model, with a class alone").placeholder("Optional").text())
        } }
    } })
}

/// The class, vendor and model of a sent form, as members of an answer.
pub(super) fn chosen(form: &Form) -> Result<Value, Failure> {
    let choice: Value = form.get("choice").parse().unwrap_or_default();
    let Some(class) = choice["answer"].as_str() else {
        return Err(Failure::invalid("Choose a class or a model, or search for one."));
    };
    let mut answer = parts::filled(form, &["vendor", "model"]);
    let product =
        ["vendor", "model"].map(|member| (member, choice[member].as_str().unwrap_or_default()));
    let product: Value = product.into_iter().filter(|(_, text)| !text.is_empty()).collect();
    if product != json!({}) {
        if answer != json!({}) {
            return Err(Failure::invalid(
                "The choice already names a product. Clear the vendor and model, or choose a class alone.",
            ));
        }
        answer = product;
    }
    answer["answer"] = class.into();
    Ok(answer)
}
