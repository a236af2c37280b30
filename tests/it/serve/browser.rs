//! A person with a browser and an authenticator app, which keeps the true time.

use data_encoding::BASE32_NOPAD;
use serde_json::{Value, json};
use wardmesh_common::clock;

use super::Server;

const ADDRESS: &str = "it@example.org";
const PASSWORD: &str = "tin otter shelf marble";

pub(super) struct Answer {
    pub(super) status: u16,
    pub(super) bytes: Vec<u8>,
    cookies: String,
}

impl Answer {
    /// The status is 0 without an answer, as during a restart.
    fn of(response: Result<ureq::http::Response<ureq::Body>, ureq::Error>) -> Self {
        let Ok(mut response) = response else {
            return Self { status: 0, bytes: Vec::new(), cookies: String::new() };
        };
        let lines = response.headers().get_all("set-cookie").iter();
        let cookies =
            Vec::from_iter(lines.map(|line| line.to_str().unwrap().split(';').next().unwrap()))
                .join("; ");
        Self {
            status: response.status().as_u16(),
            cookies,
            bytes: response.body_mut().read_to_vec().unwrap_or_default(),
        }
    }

    pub(super) fn text(&self) -> String {
        String::from_utf8_lossy(&self.bytes).into_owned()
    }

    pub(super) fn json(&self) -> Value {
        serde_json::from_slice(&self.bytes).unwrap_or_default()
    }

    fn between(&self, start: &str, end: char) -> String {
        let text = self.text();
        text.split_once(start)
            .unwrap_or_else(|| panic!("no {start} in {text}"))
            .1
            .split(end)
            .next()
            .unwrap()
            .to_owned()
    }
}

fn agent() -> ureq::Agent {
    ureq::Agent::config_builder()
        .proxy(None)
        .http_status_as_error(false)
        .max_redirects(0)
        .build()
        .into()
}

impl Server<'_> {
    fn bearer(&self) -> String {
        format!("Bearer {}", self.machine.read("data/admin-token").trim())
    }

    /// Reads an API path with the admin token.
    pub(super) fn get(&self, path: &str) -> Value {
        Answer::of(
            agent()
                .get(format!("{}/api/v1/{path}", self.url()))
                .header("authorization", self.bearer())
                .call(),
        )
        .json()
    }

    pub(super) fn post(&self, path: &str, body: &Value) -> Answer {
        let request =
            agent().post(format!("{}/api/v1/{path}", self.url())).content_type("application/json");
        Answer::of(request.header("authorization", self.bearer()).send(body.to_string()))
    }
}

/// The first administrator.
pub(super) struct Person {
    seed: Vec<u8>,
    cookies: String,
}

impl Person {
    pub(super) fn enrol(server: &Server<'_>) -> Self {
        let banner = server.machine.read("stdout");
        let link = banner.lines().find(|line| line.contains("?token=")).unwrap().trim();
        let page = Answer::of(agent().get(link).call());
        let seed = BASE32_NOPAD
            .decode(page.between("<pre tabindex=\"0\">", '<').replace(' ', "").as_bytes())
            .unwrap();
        let person = Self { seed, cookies: String::new() };
        let (action, token) = link.split_once("?token=").unwrap();
        let answer = Answer::of(agent().post(action).send_form([
            ("token", token),
            ("seed", &page.between("name=\"seed\" value=\"", '"')),
            ("name", "IT lead"),
            ("address", ADDRESS),
            ("password", PASSWORD),
            ("password_again", PASSWORD),
            ("code", &person.code(0)),
        ]));
        assert_eq!(answer.status, 200, "{}", answer.text());
        Self { cookies: answer.cookies, ..person }
    }

    fn code(&self, seconds_ahead: u64) -> String {
        let app = totp_rs::Builder::new().with_secret(self.seed.clone()).build().unwrap();
        app.generate(clock::now().as_millis() / 1_000 + seconds_ahead).to_string()
    }

    /// Uses the app's next code, because the present one may be spent.
    pub(super) fn can_sign_in(&self, server: &Server<'_>) -> bool {
        // The server's time is that of its latest tick, which may still lie in the previous step.
        super::wait_until("a settled step", || clock::now().as_millis() % 30_000 >= 3_000);
        let body = json!({"address": ADDRESS, "password": PASSWORD, "code": self.code(30)});
        server.post("account/sign-in", &body).json()["token"].is_string()
    }

    pub(super) fn open(&self, server: &Server<'_>, path: &str) -> Answer {
        Answer::of(
            agent().get(format!("{}{path}", server.url())).header("cookie", &self.cookies).call(),
        )
    }

    /// Sends the form of a step of the checklist.
    pub(super) fn set_up(
        &self,
        server: &Server<'_>,
        step: &str,
        fields: &[(&str, &str)],
    ) -> Answer {
        self.submit(server, &format!("setup/{step}"), fields)
    }

    pub(super) fn submit(
        &self,
        server: &Server<'_>,
        path: &str,
        fields: &[(&str, &str)],
    ) -> Answer {
        let csrf = self.open(server, "/console/setup").between("name=\"csrf\" value=\"", '"');
        let request = agent()
            .post(format!("{}/console/{path}", server.url()))
            .header("cookie", &self.cookies);
        Answer::of(
            request
                .send_form([fields, &[("csrf", &csrf), ("return_to", "/console/setup")]].concat()),
        )
    }
}
