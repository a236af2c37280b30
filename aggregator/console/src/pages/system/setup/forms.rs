//! The forms of the set-up steps. Those about the machine exist only under `serve`.

use wardmesh_model::system::setup::{MachineStatus, Setup};

use crate::pages::parts;
use crate::prelude::*;

/// The notification that the mail step creates, and the file with its password.
const MAIL: &str = "mail";
const MAIL_PASSWORD: &str = "mail-password";

pub(super) fn form(page: &Page, step: &str, body: Html) -> Html {
    page.form(Link::console("/setup").join(step), body)
}

/// A form about the machine, unless a flag of `serve` has settled its choice.
pub(super) fn unless_flag(machine: &MachineStatus, flag: &str, form: Html) -> Html {
    match machine.flags.iter().any(|one| one == flag) {
        true => {
            html! { p.muted { "The server was started with " code { (flag) } ", which sets this." } }
        }
        false => form,
    }
}

pub(super) fn skip(page: &Page, step: &str, is_skipped: bool) -> Html {
    form(
        page,
        "skip",
        html! { button.small.quiet name="step" value=(step) { @if is_skipped { "Do not skip" } @else { "Skip this step" } } },
    )
}

pub(super) fn of(page: &Page, step: &str, machine: Option<&MachineStatus>) -> Html {
    let link = |path, label: &str| html! { p { a.button href=(Link::console(path)) { (label) } } };
    let is_serve = machine.is_some();
    html! {
        @match step {
            "traffic" => {
                @if let Some(machine) = machine { (unless_flag(machine, "--interface", capture(page, machine))) }
                @if page.sites.data.is_empty() { (link("/admin", "Add a site")) } @else { (link("/admin/sensors", "Enrol a sensor on another host")) }
            }
            "networks" => p.row { @for (id, title) in page.site_options() { a.button href=(Link::console("/admin/sites").join(id)) { "Networks of " (title) } } },
            "feeds" => {
                @if let Some(machine) = machine { (feeds(page, machine)) }
                (link("/admin/feeds", if is_serve { "Import files instead" } else { "Open the feeds" }))
            }
            "equipment" => (link("/devices/import", "Upload an equipment list")),
            "look-alikes" => (link("/devices/look-alikes", "Name look-alikes")),
            "contain" => (link("/segmentation", "Choose the networks")),
            "scanners" => @if page.may("POST", "/detection/hosts") {
                (form(page, step, html! { div.filters {
                    (Field::new("address", "Scanner's address").required().text()) (parts::one_site(page)) button.primary { "Add scanner" }
                } }))
            },
            "mail" => @if page.may("POST", "/sinks") { (mail(page, is_serve)) details { summary { "Use Microsoft 365" } (microsoft_mail(page, is_serve)) } },
            "people" => (link("/admin/people", "Invite people")),
            "backups" => @if let Some(machine) = machine { (backup_faults(page)) (backup_key(page, machine)) (unless_flag(machine, "--backup-dir", backups(page, machine))) }
                @else { p { "Turn on the chart's backup job, or run " code { "wardmesh snapshot save FILE" } " daily." } },
            _ => (link("/admin/people", "See the recommended settings")),
        }
    }
}

fn capture(page: &Page, machine: &MachineStatus) -> Html {
    form(
        page,
        "traffic",
        html! {
            @if let Some(error) = &machine.capture_error { p { strong { (ui::sentence(error)) "." } } }
            fieldset.choices {
                legend { "Interfaces that receive the mirror" }
                @for name in &machine.interfaces {
                    (Field::new("interface", name).value(name).checkbox(machine.capturing.contains(name)))
                }
            }
            button.primary { "Capture" }
        },
    )
}

