//! Checks the capture privilege and each interface's state, then captures on all interfaces in
//! parallel.

use std::io;
use std::time::{Duration, Instant};

use wardmesh_common::doctor::mirror::MirrorFault;

use super::mirror::{Heard, judge, name_hosts};
use super::{Finding, Say, unread_frames};
use crate::capture::live::link::Link;
use crate::capture::live::{self, LiveCapture, Settings};
use crate::config::CaptureConfig;
use crate::flow::Limits;
use crate::pipeline::Pipeline;
use crate::reader::random_key;

/// How long to wait for a frame before checking whether the listening time is over.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

pub(super) fn look(config: &CaptureConfig, listening: Duration, say: Say<'_>) {
    if config.interfaces.is_empty() {
        return say(Finding::good("capture", "no interface is configured"));
    }
    let right = live::socket().map(drop);
    say(may_listen(&right));
    let mut there = Vec::new();
    for interface in &config.interfaces {
        let link = Link::of(interface);
        if matches!(link, Ok(Some(Link { is_up: true, .. }))) && right.is_ok() {
            there.push(interface);
        }
        state(interface, &link, &names()).into_iter().for_each(&mut *say);
    }
    let heard = std::thread::scope(|scope| {
        let listen = |interface| scope.spawn(move || listen(config, interface, listening));
        let listeners: Vec<_> = there.iter().map(|interface| listen(interface)).collect();
        listeners.into_iter().map(std::thread::ScopedJoinHandle::join).collect::<Vec<_>>()
    });
    for (interface, heard) in there.iter().zip(heard) {
        let findings = match heard {
            Ok(Ok(findings)) => findings,
            Ok(Err(cause)) => vec![unheard(&cause)],
            Err(_) => vec![unheard(&"listening ended by itself")],
        };
        findings.into_iter().for_each(|finding| say(finding.of(*interface)));
    }
}

fn unheard(cause: &dyn std::fmt::Display) -> Finding {
    let fix =
        "check capture.filter and capture.ring_bytes, and that the interface can be promiscuous";
    Finding::bad("mirror", format!("it cannot be listened to: {cause}"), fix)
}

/// Turns the result of opening a packet socket into a finding about `CAP_NET_RAW`.
pub(super) fn may_listen(right: &io::Result<()>) -> Finding {
    match right {
        Ok(()) => Finding::good("capture", "frames may be received (CAP_NET_RAW)"),
        Err(cause) if cause.kind() == io::ErrorKind::PermissionDenied => Finding::bad(
            "capture",
            "frames may not be received",
            "start it with CAP_NET_RAW, as the sensor is: setpriv --ambient-caps=+net_raw \
             --inh-caps=+net_raw, AmbientCapabilities= of its unit, or root",
        ),
        Err(cause) => Finding::bad(
            "capture",
            format!("there are no packet sockets here: {cause}"),
            "load the kernel's module af_packet, or leave the container's filter of system calls",
        ),
    }
}

/// The interfaces of this network namespace (proc_pid_net(5)).
fn names() -> Vec<String> {
    let table = std::fs::read_to_string("/proc/thread-self/net/dev").unwrap_or_default();
    let names = table.lines().filter_map(|line| line.split_once(':'));
    names.map(|(name, _)| name.trim().to_owned()).collect()
}

/// Checks that an interface exists, is up, has a carrier and has receive offloads off.
pub(super) fn state(
    interface: &str,
    link: &io::Result<Option<Link>>,
    others: &[String],
) -> Vec<Finding> {
    let bad = |says: &str, fix: String| vec![Finding::bad("interface", says, fix).of(interface)];
    let link = match link {
        Ok(Some(link)) => link,
        Ok(None) => {
            return bad("there is none of this name", format!("there are {}", others.join(", ")));
        }
        Err(cause) => {
            return bad(&format!("it cannot be looked at: {cause}"), "check its name".into());
        }
    };
    if !link.is_up {
        return bad("it is down", format!("ip link set {interface} up"));
    }
    if !link.has_carrier {
        let fix = "plug it into the mirror port, and switch that port on";
        return bad("it is up, and there is no carrier", fix.into());
    }
    let mut findings = vec![Finding::good("interface", "it is up, with carrier").of(interface)];
    let joins = [(link.joins, "gro"), (link.joins_in_hardware, "lro")];
    let joins: Vec<_> = joins.iter().filter(|(on, _)| *on).map(|(_, name)| *name).collect();
    if !joins.is_empty() {
        let says = format!("segments are joined before they are captured ({})", joins.join(", "));
        let fix = format!("ethtool -K {interface} {} off", joins.join(" off "));
        findings.push(Finding::doubtful("offload", says, fix).of(interface));
    }
    findings
}

/// Captures on an interface through one socket, with `config`'s filter and ring size, and evaluates
/// the traffic.
fn listen(
    config: &CaptureConfig,
    interface: &str,
    listening: Duration,
) -> io::Result<Vec<Finding>> {
    let filter = config.filter.parse().map_err(io::Error::other)?;
    // A smaller ring than the sensor's would drop frames that the sensor keeps.
    let (interface, (_, ring_bytes)) = (interface.to_owned(), config.sized());
    let settings = Settings { interface, ring_bytes, filter, fanout: None };
    let mut capture = LiveCapture::open(live::socket()?, &settings)?;
    let own = capture.address();
    // Without dissectors, the pipeline only tracks flows.
    let mut pipeline = Pipeline::new(&[], random_key(), Limits::default());
    let (mut heard, mut events, begun) = (Heard::default(), Vec::new(), Instant::now());
    while begun.elapsed() < listening {
        if let Some(frame) = capture.next_frame(POLL_INTERVAL)? {
            heard.frame(&frame, own);
            pipeline.push(&frame, &mut events);
            events.drain(..).for_each(|event| heard.event(&event));
        }
    }
    pipeline.finish(&mut events);
    events.iter().for_each(|event| heard.event(event));
    let faults = Vec::from_iter(events.iter().filter_map(MirrorFault::of));
    heard.dropped = capture.counts()?.dropped;
    let total = |key: &str| {
        pipeline
            .tally()
            .totals()
            .find(|(what, _)| what.to_string() == key)
            .map_or(0, |(_, total)| total)
    };
    let mut findings = judge(&heard, listening);
    findings.extend(unread_frames(total));
    name_hosts(&mut findings, &faults);
    Ok(findings)
}
