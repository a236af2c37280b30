//! The pages for visitors who are not signed in. The node handles their forms.

use axum::response;
use maud::Html;
use maud::html;

use crate::layout::bare;
use crate::ui;
use crate::ui::Field;

/// The sign-in page.
#[derive(Debug, Default)]
pub struct SignIn<'a> {
    /// The path to open afterwards.
    pub next: &'a str,
    /// Where single sign-on starts, if it is configured.
    pub provider_url: Option<String>,
    /// Why the visitor is here.
    pub notice: Option<&'a str>,
    /// Why sign-in failed or is unavailable.
    pub error: Option<String>,
    /// Whether the node admits this visitor without credentials.
    pub is_optional: bool,
    /// Whether local accounts exist.
    pub takes_passwords: bool,
    /// Whether a token opens the console.
    pub takes_tokens: bool,
    /// The address of an attempt that failed.
    pub address: &'a str,
    /// The tenant of such an attempt; `None` if only the default tenant has local accounts.
    pub tenant: Option<&'a str>,
}

impl<'a> SignIn<'a> {
    /// A page that leads to `next`.
    #[must_use]
    pub fn returning_to(next: &'a str) -> Self {
        Self { next, takes_tokens: true, ..Self::default() }
    }

    /// The whole document.
    pub fn render(&self) -> response::Html<String> {
        let body = html! {
            @if let Some(error) = &self.error { div.notice.critical role="alert" { (error) } }
            @if let Some(notice) = self.notice { div.notice.neutral role="status" { (notice) } }
            @if let Some(url) = &self.provider_url { a.button.primary href=(url) { "Continue with single sign-on" } }
            @if self.is_optional { a.button.primary href=(self.next) { "Continue as the local administrator" } }
            @if self.takes_passwords { (self.password_form()) }
            @if self.takes_tokens && self.takes_passwords {
                details { summary { "Use a token" } div.stack { (self.token_form(false)) } }
            } @else if self.takes_tokens {
                (self.token_form(self.provider_url.is_none() && !self.is_optional))
            }
        };
        response::Html(bare("Sign in", &body).into_string())
    }

    fn password_form(&self) -> Html {
        let is_first = self.provider_url.is_none();
        html! {
            form.form method="post" action="/console/sign-in/password" {
                (ui::hidden("next", self.next))
                @if let Some(tenant) = self.tenant { (Field::new("tenant", "Tenant").value(tenant).placeholder("default").text()) }
                (Field::new("address", "E-mail address").value(self.address).autocomplete("username").required().input("email"))
                (Field::new("password", "Password").autocomplete("current-password").required().input("password"))
                (ui::one_time_code("code"))
                button.primary[is_first] type="submit" { "Sign in" }
                small { "Lost your password or all your codes? An administrator can reset your account." }
            }
        }
    }

    fn token_form(&self, is_first: bool) -> Html {
        html! {
            form.form method="post" action="/console/sign-in" {
                (ui::hidden("next", self.next))
                label.field {
                    span { "Token" }
                    input type="password" name="token" required autofocus[is_first] autocomplete="current-password" aria-describedby="token-help";
                }
                button.primary[is_first] type="submit" { @if self.takes_passwords { "Sign in with the token" } @else { "Sign in" } }
            }
            p.muted #token-help {
                "Ask your administrator for a token. If you started " code { "wardmesh serve" } ", use the contents of "
                code { "admin-token" } " in its data directory."
            }
        }
    }
}

/// An error that prevented a page from being rendered.
pub fn failure(title: &str, message: &str) -> response::Html<String> {
    let body = html! {
        div.notice.critical role="alert" { (message) }
        a.button href="/console" { "Back to the console" }
    };
    response::Html(bare(title, &body).into_string())
}
