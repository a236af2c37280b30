//! Ports of a mesh on loopback, which nobody takes between their choice and a node's start or restart.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket};
use std::ops::Range;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr as UnixAddr, UnixDatagram};
use std::sync::{Mutex, PoisonError};

/// Below the ports that systems give to clients (from 32768 on Linux, 49152 by RFC 6335): one of
/// those would be a sensor's or browser's before a killed node is back.
const RANGE: Range<u16> = 12_000..32_000;

/// Ports that a process reserves at a time.
const BLOCK: u16 = 50;

static RESERVED: Mutex<Reserved> = Mutex::new(Reserved::new());

/// Blocks of ports that no other Wardmesh process draws from, even while their nodes are down.
struct Reserved {
    /// An abstract socket for each block, which the kernel frees when the process ends.
    locks: Vec<UnixDatagram>,
    unused: Range<u16>,
}

impl Reserved {
    const fn new() -> Self {
        Self { locks: Vec::new(), unused: 0..0 }
    }
}

impl Iterator for Reserved {
    type Item = u16;

    fn next(&mut self) -> Option<u16> {
        if self.unused.is_empty() {
            let blocks = RANGE.step_by(BLOCK.into());
            let count = blocks.len();
            let mut blocks = blocks.cycle().skip(std::process::id() as usize % count).take(count);
            let (first, lock) = blocks.find_map(|first| {
                let name = UnixAddr::from_abstract_name(format!("wardmesh-ports-{first}")).ok()?;
                Some((first, UnixDatagram::bind_addr(&name).ok()?))
            })?;
            self.locks.push(lock);
            self.unused = first..first + BLOCK;
        }
        self.unused.next()
    }
}

/// A restarted node holds no block, and may listen on another address of this machine.
fn is_free(address: &SocketAddr) -> bool {
    UdpSocket::bind((Ipv4Addr::UNSPECIFIED, address.port())).is_ok()
        && TcpListener::bind(address).is_ok()
}

/// Returns `count` ports that are free for both UDP and TCP.
///
/// # Errors
/// Where there are not as many.
pub fn draw(count: usize) -> io::Result<Vec<SocketAddr>> {
    let mut reserved = RESERVED.lock().unwrap_or_else(PoisonError::into_inner);
    let addresses = reserved.by_ref().map(|port| SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
    let found: Vec<_> = addresses.filter(is_free).take(count).collect();
    if found.len() < count {
        return Err(io::Error::new(
            io::ErrorKind::AddrInUse,
            "no free ports between 12000 and 32000",
        ));
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

    use super::*;

    #[test]
    fn two_reservations_share_no_port() {
        let (mut one, other) = (Reserved::new(), Reserved::new());
        let taken: Vec<_> = one.by_ref().take(120).collect();
        assert_eq!(other.take(120).filter(|port| !taken.contains(port)).count(), 120);
    }

    #[test]
    fn a_port_that_is_used_on_another_address_is_not_free() {
        let node = UdpSocket::bind("127.0.0.3:0").unwrap();
        assert!(!is_free(&(Ipv4Addr::LOCALHOST, node.local_addr().unwrap().port()).into()));
    }

    #[test]
    fn no_port_is_drawn_twice() {
        let mut drawn = [draw(12).unwrap(), draw(12).unwrap()].concat();
        drawn.sort();
        drawn.dedup();
        assert_eq!(drawn.len(), 24);
    }
}
