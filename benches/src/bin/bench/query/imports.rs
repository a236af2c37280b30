//! `query --imports SECONDS`: console users with and without a site scope, first undisturbed and then during feed imports.
//!
//! It reports their page times, the time until a new CVE is answered, and how long `apply` waited for readers.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use serde_json::{Value, json};
use wardmesh_benches::client::enrol;
use wardmesh_benches::cluster::{self, Cluster, option};
use wardmesh_benches::latencies::Latencies;
use wardmesh_benches::process::Usage;
use wardmesh_benches::report::{Report, Target};
use wardmesh_cli::local::Node;

use super::{Http, Writer, console, cves, once, wait_until_idle};

const SITES: u64 = 20;

/// One device in this many scans its network, which raises a finding. Together they form one campaign.
pub(super) const DEVICES_PER_FINDING: u64 = 5;

/// A user waits this long between two pages.
const READING_TIME: Duration = Duration::from_millis(500);

/// The pause between an import's answer and the next file.
const IMPORT_PAUSE: Duration = Duration::from_millis(500);

const PAGES: [&str; 7] = [
    "/console",
    "/console/devices",
    "/console/devices?q=ard-123",
    "/console/devices?sort=risk",
    "/console/vulnerabilities",
    "/console/findings",
    "/console/findings?q=ward-123",
];

pub(super) fn bench(period: Duration) -> anyhow::Result<()> {
    let (devices, cves) = (option("--devices", 300_000)?, option("--cves", 50_000)?);
    let rate = option("--rate", 5_000)?;
    let (cluster, mut report) = (Cluster::found()?, Report::new("query"));
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
    let leader = cluster.leader()?;
    let (node, ingest) =
        (&cluster.mesh.nodes()[leader], &cluster.mesh.nodes()[leader].ingest_address);
    let mut writers = Vec::new();
    for site in 0..SITES {
        let name = format!("site-{site}");
        cluster.mesh.add_site(&name, &name)?;
        let enrolled = enrol(&cluster.mesh, &name, 1 + site as u8, 1)?.pop();
        let own = Writer::new(enrolled.context("a sensor")?, devices / SITES);
        let mut writer =
            Writer { first: site * own.devices, has_banners: true, has_scanners: true, ..own };
        runtime.block_on(writer.introduce(ingest))?;
        writers.push(writer);
    }
    wait_until_idle(&cluster.mesh)?;
    cves::load(&node.http_address, cluster.folder(), cves, &mut report)?;
    cves::warm(&node.http_address)?;
    let findings: Value =
        serde_json::from_str(&once(&node.http_address, "/api/v1/findings/counts")?)?;
    let pid = node.child().context("the node has ended")?.id();
    let resident = || Usage::of(pid).map_or(0.0, |usage| (usage.resident_bytes >> 20) as f64);
    let without_users = resident();
    let tokens = site_tokens(node)?;
    report.section(format!(
        "{devices} devices at {SITES} sites, {cves} CVEs, {} findings",
        findings["total"]
    ));
    report.figure("the leader's memory", without_users, "MiB");
    report.figure("growth with a user for each site", resident() - without_users, "MiB");

    let (stop, written) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU64::new(0)));
    let start = |writer: Writer| {
        let sensor = writer.enrolled.sensor;
        (
            sensor,
            runtime.spawn(writer.write(
                ingest.clone(),
                rate / SITES,
                Arc::clone(&stop),
                Arc::clone(&written),
            )),
        )
    };
    let ingesting: Vec<_> = writers.into_iter().map(start).collect();
    let (waits, begun) = (lock_waits(node)?, Instant::now());
    let quiet = browse(node, &tokens, period)?.millis(950);
    let (disturbed, answered) = std::thread::scope(|scope| {
        let importing = scope.spawn(|| import(node, cves, period));
        let pages = browse(node, &tokens, period)?;
        anyhow::Ok((pages.millis(950), importing.join().ok().context("the importer failed")??))
    })?;
    report.figure(
        "ingest meanwhile",
        written.load(Ordering::Relaxed) as f64 / begun.elapsed().as_secs_f64(),
        "events/s",
    );
    report.target("pages without imports, p95", quiet, "ms", Target::AtMost(300.0));
    report.figure("pages during imports, p95", disturbed, "ms");
    report.target("their ratio", disturbed / quiet, "times", Target::AtMost(2.0));
    report.figure(
        format!("{} new CVEs are answered, p50", answered.len()),
        answered.millis(500),
        "ms",
    );
    report.target("the slowest", answered.millis(1_000), "ms", Target::AtMost(2_000.0));
    report_waits(&waits, &lock_waits(node)?, &mut report);
    report.summary("page_ratio", disturbed / quiet);
    report.summary("new_cve_max_ms", answered.millis(1_000));
    console::hold(node)?;
    stop.store(true, Ordering::Release);
    let sent = ingesting.into_iter().map(|(sensor, task)| Ok((sensor, runtime.block_on(task)??)));
    cluster::verify(&cluster.mesh, &sent.collect::<anyhow::Result<Vec<_>>>()?)?;
    report.summary("verified", true);
    report.print()?;
    cluster.mesh.stop()
}

