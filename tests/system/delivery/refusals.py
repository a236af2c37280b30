"""Receivers that refuse a recipient, a message or a login, or are slow: nothing else is lost, and each is reported."""

import base64
import json
import time
import urllib.parse
from email.utils import formatdate
from functools import partial
from pathlib import Path

from cases import LOGIN, Case, Ward, advance, await_ids, frozen
from gateways import MailGateway, relay_alerts
from product import Server, run, until
from receivers import ACCEPTED, DROP, Alertmanager, Answer, Hooks, Mailpit, Receivers

# Slow, but within the 30 seconds that a sink waits.
SLOW_SECONDS = 12


def refused_recipient(ward: Ward, mailpit: Mailpit) -> Case:
    ward.add("team", f"email --url {mailpit.url} --to left@gone.example.org --to team@example.org")
    ward.add("nobody", f"email --url {mailpit.url} --to nobody@gone.example.org")
    yield
    yield
    refusal = "left@gone.example.org (code 550"
    assert "team@" not in ward.expect("team", refusal, status="degraded")["error"]
    yield
    await_ids("the accepted recipient's mail", partial(mailpit.mails, "team@"), ward.ids)
    ward.expect("team", refusal, status="degraded", delivered=3, missed=0, backlog=0)
    ward.expect_finding("team", refusal)
    assert refusal in ward.refused_test("team") and refusal in ward.failure_of("doctor")
    assert ward.expect("nobody", "nobody@gone.example.org", status="failing", delivered=0, missed=0)["backlog"] >= 3


def rejected_mail(ward: Ward, mailpit: Mailpit) -> Case:
    gateway = MailGateway(mailpit, ward.ids[0])
    ward.add("large", f"email --url {gateway.url} --to large@example.org --receiver-ca ca.pem")
    yield
    ward.expect("large", "552 5.3.4: the message is too large", status="failing", missed=0)
    yield
    await_ids("the mail after the rejected one", partial(mailpit.mails, "large@"), ward.ids[1:])
    yield
    ward.expect("large", "was set aside", status="degraded", delivered=2, missed=1, backlog=0)
    ward.expect_finding("large", "552")
    assert ward.ids[0] not in str(mailpit.mails("large@"))


def rejected_alert(ward: Ward) -> Case:
    alertmanager = Alertmanager("strict")
    alertmanager.start()
    ward.hooks.answers["/strict/api/v2/alerts"] = partial(relay_alerts, alertmanager, ward.ids[0])
    ward.add("strict", f"alertmanager --url {ward.hooks.url}/strict --receiver-ca ca.pem")
    yield
    ward.expect("strict", "HTTP 400", status="failing", missed=0)
    yield
    await_ids("Alertmanager", alertmanager.alerts, ward.ids[1:])
    ward.expect("strict", "was set aside", status="degraded", delivered=2, missed=1, backlog=0)
    assert ward.ids[0] not in str(alertmanager.alerts())
    yield
    ward.expect_finding("strict", "HTTP 400")


def rejected_webhook(ward: Ward, status: int) -> Case:
    name = f"picky-{status}"
    ward.add_hook(name, lambda body: (status, {}, "") if ward.ids[0] in body else ACCEPTED)
    yield
    yield
    key = until("the first message", partial(ward.hooks.messages, f"/{name}"))[0]["key"]
    ward.expect(name, f"{key} was set aside", status="degraded", delivered=2, missed=1, backlog=0)
    assert [one for one in ward.offered(name) if one != ward.ids[0]] == ward.ids[1:]
    yield
    ward.expect_finding(name, "the connection was dropped" if status == DROP else f"HTTP {status}")


def everything_rejected(ward: Ward) -> Case:
    accepted: list[str] = []

    def accept(body: str) -> Answer:
        accepted.append(json.loads(body)["id"])
        return ACCEPTED

    ward.add_hook("closed", lambda _: (400, {}, ""))
    yield
    yield
    await_ids("the offers", partial(ward.offered, "closed"), ward.ids)
    assert ward.expect("closed", "HTTP 400", status="failing", delivered=0, missed=0)["backlog"] >= 3
    ward.hooks.answers["/closed"] = accept
    yield
    ward.expect("closed", status="ok", delivered=3, missed=0, backlog=0)
    assert sorted(accepted) == sorted(ward.ids), accepted


