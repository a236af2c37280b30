//! The set-up steps of a single server: its site's name, address, certificate, recovery file and access settings.

use std::collections::BTreeSet;

use axum::body::Bytes;
use wardmesh_model::access::settings::AccessView;
use wardmesh_model::system::setup::{MachineStatus, Setup};

use super::Check;
use super::forms::{self, change_machine, unless_flag};
use crate::export::attachment;
use crate::pages::parts;
use crate::prelude::*;

const REQUIRE_MFA: &str = "WARDMESH__HTTP__REQUIRE_MFA";

/// The site's name, unless it is still the ID.
fn site_name<'a>(page: &'a Page, machine: &'a MachineStatus) -> &'a str {
    let id = machine.site.as_str();
    Some(page.site_title(id)).filter(|title| *title != id).unwrap_or_default()
}

pub(super) fn check(page: &Page, step: &str, machine: &MachineStatus) -> Check {
    let failure = |check: &str| {
        let fault = super::faults(page).find(|one| one.check == check && one.failed)?;
        Some(Check { is_done: false, says: ui::sentence(&fault.message) })
    };
    match step {
        "site" => {
            let name = site_name(page, machine);
            Check::new(!name.is_empty(), name, format!("It is called “{}”", machine.site))
        }
        "network" => failure("address").unwrap_or_else(|| {
            Check::new(machine.open_to_network, &machine.url, "Only this machine can reach it")
        }),
        "certificate" => failure("certificate").unwrap_or_else(|| {
            Check::new(
                machine.own_certificate,
                "Your certificate is in use",
                "Wardmesh issues its own",
            )
        }),
        _ => {
            let fault = match machine.recovery_error.as_deref() {
                Some(error) => error,
                None if machine.recovery_recipients.is_empty() => "no recovery file is kept",
                None if machine.backup_dir.is_none() => {
                    "it is kept beside the backups, which have no folder yet"
                }
                None => "",
            };
            Check::new(
                fault.is_empty(),
                "It is kept current beside the backups",
                ui::sentence(fault),
            )
        }
    }
}

/// `None` for another step.
pub(super) fn form(
    page: &Page,
    step: &str,
    machine: &MachineStatus,
    access: Option<&AccessView>,
) -> Option<Html> {
    let form = |body| forms::form(page, step, body);
    Some(match step {
        "site" => form(html! { div.filters {
            (ui::hidden("site", &machine.site))
            (Field::new("title", "Site name").value(site_name(page, machine)).placeholder("Harbour Clinic").required().text())
            button.primary { "Save name" }
        } }),
        "network" => unless_flag(machine, "--listen", form(network(machine))),
        "certificate" => {
            unless_flag(machine, "WARDMESH__HTTP__TLS__CERTIFICATE", form(certificate(machine)))
        }
        "recovery" => html! {
            (unless_flag(machine, "--backup-recipient", form(recovery(machine))))
            @if !machine.recovery_recipients.is_empty() {
                (forms::form(page, "recovery-file", html! { button { "Download the recovery file" } }))
            }
            p.muted { "A download and a new key each need your second factor, and raise a finding." }
        },
        "access" => form(limits(machine, access)),
        _ => return None,
    })
}

fn network(machine: &MachineStatus) -> Html {
    let is_open = machine.open_to_network;
    let url = url::Url::parse(&machine.url).ok().filter(|_| is_open);
    let host = url.as_ref().and_then(url::Url::host_str).unwrap_or(&machine.host_name);
    html! {
        (Field::new("host", "This server's DNS name or IP address").value(host).hint("Remote sensors remember it, so a name is best.").required().text())
        p.row {
            button.primary { "Open and restart" }
            @if is_open { button name="remove" value="true" formnovalidate { "Close to other machines" } }
        }
    }
}

fn certificate(machine: &MachineStatus) -> Html {
    html! {
        (Field::new("chain", "Certificate, followed by its chain (PEM)").required().textarea(4))
        (Field::new("secret_key", "Private key (PEM)").hint("Kept in a file on this machine.").required().textarea(4))
        p.row {
            button.primary { "Use this certificate" }
            @if machine.own_certificate { button name="remove" value="true" formnovalidate { "Remove the certificate" } }
        }
    }
}

fn recovery(machine: &MachineStatus) -> Html {
    let key = machine
        .recovery_recipients
        .first()
        .or(machine.backup_recipients.first())
        .map_or("", String::as_str);
    html! {
        (Field::new("recipient", "Encrypt it to this age public key").value(key).placeholder("age1…")
            .hint("On another machine, “age-keygen -o backup-key.txt” prints one. Check that you hold its private key.").required().text())
        button.primary { "Keep a recovery file" }
    }
}

