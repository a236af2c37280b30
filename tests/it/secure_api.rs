//! A node that is asked from elsewhere: over TLS, founded by who has the token that it was given, then by people with roles.

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;
use wardmesh_cli::local::{Mesh, Plan};

use crate::harness::{PROGRAM, wait_until};

const ADMIN: &str = "0123456789abcdef0123456789abcdef";

/// The `wardmesh` command as people on another machine run it.
struct Caller {
    server: String,
    authority: PathBuf,
    token: PathBuf,
}

impl Caller {
    /// Runs a command; its exit code, and what it printed.
    fn run(&self, words: &[&str]) -> (i32, String) {
        let mut command = Command::new(PROGRAM);
        command.args(words).args(["-o", "json", "--server", &self.server]).env_clear();
        command.env("WARDMESH_CA", &self.authority).env("WARDMESH_TOKEN_FILE", &self.token);
        let output = command.output().unwrap();
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        let said = String::from_utf8_lossy(&output.stderr).into_owned();
        (output.status.code().unwrap(), if text.is_empty() { said } else { text })
    }

    #[track_caller]
    fn json(&self, words: &[&str]) -> Value {
        let (code, text) = self.run(words);
        assert_eq!(code, 0, "{words:?}: {text}");
        serde_json::from_str(&text).unwrap()
    }
}

/// Files below a folder that hold a text.
fn holding(folder: &Path, text: &str) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let found = entries.flat_map(|path| match path.is_dir() {
        true => holding(&path, text),
        false => {
            let bytes = std::fs::read(&path).unwrap_or_default();
            let holds = bytes.windows(text.len()).any(|part| part == text.as_bytes());
            holds.then_some(path).into_iter().collect()
        }
    });
    found.collect()
}

/// Security checklist C9, C16 and C31.
#[test]
fn a_cluster_is_founded_and_asked_from_elsewhere() {
    let folder = tempfile::Builder::new().prefix("wardmesh-it-").tempdir().unwrap();
    let at = |name: &str| folder.path().join(name);
    let signed = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
    std::fs::write(at("api.pem"), signed.cert.pem()).unwrap();
    std::fs::write(at("api.key"), signed.signing_key.serialize_pem()).unwrap();
    std::fs::write(at("admin"), ADMIN).unwrap();
    let (folder, log) = (folder.path().to_owned(), "info,openraft=error".to_owned());
    let plan = Plan { folder, program: PROGRAM.into(), nodes: 1, log };
    let mut mesh = Mesh::prepare(plan).unwrap();
    let node = &mesh.nodes()[0];
    let mut config: toml::Table = std::fs::read_to_string(&node.config).unwrap().parse().unwrap();
    let path = |name: &str| at(name).display().to_string();
    let files = [("certificate", "api.pem"), ("key", "api.key")];
    let files = files.map(|(key, name)| (key.to_owned(), toml::Value::from(path(name))));
    let http = config["http"].as_table_mut().unwrap();
    http.insert("tls".to_owned(), toml::Table::from_iter(files).into());
    http.insert("admin_token".to_owned(), path("admin").into());
    http.remove("trust_loopback");
    std::fs::write(&node.config, config.to_string()).unwrap();
    let port = node.http_address.rsplit(':').next().unwrap().to_owned();
    let data = node.data.clone();
    mesh.start_node(0).unwrap();

    let admin = Caller {
        server: format!("https://localhost:{port}"),
        authority: at("api.pem"),
        token: at("admin"),
    };
    wait_until("the cluster is founded", || {
        admin.run(&["cluster", "init", "--expect", "1"]).0 == 0
    });
    admin.json(&["sites", "add", "stj"]);
    let create = ["credentials", "create", "--role", "viewer", "--site", "stj", "--for", "grafana"];
    let created = admin.json(&create);
    let token = created["token"].as_str().unwrap();
    std::fs::write(at("viewer"), token).unwrap();
    let viewer =
        Caller { token: at("viewer"), server: admin.server.clone(), authority: at("api.pem") };
    let who = viewer.json(&["whoami"]);
    assert_eq!((&who["name"], &who["sites"][0]), (&"grafana".into(), &"stj".into()));
    assert_eq!(viewer.json(&["sites", "list"]).as_array().unwrap().len(), 1);
    assert_eq!(viewer.run(&["sites", "add", "north"]).0, 4, "it may not");
    let plain = Caller { server: format!("http://localhost:{port}"), ..viewer };
    assert_ne!(plain.run(&["whoami"]).0, 0, "nothing but TLS is answered");

    wait_until("the refusal is in the audit", || {
        !admin.json(&["audit", "list", "--what", "denied"]).as_array().unwrap().is_empty()
    });
    let whole = admin.json(&["audit", "verify"]);
    assert!(whole["entries"].as_u64().unwrap() >= 4, "{whole}");
    let list = admin.run(&["audit", "list", "-n", "1000"]).1;
    std::fs::write(at("audit.json"), list.replacen("grafana", "someone", 1)).unwrap();
    let (code, text) = admin.run(&["audit", "verify", at("audit.json").to_str().unwrap()]);
    assert!(code == 1 && text.contains("was altered"), "{text}");
    for secret in [token, ADMIN] {
        assert_eq!(holding(&data, secret), Vec::<PathBuf>::new());
    }
    mesh.stop().unwrap();
}