/// A viewer's token for each site, each used once.
fn site_tokens(node: &Node) -> anyhow::Result<Vec<String>> {
    let each = (0..SITES).map(|site| {
        let grant = json!({"name": format!("user-{site}"), "role": "viewer", "sites": [format!("site-{site}")]});
        let token = node.client().post("/api/v1/credentials", &grant)?["token"].as_str().context("a token")?.to_owned();
        Http::connect(&node.http_address)?.with_token(&token).get("/api/v1/risks?limit=1")?;
        Ok(token)
    });
    each.collect()
}

/// The page times of two users: one sees every site, and the other is each site's user in turn.
fn browse(node: &Node, tokens: &[String], period: Duration) -> anyhow::Result<Latencies> {
    let deadline = Instant::now() + period;
    let user = |tokens: &[String]| {
        let (mut times, mut tokens) = (Latencies::default(), tokens.iter().cycle());
        for page in PAGES.iter().cycle().take_while(|_| Instant::now() < deadline) {
            let connection = Http::connect(&node.http_address)?;
            let mut connection =
                tokens.next().into_iter().fold(connection, |one, token| one.with_token(token));
            let begun = Instant::now();
            connection.get(page)?;
            times.push(begun.elapsed());
            std::thread::sleep(READING_TIME);
        }
        anyhow::Ok(times)
    };
    std::thread::scope(|scope| {
        let scoped = scope.spawn(|| user(tokens));
        let mut times = user(&[])?;
        times.append(scoped.join().ok().context("a user failed")??);
        Ok(times)
    })
}

/// Imports one file after another. Returns the times from each import's answer to an answer with its CVE.
fn import(node: &Node, stored: u64, period: Duration) -> anyhow::Result<Latencies> {
    let (deadline, mut times) = (Instant::now() + period, Latencies::default());
    for number in (stored..).take_while(|_| Instant::now() < deadline) {
        let (id, file) = cves::new_file(number);
        node.client().post("/api/v1/advisories/import", &file)?;
        let begun = Instant::now();
        let answer = once(&node.http_address, &format!("/api/v1/exposures?advisory={id}&limit=1"))?;
        times.push(begun.elapsed());
        let answer: Value = serde_json::from_str(&answer)?;
        ensure!(answer["data"][0].is_object(), "{id} exposes no device: {answer}");
        std::thread::sleep(IMPORT_PAUSE);
    }
    Ok(times)
}

/// The upper bound in seconds and the cumulative count of each bucket.
fn lock_waits(node: &Node) -> anyhow::Result<Vec<(f64, f64)>> {
    let metrics = once(&node.http_address, "/metrics")?;
    let buckets = metrics.lines().filter_map(|line| {
        let (bound, count) = line
            .strip_prefix("wardmesh_apply_lock_wait_seconds_bucket{le=\"")?
            .split_once("\"} ")?;
        Some((bound.parse().ok()?, count.parse().ok()?))
    });
    Ok(buckets.collect())
}

fn report_waits(before: &[(f64, f64)], after: &[(f64, f64)], report: &mut Report) {
    let counts: Vec<_> =
        before.iter().zip(after).map(|(old, new)| (new.0 * 1e3, new.1 - old.1)).collect();
    let entries = counts.last().map_or(0.0, |(_, count)| *count);
    let longest =
        counts.iter().find(|(_, count)| *count >= entries).map_or(0.0, |(bound, _)| *bound);
    report.section(format!("waits of {entries} log entries for readers"));
    for (bound, count) in counts.iter().take_while(|(bound, _)| *bound < longest) {
        report.figure(format!("over {bound} ms"), entries - count, "entries");
    }
    report.target("the longest, at most", longest, "ms", Target::AtMost(20.0));
}