/// The distinct values, sorted and separated by commas.
fn listed<'a>(values: impl IntoIterator<Item = &'a String>) -> String {
    let all: BTreeSet<_> = values.into_iter().map(String::as_str).collect();
    Vec::from_iter(all).join(", ")
}

/// The present access settings, with the recommended ones filled in.
fn limits(machine: &MachineStatus, access: Option<&AccessView>) -> Html {
    let networks = access.map_or_default(|access| listed(&access.allowed_networks));
    let bindings = access.map_or_default(|access| {
        listed(access.secret_hosts.iter().chain(&access.secret_hosts_in_use))
    });
    let idle = match access.and_then(|access| access.idle_timeout_seconds).unwrap_or(900) {
        seconds if seconds % 60 == 0 => format!("{}m", seconds / 60),
        seconds => format!("{seconds}s"),
    };
    html! {
        (unless_flag(machine, REQUIRE_MFA, Field::new("require_mfa", "Admit only people with a second factor to the console and approvals").checkbox(true)))
        (unless_flag(machine, "WARDMESH__HTTP__IDLE_TIMEOUT", Field::new("idle_timeout", "End idle sessions after").value(&idle).text()))
        (unless_flag(machine, "WARDMESH__DELIVERY__ALLOWED_NETWORKS", Field::new("allowed_networks", "Networks that notifications and connectors may reach")
            .value(&networks).placeholder("10.20.0.0/16").hint("Leave it empty for any.").text()))
        (unless_flag(machine, "WARDMESH__DELIVERY__SECRET_HOSTS", Field::new("bindings", "Hosts to which each stored password may go")
            .value(&bindings).placeholder("mail-password=mail.example.org").text()))
        button.primary { "Apply and restart" }
    }
}

/// A field that a variable settles is not in the form, and is left out of the change.
async fn access_change(page: &Page, form: &Form) -> Result<Value, Failure> {
    let sent = |name| form.pairs().any(|(own, _)| own == name).then(|| form.get(name));
    let setup: Setup = page.get(Link::api("/setup")).await?;
    let is_settled =
        setup.machine.is_some_and(|machine| machine.flags.iter().any(|flag| flag == REQUIRE_MFA));
    Ok(json!({
        "change": "access",
        "require_mfa": (!is_settled).then(|| sent("require_mfa").is_some()),
        "idle_timeout": sent("idle_timeout"),
        "allowed_networks": sent("allowed_networks").map(parts::words),
        "secret_hosts": sent("bindings").map(parts::words),
    }))
}

pub(super) async fn submit(page: &Page, step: &str, form: &Form) -> Reply {
    let is_removed = form.optional("remove").is_some();
    let change = match step {
        "site" => {
            page.send("POST", Link::api("/sites"), &parts::filled(form, &["site", "title"]))
                .await?;
            return page.done(Link::console("/setup"), "Site named.");
        }
        "recovery-file" => {
            let file =
                page.call("POST", &Link::api("/setup/recovery-file"), &[], Bytes::new()).await?;
            return Ok(attachment(
                "recovery-wardmesh.age",
                "application/octet-stream",
                file.into_body(),
            ));
        }
        "backup-key" => {
            let key = page.call("POST", &Link::api("/setup/backup-key"), &[], Bytes::new()).await?;
            return Ok(attachment("backup-key.txt", "application/octet-stream", key.into_body()));
        }
        "backup-key-saved" => json!({ "change": "backup_key_saved" }),
        "network" => {
            json!({ "change": "network", "host": (!is_removed).then(|| form.get("host")) })
        }
        "certificate" if is_removed => json!({ "change": "certificate", "pem": "" }),
        "certificate" => {
            json!({ "change": "certificate", "pem": format!("{}\n{}\n", form.get("chain"), form.get("secret_key")) })
        }
        "recovery" => json!({ "change": "recovery", "recipient": form.get("recipient") }),
        "access" => access_change(page, form).await?,
        _ => return Err(Failure::not_found("There is no such step.")),
    };
    let status = change_machine(page, change).await?;
    if !status.restarting {
        return page.done(Link::console("/setup"), "Saved.");
    }
    let origin = if step == "access" { "" } else { &status.url };
    page.render(Heading::new("The server is restarting").parent("Set-up", Link::console("/setup")), html! {
        div.card.stack {
            p { "The change is saved. The restart takes a few seconds, and you may have to sign in again." }
            @if origin.starts_with("https:") && !status.own_certificate {
                p { "Your browser will warn of an unknown CA until you add your own certificate in the next step." }
            }
            p { a.button.primary href={ (origin) "/console/setup" } { "Continue" @if !origin.is_empty() { " at " (origin) } } }
        }
    })
}
