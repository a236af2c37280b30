//! Webhooks, Splunk's HTTP Event Collector and Alertmanager.

use std::io::Read;
use std::time::Duration;

use aws_lc_rs::hmac;
use data_encoding::{BASE64, BASE64_NOPAD};
use ureq::http::{HeaderName, HeaderValue};
use url::Url;
use wardmesh_common::clock;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::sinks::{Format, Settings, SinkType};

use super::{Failure, Fault, TIMEOUT, Target, Transport};
use crate::outbound::{Trust, check_encrypted, describe, retry_after, take_login};
use crate::sinks::formats::{self, alertmanager, splunk};
use crate::sinks::message::Message;

const RESPONSE_BYTES_MAX: u64 = 64 * 1024;

/// The pause after 410 Gone.
const GONE: Duration = Duration::from_hours(1);

/// Splunk requires a channel, any GUID, if the token has indexer acknowledgement.
const SPLUNK_CHANNEL: &str = "x-splunk-request-channel: 77617264-6d65-4368-8000-000000000001";

/// Success, and the warnings that a queue is nearly full.
const SPLUNK_ACCEPTED: [u64; 3] = [0, 24, 25];

/// The title of the default blocking page of F5's web firewall, which has status 200.
const FIREWALL_PAGE: &str = "<title>Request Rejected</title>";

pub(super) struct Http {
    agent: ureq::Agent,
    url: Url,
    kind: SinkType,
    format: Format,
    node: String,
    headers: Vec<(HeaderName, HeaderValue)>,
    signing_key: Option<hmac::Key>,
}

impl Http {
    pub(super) fn new(
        settings: &Settings,
        target: &Target,
        trust: &Trust,
        node: String,
    ) -> Result<Self, String> {
        let Settings { kind, format, .. } = *settings;
        let (mut url, secret) = (target.url.clone(), target.secret.as_deref());
        let base = target.url.path().trim_end_matches('/');
        let (mut lines, mut key) = (Vec::new(), None);
        match kind {
            SinkType::Splunk => {
                if base.is_empty() {
                    url.set_path("/services/collector/event");
                }
                lines.extend(secret.map(|token| format!("authorization: Splunk {token}")));
                lines.extend(
                    url.query_pairs()
                        .all(|(name, _)| name != "channel")
                        .then(|| SPLUNK_CHANNEL.to_owned()),
                );
            }
            SinkType::Alertmanager => {
                url.set_path(&format!("{}/api/v2/alerts", base.trim_end_matches("/api/v2/alerts")));
                lines.extend(secret.map(|token| format!("authorization: Bearer {token}")));
            }
            _ => {
                for line in secret
                    .unwrap_or_default()
                    .lines()
                    .map(str::trim)
                    .filter(|line| !line.is_empty())
                {
                    if line.contains(':') {
                        lines.push(line.to_owned())
                    } else {
                        key = Some(signing_key(line)?)
                    }
                }
            }
        }
        let mut headers = lines.iter().map(|line| header(line)).collect::<Result<Vec<_>, _>>()?;
        if let Some(login) =
            take_login(&mut url).filter(|_| headers.iter().all(|(name, _)| name != "authorization"))
        {
            headers.push(header(&format!("authorization: Basic {}", BASE64.encode(&login)))?);
        }
        // A signing key does not travel.
        let has_secret = headers.iter().any(|(name, _)| name != "x-splunk-request-channel");
        if has_secret || settings.url_file.is_some() {
            check_encrypted(&url)?;
        }
        Ok(Self {
            agent: trust.agent(&url, TIMEOUT),
            url,
            kind,
            format,
            node,
            headers,
            signing_key: key,
        })
    }

    /// The advice and fault for a 2xx answer that did not come from the receiver itself.
    fn false_success(
        &self,
        answer: &[u8],
        splunk_code: Option<u64>,
    ) -> Option<(&'static str, Fault)> {
        let is_page = answer.trim_ascii().starts_with(b"<");
        if is_page && String::from_utf8_lossy(answer).contains(FIREWALL_PAGE) {
            Some((" with a web firewall's page; exempt the nodes from it", Fault::Doubtful))
        } else if is_page && self.kind != SinkType::Webhook {
            // Splunk and Alertmanager never answer with a page. A webhook may.
            Some((
                " with a web page; check the URL, and exempt it from any sign-in proxy",
                Fault::Passing,
            ))
        } else if self.kind == SinkType::Splunk
            && !splunk_code.is_some_and(|code| SPLUNK_ACCEPTED.contains(&code))
        {
            Some((
                " without Splunk's confirmation; check the URL, and any load balancer",
                Fault::Passing,
            ))
        } else {
            None
        }
    }

    fn body(&self, batch: &[Message], now: Timestamp) -> (&'static str, String) {
        const JSON: &str = "application/json";
        match (self.kind, self.format) {
            (SinkType::Splunk, format) => (JSON, splunk::events(format, batch, &self.node)),
            (SinkType::Alertmanager, _) => (JSON, alertmanager::alerts(batch, now).to_string()),
            (_, format @ Format::Cef) => {
                ("text/plain; charset=utf-8", formats::render(format, batch))
            }
            (_, format @ Format::CloudEvents) => {
                ("application/cloudevents+json", formats::render(format, batch))
            }
            (_, format) => (JSON, formats::render(format, batch)),
        }
    }
}