def asked_to_stay_away(ward: Ward) -> Case:
    ward.add_hook("gone", lambda _: (410, {}, ""))
    ward.add_hook("seconds", lambda _: (429, {"retry-after": "600"}, ""))
    ward.add_hook("date", lambda _: (503, {"retry-after": formatdate(time.time() + 600, usegmt=True)}, ""))
    yield
    yield
    yield
    for name, error in (("gone", "HTTP 410"), ("seconds", "HTTP 429"), ("date", "HTTP 503")):
        ward.expect_finding(name, error)
        assert ward.offered(name) == ward.ids[:1], ward.offered(name)
        ward.add_hook(name, flags="--replace")
        await_ids(f"sink {name}", partial(ward.offered, name), ward.ids)


def refused_login(ward: Ward) -> Case:
    Path("locking-users").write_text("wardmesh:new\n")
    mailpit = Mailpit("locking", "--smtp-tls-cert cert.pem --smtp-tls-key key.pem --smtp-auth-file locking-users")
    mailpit.start()
    ward.secret("password", "old")
    login = "--username wardmesh --secret-file password --receiver-ca ca.pem"
    ward.add("login", f"email --url {mailpit.url} --to soc@example.org {login}")
    yield
    yield
    ward.expect("login", "535", status="failing")
    yield
    ward.secret("password", "new")
    yield
    await_ids("the mail after the new password", mailpit.mails, ward.ids[:1])
    log = Path("locking.out").read_text()
    assert log.count("deny") == 1, log


def oauth(ward: Ward, mailpit: Mailpit) -> Case:
    def issue(body: str) -> Answer:
        form = dict(urllib.parse.parse_qsl(body))
        client = {"grant_type": "client_credentials", "client_id": "app", "client_secret": "a+b=&c"}
        if form == {**client, "scope": "https://outlook.office365.com/.default"}:
            return 200, {}, json.dumps({"access_token": "issued", "token_type": "Bearer", "expires_in": 3599})
        return 401, {}, json.dumps({"error": "invalid_client"})

    gateway = MailGateway(mailpit, "no mail has this")
    ward.secret("client", "a+b=&c")
    for name, secret in (("oauth", "client"), ("expired", "key")):
        ward.hooks.answers[f"/{name}"] = issue
        url = f"{gateway.url}?oauth_token_url={ward.hooks.url}/{name}&oauth_client_id=app"
        login = f"--username box@example.org --from box@example.org --secret-file {secret} --receiver-ca ca.pem"
        ward.add(name, f"email --url {url} --to {name}@example.org {login}")
    yield
    yield
    ward.expect("expired", "invalid_client", status="failing")
    yield
    await_ids("the mail sent with a token", partial(mailpit.mails, "oauth@"), ward.ids)
    assert set(gateway.logins) == {"user=box@example.org\1auth=Bearer issued\1\1"}, gateway.logins
    assert [len(ward.hooks.requests[path]) for path in ("/oauth", "/expired")] == [1, 1]


def check_slow(ward: Ward) -> None:
    def dawdle(_: str) -> Answer:
        time.sleep(SLOW_SECONDS if len(ward.offered("slow-hook")) == 1 else 0)
        return ACCEPTED

    real, names = ward.real, ("slow-mail", "slow-alerts", "slow-hook")
    with frozen(real):
        mail = f"--to soc@example.org {LOGIN} --receiver-ca ca.pem"
        ward.add(names[0], f"email --url {real.mailpit.url} {mail} --backfill")
        ward.add(names[1], f"alertmanager --url {real.alertmanager.url} --backfill")
        ward.add_hook(names[2], dawdle, "--backfill")
        thaw = time.monotonic() + SLOW_SECONDS
        ward.add_hook("prompt", flags="--backfill")
        # Each finding was created, resolved and reopened.
        ward.expect("prompt", status="ok", delivered=9, backlog=0)
        for sink in map(ward.sink, names[:2]):
            assert sink["delivered"] == 0 and sink["backlog"] >= 9, sink
        time.sleep(max(0, thaw - time.monotonic()))
    for name in names:
        ward.expect(name, status="ok", delivered=9, missed=0)
    (mail,) = real.mailpit.mails()
    assert all(one in mail and one in str(real.alertmanager.alerts()) for one in ward.ids), mail
    assert ward.offered("slow-hook") == ward.offered("prompt")


