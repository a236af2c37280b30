//! Labelled form controls.

use maud::ToHtml;

use crate::prelude::*;

/// A control with its label. Finish it with the method that names its type.
#[derive(Clone, Copy, Default)]
pub(crate) struct Field<'a> {
    name: &'a str,
    label: &'a str,
    value: &'a str,
    hint: Option<&'a str>,
    placeholder: Option<&'a str>,
    autocomplete: Option<&'a str>,
    required: bool,
}

impl<'a> Field<'a> {
    pub(crate) fn new(name: &'a str, label: &'a str) -> Self {
        Self { name, label, ..Self::default() }
    }

    pub(crate) fn value(self, value: &'a str) -> Self {
        Self { value, ..self }
    }

    pub(crate) fn hint(self, hint: &'a str) -> Self {
        Self { hint: Some(hint), ..self }
    }

    pub(crate) fn placeholder(self, placeholder: &'a str) -> Self {
        Self { placeholder: Some(placeholder), ..self }
    }

    /// Tells password managers what the field holds.
    pub(crate) fn autocomplete(self, purpose: &'a str) -> Self {
        Self { autocomplete: Some(purpose), ..self }
    }

    pub(crate) fn required(self) -> Self {
        Self { required: true, ..self }
    }

    pub(crate) fn text(self) -> Html {
        self.input("text")
    }

    /// A text input that suggests the options of a `datalist`.
    pub(crate) fn suggesting(self, list: &str) -> Html {
        self.around(html! { input type="text" name=(self.name) value=(self.value) list=(list); })
    }

    /// An input of an HTML type such as `date`, `number` or `file`.
    pub(crate) fn input(self, kind: &str) -> Html {
        let value = Some(self.value).filter(|value| !value.is_empty());
        self.around(html! {
            input type=(kind) name=(self.name) value=[value] placeholder=[self.placeholder] autocomplete=[self.autocomplete] required[self.required];
        })
    }

    pub(crate) fn textarea(self, rows: u8) -> Html {
        self.around(html! {
            textarea name=(self.name) rows=(rows) placeholder=[self.placeholder] required[self.required] { (self.value) }
        })
    }

    /// A choice of values with their labels. The placeholder labels a first, empty option.
    pub(crate) fn select<V: AsRef<str>, L: ToHtml>(
        self,
        options: impl IntoIterator<Item = (V, L)>,
    ) -> Html {
        self.around(html! {
            select name=(self.name) required[self.required] {
                @if let Some(label) = self.placeholder { option value="" { (label) } }
                @for (value, label) in options {
                    option value=(value.as_ref()) selected[value.as_ref() == self.value] { (label) }
                }
            }
        })
    }

    /// A choice of API keywords.
    pub(crate) fn keywords(self, keywords: &[&str]) -> Html {
        self.select(keywords.iter().map(|keyword| (keyword, ui::label(keyword))))
    }

    /// A checkbox that sends its value, or `true` if it has none.
    pub(crate) fn checkbox(self, checked: bool) -> Html {
        let value = if self.value.is_empty() { "true" } else { self.value };
        html! {
            label.check {
                input type="checkbox" name=(self.name) value=(value) checked[checked] required[self.required];
                span { (self.label) @if let Some(hint) = self.hint { small { (hint) } } }
            }
        }
    }

    fn around(self, control: Html) -> Html {
        html! { label.field { span { (self.label) } (control) @if let Some(hint) = self.hint { small { (hint) } } } }
    }
}

/// The field for a second factor.
pub(crate) fn one_time_code(name: &str) -> Html {
    let field = Field::new(name, "Code").hint("From your authenticator app, or a recovery code.");
    field.autocomplete("one-time-code").required().text()
}

/// The field in which a person chooses a password, and the one that repeats it.
pub(crate) fn new_password(name: &str) -> Html {
    let field = |name, label| Field::new(name, label).autocomplete("new-password").required();
    html! {
        (field(name, "New password").hint("At least 12 characters. A few unrelated words work well.").input("password"))
        (field("password_again", "Repeat the password").input("password"))
    }
}

pub(crate) fn hidden(name: &str, value: impl ToHtml) -> Html {
    html! { input type="hidden" name=(name) value=(value); }
}
