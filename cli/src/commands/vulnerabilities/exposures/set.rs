//! `wardmesh exposures set`: dispositions for devices or for a model.

use std::collections::BTreeSet;

use crate::commands::prelude::*;
use crate::resolve;

#[derive(clap::Args, Debug)]
#[command(
    override_usage = "wardmesh exposures set <DEVICE>... <ADVISORY> --state <STATE> --reason <REASON>\n       \
        wardmesh exposures set --model <MODEL> <ADVISORY> --state <STATE> --reason <REASON>",
    after_help = "Examples:\n  \
        wardmesh exposures set pump-3 pump-4 ICSMA-23-194-01 --state mitigated --reason 'behind a filter'\n  \
        wardmesh exposures set --model 'Alaris 8015' ICSMA-23-194-01 --state accepted \
        --until 2027-06-30 --reason 'replaced in June'"
)]
pub(super) struct Args {
    /// Name devices by ID, name, address or serial number; omit them with --model
    #[arg(value_name = "DEVICE")]
    first: String,
    /// Name the advisory by ID, after the last device
    #[arg(value_name = "ADVISORY")]
    rest: Vec<String>,
    /// Cover every device of this model, including later ones unless the state is fixed
    #[arg(long)]
    model: Option<String>,
    /// Limit --model to this vendor
    #[arg(long, requires = "model")]
    vendor: Option<String>,
    /// Limit --model to a version, or a range such as '<12.3'
    #[arg(long, requires = "model")]
    firmware: Option<String>,
    /// Limit --model to this site
    #[arg(long, requires = "model")]
    site: Option<String>,
    /// Cover all vulnerabilities that the advisory's software has now
    #[arg(long)]
    whole_software: bool,
    /// Set the disposition: mitigated, accepted or fixed; an empty value clears it
    #[arg(long)]
    state: String,
    /// Expire the disposition at this date (UTC) or time, such as 2027-06-30
    #[arg(long, value_name = "TIME")]
    until: Option<String>,
    /// Record this reason in the audit log
    #[arg(long)]
    reason: String,
}

pub(super) fn run(args: &Args, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
    let Args { first, rest, model, vendor, firmware, site, whole_software, state, until, reason } =
        args;
    let targets: Vec<_> = std::iter::once(first).chain(rest).cloned().collect();
    let (client, state) = (access.client(), Some(state).filter(|state| !state.is_empty()));
    let answers = match (model, targets.split_last()) {
        (Some(model), Some((advisory, []))) => {
            let body = json!({"advisory": advisory, "model": model, "vendor": vendor, "firmware": firmware,
                "site": site, "state": state, "until": until, "reason": reason, "whole_software": whole_software});
            vec![client.post("/api/v1/dispositions", &body)?]
        }
        (None, Some((advisory, devices @ [_, ..]))) => treat(
            &client,
            devices,
            advisory,
            &json!({"state": state, "until": until, "reason": reason, "whole_software": whole_software}),
        )?,
        _ => {
            return Err(Failure::Usage(
                "name either devices or --model, and then one advisory".to_owned(),
            ));
        }
    };
    for answer in &answers {
        match (answer["overruled"].as_u64(), answer["state"].as_str()) {
            (Some(count @ 1..), _) => {
                note(&format!("devices that keep their own decision: {count}"))
            }
            (_, Some(now))
                if state.map_or(answer["treatment"].is_object(), |state| state != now) =>
            {
                note(&format!("{} is {now}: {}", at(answer, "/name"), prevailing(answer)));
            }
            _ => {}
        }
    }
    if let [only] = &answers[..] {
        return Ok(output::changed(
            only,
            if state.is_some() { "Recorded the disposition." } else { "Removed the disposition." },
            access.output,
            out,
        )?);
    }
    let mut lister = Lister::new(access.output, super::columns(access), out);
    lister.page(answers)?;
    Ok(lister.finish()?)
}

/// The reason for which an exposure has another state than the one that was asked for.
fn prevailing(exposure: &Value) -> String {
    match exposure["treatment"]["state"] == exposure["state"] {
        true => format!("the decision of {} still covers it", at(exposure, "/treatment/by")),
        false => at(exposure, "/reason"),
    }
}

/// Resolves every name, and checks that several devices all have the exposure, before it changes anything.
fn treat(
    client: &Client,
    devices: &[String],
    advisory: &str,
    body: &Value,
) -> Result<Vec<Value>, Failure> {
    let ids = devices
        .iter()
        .map(|name| identify(client, name, advisory))
        .collect::<Result<Vec<_>, _>>()?;
    if ids.len() > 1 {
        let mut exposed = BTreeSet::new();
        for page in
            client.pages("/api/v1/exposures", vec![("advisory", advisory.to_owned())], usize::MAX)
        {
            exposed.extend(page?.items.iter().map(|one| at(one, "/device")));
        }
        if let Some((name, _)) = devices.iter().zip(&ids).find(|(_, id)| !exposed.contains(*id)) {
            return Err(Failure::Usage(format!(
                "'{name}' has no exposure to {advisory}; nothing was changed"
            )));
        }
    }
    let answers = ids.iter().enumerate().map(|(done, id)| {
        let answer = client.patch(
            &format!("/api/v1/exposures/{}", segment(&format!("{id}~{advisory}"))),
            "*",
            body,
        );
        if answer.is_err() && done > 0 {
            note(&format!(
                "stopped at {}, after changing {}",
                devices[done],
                devices[..done].join(", ")
            ));
        }
        answer
    });
    answers.collect()
}

/// The ID of a device, or else of the only exposed listed device with this name, tag or serial number.
fn identify(client: &Client, name: &str, advisory: &str) -> Result<String, Failure> {
    match resolve::device(client, name) {
        Err(Failure::Problem(problem)) if problem.status == 404 => {
            let (query, mut ids) =
                (vec![("advisory", advisory.to_owned()), ("seen", "false".to_owned())], Vec::new());
            let is_named = |one: &&Value| {
                ["/device", "/name", "/asset_tag", "/serial"]
                    .iter()
                    .any(|member| at(one, member).eq_ignore_ascii_case(name))
            };
            for page in client.pages("/api/v1/exposures", query, usize::MAX) {
                ids.extend(page?.items.iter().filter(is_named).map(|one| at(one, "/device")));
            }
            match ids.len() {
                0 | 1 => ids.pop().ok_or(Failure::Problem(problem)),
                count => Err(Failure::Usage(format!(
                    "'{name}' names {count} listed devices: use the ID in `list exposures`"
                ))),
            }
        }
        found => Ok(found?.to_string()),
    }
}