def check_credentials(ward: Ward) -> None:
    """Headers from a secret file, a percent-encoded password, and Splunk's channel and codes."""
    hooks = ward.hooks
    ward.secret("headers", "Authorization: ApiKey abc=")
    ward.secret("url", hooks.url.replace("//", "//me:p%40ss=@") + "/basic")
    ward.add_hook("elastic", flags="--secret-file headers")
    ward.add("basic", "webhook --url-file url --receiver-ca ca.pem")
    for name, header in (("elastic", "ApiKey abc="), ("basic", "Basic " + base64.b64encode(b"me:p@ss=").decode())):
        ward.server(f"sinks test {name}")
        assert hooks.requests[f"/{name}"][0][0]["authorization"] == header
    Path(f"{ward.server.name}/sink-secrets/headers").unlink()
    ward.expect("elastic", "cannot read the secret", status="failing")
    ward.secret("headers", "Authorization: ApiKey abc=")
    until("the restored secret to be noticed", lambda: not ward.sink("elastic")["error"])

    collector = "/services/collector/event"
    hooks.answers[collector] = lambda _: (400, {}, json.dumps({"text": "Incorrect index", "code": 7}))
    ward.add("splunk", f"splunk --url {hooks.url} --secret-file key --receiver-ca ca.pem")
    assert "may not write to this index" in ward.refused_test("splunk")
    assert hooks.requests[collector][0][0]["x-splunk-request-channel"]


def check_own_certificates(ward: Ward) -> None:
    """A receiver's own certificate in --receiver-ca is trusted, and no other is."""
    real, new = ward.real, "openssl req -newkey rsa:2048 -nodes -keyout key.pem"
    self_signed = [f"{new} -x509 -subj /CN=receiver -addext subjectAltName=IP:127.0.0.1 -out cert.pem"]
    # Without extensions, as Splunk's default is: it has no host name, and version 1 before OpenSSL 3.2.
    nameless = [
        f"{new} -subj /CN=SplunkServerDefaultCert -out request.pem",
        "openssl x509 -req -in request.pem -CA ca.pem -CAkey ca.key -out cert.pem",
    ]
    mail = f"email --url {real.mailpit.url} --to soc@example.org {LOGIN}"
    other_name = [self_signed[0].replace("IP:127.0.0.1", "DNS:mail.internal")]
    for commands, sinks in ((self_signed, [mail]), (other_name, [mail]), (nameless, [])):
        real.stop()
        Path("cert.pem").rename("other.pem")
        for command in commands:
            run(command)
        real.start()
        for flags in (*sinks, f"webhook --url {Hooks().url}", f"syslog --url tls://127.0.0.1:{real.tls}"):
            ward.add("own", f"{flags} --receiver-ca other.pem --replace")
            assert "--receiver-ca" in (error := ward.refused_test("own")), error
            ward.add("own", f"{flags} --receiver-ca cert.pem --replace")
            ward.server("sinks test own")
            ward.server("sinks remove own")


def refusals(server: Server, hooks: Hooks, real: Receivers) -> None:
    """Everything that shows within the 30 seconds after which a sink raises a finding.

    A case's steps run before any message, after the first, after the other two, and twice after the other checks.
    """
    ward = Ward(server, hooks, real)
    mailpit = Mailpit("choosy", "--smtp-allowed-recipients @example[.]org$ --max-message-size 1")
    mailpit.start()
    cases = [
        refused_login(ward),
        refused_recipient(ward, mailpit),
        rejected_mail(ward, mailpit),
        rejected_alert(ward),
        *(rejected_webhook(ward, status) for status in (400, 403, 413, 422, 500, DROP)),
        everything_rejected(ward),
        asked_to_stay_away(ward),
        oauth(ward, mailpit),
    ]
    advance(cases)
    ward.set(ward.ids[:1], "open")
    advance(cases)
    ward.set(ward.ids[1:], "open")
    advance(cases)
    check_slow(ward)
    check_credentials(ward)
    check_own_certificates(ward)
    advance(cases)
    advance(cases)