fn feeds(page: &Page, machine: &MachineStatus) -> Html {
    form(
        page,
        "feeds",
        html! {
            (unless_flag(machine, "--update-advisories", Field::new("daily", "Also update them every day").checkbox(true)))
            p.muted { "This machine downloads them from CISA, NVD, FIRST, OSV and the FDA." }
            button.primary { "Update now" }
        },
    )
}

fn mail(page: &Page, is_serve: bool) -> Html {
    form(
        page,
        "mail",
        html! {
            div.fields {
                (Field::new("url", "Mail server").placeholder("smtp://mail.example.org").required().text())
                (Field::new("to", "Send findings to").placeholder("security@example.org").required().text())
                (Field::new("from", "Sender (optional)").text())
                (Field::new("username", "SMTP user (optional)").autocomplete("off").text())
                @if is_serve { (Field::new("password", "SMTP password").autocomplete("new-password").hint("Kept in a file on this machine.").input("password")) }
                @else { (Field::new("secret_file", "Password file").hint("Its name in every node's secrets directory.").text()) }
            }
            (Field::new("ca", "Its CA, if that is your own (PEM, optional)").textarea(2))
            button.primary { "Save and send a test" }
        },
    )
}

fn microsoft_mail(page: &Page, is_serve: bool) -> Html {
    form(
        page,
        "microsoft-mail",
        html! {
            p.muted { "Register an application in Entra ID with the permission SMTP.SendAsApp, give it access to a mailbox, and turn on SMTP AUTH for that mailbox." }
            div.fields {
                (Field::new("tenant", "Directory (tenant) ID").required().text())
                (Field::new("client", "Application (client) ID").required().text())
                @if is_serve { (Field::new("client_secret", "Client secret").autocomplete("new-password").hint("Its value, not its ID. Kept in a file on this machine.").required().input("password")) }
                @else { (Field::new("client_secret_file", "File with the client secret").hint("Its name in every node's secrets directory.").required().text()) }
                (Field::new("mailbox", "Sending mailbox").placeholder("wardmesh@example.org").required().text())
                (Field::new("recipients", "Recipients of findings").placeholder("security@example.org").required().text())
            }
            button.primary { "Connect Microsoft 365" }
        },
    )
}

/// Exchange Online's SMTP server, with the token server of a tenant.
fn microsoft_url(tenant: &str, client: &str) -> Result<String, Failure> {
    let is_id =
        |text: &str| text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.".contains(&byte));
    if tenant.is_empty() || client.is_empty() || !is_id(tenant) || !is_id(client) {
        return Err(Failure::invalid(
            "Copy the tenant's and the client's ID from the application's overview in Entra ID.",
        ));
    }
    let token_url = format!("https://login.microsoftonline.com/{tenant}/oauth2/v2.0/token");
    Ok(format!(
        "smtp://smtp.office365.com:587?oauth_token_url={token_url}&oauth_client_id={client}"
    ))
}

fn backup_faults(page: &Page) -> Html {
    html! {
        @for fault in super::faults(page).filter(|one| one.check == "backup") {
            p { strong { (ui::sentence(&fault.message)) ". " } (ui::advice(page, &ui::sentence(&fault.remedy))) "." }
        }
    }
}

fn backup_key(page: &Page, machine: &MachineStatus) -> Html {
    html! {
        @if machine.backup_key_unsaved {
            (form(page, "backup-key", html! { button.primary { "Download the key" } }))
            (form(page, "backup-key-saved", html! {
                (Field::new("saved", "The key is saved on another machine, such as in a password manager").required().checkbox(false))
                button { "Delete the key from this server" }
            }))
            p.muted { "Both need your second factor." }
        }
    }
}

fn backups(page: &Page, machine: &MachineStatus) -> Html {
    form(
        page,
        "backups",
        html! {
            (Field::new("dir", "Folder").value(machine.backup_dir.text()).hint("An absolute path on another disk or a share. The packaged service can write to /var/backups/wardmesh.").required().text())
            (Field::new("recipient", "Encrypt to this age public key (optional)").value(machine.backup_recipients.first().map_or("", String::as_str)).placeholder("age1…").hint("Leave it empty, and Wardmesh makes a key for you to save.").text())
            button.primary { "Back up now and daily" }
        },
    )
}