impl Transport for Http {
    fn send(&self, batch: &[Message]) -> Result<(), Failure> {
        let (now, id) = (clock::now(), formats::batch_key(batch));
        let ((content_type, body), seconds) = (self.body(batch, now), now.as_millis() / 1_000);
        let mut request = self
            .agent
            .post(self.url.as_str())
            .content_type(content_type)
            // A node trusts direct requests from its own host. `Via` denies that trust to a sink.
            .header("via", "1.1 wardmesh")
            .header("webhook-id", &id)
            .header("webhook-timestamp", seconds);
        if let Some(key) = &self.signing_key {
            let signature = hmac::sign(key, format!("{id}.{seconds}.{body}").as_bytes());
            request = request
                .header("webhook-signature", format!("v1,{}", BASE64.encode(signature.as_ref())));
        }
        for (name, value) in &self.headers {
            request = request.header(name, value);
        }
        let mut response = request.send(&body).map_err(|cause| match cause {
            ureq::Error::Io(cause) => Failure::of_io(&cause),
            other => describe(other).into(),
        })?;
        // The start of a long or broken body is enough.
        let mut answer = Vec::new();
        _ = response.body_mut().as_reader().take(RESPONSE_BYTES_MAX).read_to_end(&mut answer);
        let splunk_code = if self.kind == SinkType::Splunk { splunk_code(&answer) } else { None };
        let teams_code = if self.format == Format::Teams { teams_code(&answer) } else { None };
        let (advice, kind) = match response.status().as_u16() {
            200..=299 => match self.false_success(&answer, splunk_code) {
                Some(failure) => failure,
                None => return Ok(()),
            },
            _ if teams_code.as_deref() == Some("WorkflowTriggerIsNotEnabled") => {
                ("; turn the channel's workflow on again in Teams", Fault::Passing)
            }
            300..=399 => ("; redirects are not followed, so give the final URL", Fault::Passing),
            401 => ("; check the sink's secret", Fault::Passing),
            403 if splunk_code.is_some() => ("; check the sink's secret", Fault::Passing),
            // A web firewall refuses single messages that quote an attack.
            403 | 406 => ("; check the sink's secret, and any web firewall", Fault::Doubtful),
            500 => ("", Fault::Doubtful),
            400 | 413 | 422 => ("", Fault::Rejected),
            410 => (
                "; the next attempt is in an hour, or after 'sinks add --replace'",
                Fault::Held(GONE),
            ),
            _ => ("", Fault::Passing),
        };
        let reason = splunk_code.map(|code| format!(", Splunk code {code}{}", splunk_reason(code)));
        let reason = reason.or(teams_code.map(|code| format!(", error {code}")));
        let cause = format!(
            "the receiver answered HTTP {}{}{advice}",
            response.status(),
            reason.unwrap_or_default()
        );
        Err(Failure { retry_after: retry_after(response.headers()), ..Failure::new(cause, kind) })
    }
}

/// The code of a workflow's error, if it is one word.
fn teams_code(answer: &[u8]) -> Option<String> {
    let answer: serde_json::Value = serde_json::from_slice(answer).ok()?;
    let is_word =
        |code: &&str| code.len() <= 60 && code.bytes().all(|byte| byte.is_ascii_alphanumeric());
    answer["error"]["code"].as_str().filter(is_word).map(str::to_owned)
}

fn splunk_code(answer: &[u8]) -> Option<u64> {
    serde_json::from_slice::<serde_json::Value>(answer).ok()?["code"].as_u64()
}

/// The status codes of Splunk's HTTP Event Collector, from its manual "Troubleshoot HTTP Event Collector".
const fn splunk_reason(code: u64) -> &'static str {
    match code {
        1 => " (the token is disabled)",
        2..=4 => " (the token is missing or invalid)",
        5 | 6 | 12 | 13 | 15 => " (it cannot read the event)",
        7 => " (the token may not write to this index)",
        9 => " (the server is busy)",
        10 | 11 => " (the data channel is missing or invalid)",
        _ => "",
    }
}

/// Errors quote nothing, since the line is a secret.
fn header(line: &str) -> Result<(HeaderName, HeaderValue), String> {
    const OWN: [&str; 6] =
        ["connection", "content-length", "content-type", "host", "transfer-encoding", "via"];
    let (name, value) = line.split_once(':').unwrap_or_default();
    let name = HeaderName::try_from(name.trim())
        .ok()
        .filter(|name| !OWN.contains(&name.as_str()) && !name.as_str().starts_with("webhook-"));
    name.zip(HeaderValue::from_bytes(value.trim().as_bytes()).ok()).ok_or_else(|| {
        "the secret has a header that is invalid, or that Wardmesh sets itself".to_owned()
    })
}

/// Decodes a secret as the Standard Webhooks libraries do.
fn signing_key(secret: &str) -> Result<hmac::Key, String> {
    let encoded = secret.strip_prefix("whsec_").unwrap_or(secret).trim_end_matches('=');
    let key = BASE64_NOPAD.decode(encoded.as_bytes()).ok().filter(|key| !key.is_empty());
    let key = key.ok_or("a webhook secret is base64, optionally after 'whsec_': create one with 'openssl rand -base64 32'. A line 'Name: value' is sent as a header")?;
    Ok(hmac::Key::new(hmac::HMAC_SHA256, &key))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_header_may_have_letters_beyond_ascii() {
        let (name, value) = header("X-Site: Zürich").unwrap();
        assert_eq!((name.as_str(), value.as_bytes()), ("x-site", "Zürich".as_bytes()));
    }
}
