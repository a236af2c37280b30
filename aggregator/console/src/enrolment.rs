//! The pages on which an invited person sets a password and a second factor. The node handles their form.

use axum::response;
use maud::{Html, html};
use qrcodegen::{QrCode, QrCodeEcc};
use url::form_urlencoded::byte_serialize;

use crate::layout::bare;
use crate::ui::{self, Field};

/// Modules of white around a QR code (ISO/IEC 18004).
const QUIET_ZONE: i32 = 4;

/// The form behind an invitation's link.
#[derive(Default)]
pub struct EnrolmentForm<'a> {
    /// The link's token.
    pub token: &'a str,
    /// The TOTP seed in Base32.
    pub seed: &'a str,
    /// The same seed as the node encrypted it.
    pub sealed_seed: &'a str,
    /// The person's name.
    pub name: &'a str,
    /// The person's address.
    pub address: &'a str,
    /// Whether the visitor becomes the first administrator, and enters those two.
    pub is_first: bool,
    /// Why the form was refused.
    pub error: Option<String>,
}

impl EnrolmentForm<'_> {
    /// The whole document.
    pub fn render(&self) -> response::Html<String> {
        let account: String =
            byte_serialize(if self.is_first { b"administrator" } else { self.address.as_bytes() })
                .collect();
        let uri = format!("otpauth://totp/Wardmesh:{account}?secret={}&issuer=Wardmesh", self.seed);
        let letters: Vec<_> = self.seed.chars().collect();
        let grouped = letters.chunks(4).map(String::from_iter).collect::<Vec<_>>().join(" ");
        let body = html! {
            @if let Some(error) = &self.error { div.notice.critical role="alert" { (error) } }
            form.form method="post" action="/console/sign-in/invitation" {
                (ui::hidden("token", self.token))
                (ui::hidden("seed", self.sealed_seed))
                @if self.is_first {
                    (Field::new("name", "Your name").value(self.name).autocomplete("name").required().text())
                    (Field::new("address", "E-mail address").value(self.address).autocomplete("username").required().input("email"))
                } @else {
                    p { "Welcome, " (self.name) "." }
                    label.field { span { "You sign in as" } input type="email" value=(self.address) autocomplete="username" readonly; }
                }
                (ui::new_password("password"))
                p { "Scan this with an authenticator app, or enter the key by hand." }
                (qr_code(&uri))
                (ui::code(&grouped))
                (Field::new("code", "Code from the app").autocomplete("one-time-code").required().text())
                button.primary type="submit" { "Create account" }
            }
        };
        response::Html(
            bare(
                if self.is_first {
                    "Create the first administrator"
                } else {
                    "Set up your account"
                },
                &body,
            )
            .into_string(),
        )
    }
}

/// Black on white in both themes, because some apps read no other.
fn qr_code(text: &str) -> Html {
    let Ok(code) = QrCode::encode_text(text, QrCodeEcc::Medium) else { return Html::default() };
    let modules = (0..code.size()).flat_map(|y| (0..code.size()).map(move |x| (x, y)));
    let dark = modules.filter(|(x, y)| code.get_module(*x, *y));
    let path: String =
        dark.map(|(x, y)| format!("M{} {}h1v1h-1z", x + QUIET_ZONE, y + QUIET_ZONE)).collect();
    let side = code.size() + 2 * QUIET_ZONE;
    html! {
        svg.qr viewBox={ "0 0 " (side) " " (side) } role="img" aria-label="QR code of the key" shape-rendering="crispEdges" {
            rect width=(side) height=(side) fill="#fff" {}
            path d=(path) fill="#000" {}
        }
    }
}

/// The page that shows a new account's recovery codes, once.
pub fn recovery_codes(codes: &[String]) -> response::Html<String> {
    let body = html! {
        p { "Each code signs you in once if you lose your authenticator. " strong { "Store them safely now: they are not shown again." } }
        (ui::code(&codes.join("\n")))
        a.button.primary href="/console" { "Continue" }
    };
    response::Html(bare("Your recovery codes", &body).into_string())
}