pub(super) async fn change_machine(page: &Page, change: Value) -> Result<MachineStatus, Failure> {
    page.send("POST", Link::api("/setup/machine"), &change).await?.read()
}

/// Tests the notification, and only then saves it with its password.
async fn connect_mail(
    page: &Page,
    form: &Form,
    mut sink: Value,
    [secret, to]: [&str; 2],
) -> Result<(), Failure> {
    if let Some((_, password)) =
        form.pairs().find(|(name, value)| *name == secret && !value.is_empty())
    {
        sink["secret"] = password.into();
        sink["secret_file"] = MAIL_PASSWORD.into();
    }
    sink["name"] = MAIL.into();
    sink["type"] = "email".into();
    sink["to"] = json!(parts::words(form.get(to)));
    sink["topics"] = json!(["findings", "exposures", "assignments", "digest"]);
    sink["min_severity"] = "medium".into();
    sink["replace"] = true.into();
    sink["test"] = true.into();
    page.send("POST", Link::api("/sinks"), &sink).await.map(drop)
}

pub(super) async fn submit(page: Page, Path(step): Path<String>, form: Form) -> Reply {
    let message = match step.as_str() {
        "traffic" => {
            change_machine(
                &page,
                json!({ "change": "capture", "interfaces": form.all("interface") }),
            )
            .await?;
            if form.all("interface").is_empty() {
                "Nothing is captured."
            } else {
                "Capturing. The first devices appear within a minute."
            }
        }
        "feeds" => {
            let status = change_machine(&page, json!({ "change": "update_feeds" })).await?;
            let (is_daily, is_settled) = (
                form.optional("daily").is_some(),
                status.flags.iter().any(|flag| flag == "--update-advisories"),
            );
            if !is_settled && status.daily_feeds != is_daily {
                change_machine(&page, json!({ "change": "daily_feeds", "enabled": is_daily }))
                    .await?;
            }
            "The update has started."
        }
        "scanners" => {
            let mut host = parts::filled(&form, &["address", "site"]);
            (host["role"], host["reason"]) = ("scanner".into(), "Our own scanner".into());
            page.send("POST", Link::api("/detection/hosts"), &host).await?;
            "Scanner added."
        }
        "mail" => {
            let mut sink = parts::filled(&form, &["url", "from", "username", "secret_file", "ca"]);
            if let Some(host) = form.optional("url").filter(|url| !url.contains("://")) {
                sink["url"] = format!("smtp://{host}").into();
            }
            connect_mail(&page, &form, sink, ["password", "to"]).await?;
            "The mail server accepted a test message."
        }
        "microsoft-mail" => {
            let url = microsoft_url(form.get("tenant"), form.get("client"))?;
            let sink = json!({ "url": url, "username": form.get("mailbox"), "secret_file": form.optional("client_secret_file") });
            connect_mail(&page, &form, sink, ["client_secret", "recipients"]).await?;
            "Microsoft 365 accepted a test message."
        }
        "backups" => {
            change_machine(&page, json!({ "change": "backups", "dir": form.get("dir"), "recipient": form.optional("recipient") })).await?;
            "A backup has started."
        }
        "skip" => {
            let Setup { mut skipped, .. } = page.get(Link::api("/setup")).await?;
            let step = form.get("step");
            if skipped.iter().any(|one| one == step) {
                skipped.retain(|one| one != step);
            } else {
                skipped.push(step.to_owned());
            }
            page.send("PUT", Link::api("/setup"), &json!({ "skipped": skipped })).await?;
            "Checklist saved."
        }
        _ => return super::server::submit(&page, &step, &form).await,
    };
    page.done(Link::console("/setup"), message)
}
