//! The openings of SMB, WinRM, RDP, VNC, SSH and proxy sessions, which administrators and attackers both use.

use crate::hospital::Host;
use crate::tcp::{End, Tcp};
use crate::wire::Script;

type Ends<'a> = (&'a Host, &'a Host);

/// The ends take turns, and then exchange encrypted bytes.
fn session(
    script: &mut Script<'_>,
    (client, server): Ends<'_>,
    port: u16,
    turns: &[(End, Vec<u8>)],
    sizes: [usize; 2],
) {
    let from = script.any_port();
    let mut tcp = Tcp::open(script, (client, from), (server, port));
    turns.iter().for_each(|(end, bytes)| tcp.say(*end, bytes));
    for (end, size) in [End::Client, End::Server].into_iter().zip(sizes) {
        let bytes = tcp.script.rng.bytes(size);
        tcp.say(end, &bytes);
    }
    tcp.close();
}

fn utf16(text: &str) -> Vec<u8> {
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

/// A request and its reply (MS-SMB2 section 2.2.1). Bodies are zeros after their size, but for the request's name.
fn smb_call(
    command: u8,
    [request, reply]: [usize; 2],
    name: Option<(usize, &str)>,
) -> [(End, Vec<u8>); 2] {
    let message = |is_reply: bool, size: usize, name: Option<(usize, &str)>| {
        let mut bytes = vec![0; 64 + (size & !1)];
        bytes[..5].copy_from_slice(b"\xfeSMB\x40");
        (bytes[12], bytes[16], bytes[24], bytes[64]) =
            (command, is_reply.into(), command, size as u8);
        if let Some((at, name)) = name {
            (bytes[64 + at], bytes[66 + at]) = (bytes.len() as u8, 2 * name.len() as u8);
            bytes.extend(utf16(name));
        }
        [&(bytes.len() as u32).to_be_bytes()[..], &bytes].concat()
    };
    [(End::Client, message(false, request, name)), (End::Server, message(true, reply, None))]
}

/// Connects to a share and opens a file or pipe in it.
pub(super) fn smb(script: &mut Script<'_>, ends: Ends<'_>, share: &str, file: &str) {
    let path = format!(r"\\{}\{share}", ends.1.ip);
    let calls = [
        smb_call(1, [25, 9], None),
        smb_call(3, [9, 16], Some((4, &path))),
        smb_call(5, [57, 89], Some((44, file))),
    ];
    session(script, ends, 445, &calls.concat(), [0, 0]);
}

/// Copies a program and starts it as a service.
pub(super) fn install(script: &mut Script<'_>, ends: Ends<'_>) {
    smb(script, ends, "ADMIN$", "setup.exe");
    smb(script, ends, "IPC$", "svcctl");
}

pub(super) fn winrm(script: &mut Script<'_>, ends: Ends<'_>) {
    let request = format!(
        "POST /wsman HTTP/1.1\r\nHost: {}:5985\r\nUser-Agent: Microsoft WinRM Client\r\nContent-Length: 0\r\n\r\n",
        ends.1.ip
    );
    let reply = b"HTTP/1.1 200 \r\nServer: Microsoft-HTTPAPI/2.0\r\nContent-Length: 0\r\n\r\n";
    session(
        script,
        ends,
        5_985,
        &[(End::Client, request.into()), (End::Server, reply.into())],
        [0, 0],
    );
}

/// The X.224 connection request and confirmation (MS-RDPBCGR sections 2.2.1.1 and 2.2.1.2).
pub(super) fn rdp(script: &mut Script<'_>, ends: Ends<'_>) {
    let message =
        |code: u8, kind: u8| vec![3, 0, 0, 19, 14, code, 0, 0, 0, 0, 0, kind, 0, 8, 0, 2, 0, 0, 0];
    session(
        script,
        ends,
        3_389,
        &[(End::Client, message(0xe0, 1)), (End::Server, message(0xd0, 2))],
        [4_000, 20_000],
    );
}

pub(super) fn vnc(script: &mut Script<'_>, ends: Ends<'_>) {
    session(
        script,
        ends,
        5_900,
        &[End::Server, End::Client].map(|end| (end, b"RFB 003.008\n".into())),
        [2_000, 20_000],
    );
}

pub(super) fn ssh(script: &mut Script<'_>, ends: Ends<'_>, received: usize) {
    session(
        script,
        ends,
        22,
        &[End::Server, End::Client].map(|end| (end, b"SSH-2.0-OpenSSH_9.6\r\n".into())),
        [3_000, received],
    );
}

/// Asks a web proxy for a tunnel to a name.
pub(super) fn connect(script: &mut Script<'_>, ends: Ends<'_>, name: &str) {
    let request = format!("CONNECT {name}:443 HTTP/1.1\r\nHost: {name}:443\r\n\r\n");
    let reply = b"HTTP/1.1 200 Connection established\r\n\r\n";
    session(
        script,
        ends,
        3_128,
        &[(End::Client, request.into()), (End::Server, reply.into())],
        [600, 2_500],
    );
}
