//! Frames from a Linux interface, through a ring that the kernel fills (AF_PACKET, TPACKET_V3).
//!
//! Only making the socket needs CAP_NET_RAW; whoever is handed one needs none. Nothing is ever sent on it.
//! Promiscuous by membership, which ends with the socket.

use std::io;
use std::os::fd::OwnedFd;
use std::time::Duration;

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use serde::{Deserialize, Serialize};
use wardmesh_common::net::MacAddress;

use self::block::{Captured, Cursor, TAG_BYTES};
use self::sys::Memory;
use super::{Frame, LinkType};

mod block;
mod bpf;
mod fanout;
mod filter;
pub mod link;
mod sys;
#[cfg(test)]
mod tests;

pub use filter::{Filter, NotAFilter};

/// Bytes of a block: some thousand small frames, handed over at once.
const BLOCK_BYTES: usize = 256 * 1024;

/// What the kernel's checks want a frame to be at least; frames are packed whatever it says.
const FRAME_BYTES: usize = 2_048;

/// After how many milliseconds the kernel hands over a block that is not full: what is seen of a calm
/// network is late by as much.
const BLOCK_MILLISECONDS: u32 = 50;

/// Half the time in which a 10 Gbit/s link fills a block. A reader that has caught up pauses this long for each
/// block of its ring: waking for every block, with cold caches, costs more than reading it.
const PAUSE_PER_BLOCK: Duration = Duration::from_micros(100);
const PAUSE_MAX: Duration = Duration::from_millis(20);

/// Hardware types (ARPHRD of linux/if_arp.h).
const ETHERNET: u16 = 1;
const LOOPBACK: u16 = 772;
const NONE: u16 = 65_534;

/// Of linux/if_packet.h.
const PACKET_FANOUT_DATA: i32 = 22;

/// How frames are received.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct Settings {
    /// The interface's name.
    pub interface: String,
    /// Bytes of the ring: how much may wait while nobody reads.
    pub ring_bytes: usize,
    /// Which frames are received.
    pub filter: Filter,
    /// Sockets with the same number share the interface's flows among them.
    pub fanout: Option<u16>,
}

/// Frames received and lost since they were last asked for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Frames that the filter accepted, the lost ones included.
    pub received: u64,
    /// Those for which the ring had no room.
    pub dropped: u64,
}

/// A socket on which frames can be received; needs CAP_NET_RAW.
///
/// # Errors
/// `PermissionDenied` without that right.
pub fn socket() -> io::Result<OwnedFd> {
    sys::packet_socket()
}

/// An interface that is listened to.
#[derive(Debug)]
pub struct LiveCapture {
    socket: OwnedFd,
    memory: Memory,
    blocks: usize,
    /// The block that is read, or waited for.
    at: usize,
    cursor: Option<Cursor>,
    link: LinkType,
    /// What this machine sends to itself is seen coming in as well.
    is_loopback: bool,
    interface: String,
    index: u32,
    address: MacAddress,
    fanout: Option<u16>,
    /// The frames since an earlier reader of the socket last counted. They were lost with it, or with its ring.
    pub(crate) lost_at_start: u64,
}

impl LiveCapture {
    /// Listens on an interface with a socket of [`socket`]. One that is not there is waited for.
    ///
    /// # Errors
    /// The kernel's, such as `InvalidInput` for a filter that is none.
    pub fn open(socket: OwnedFd, settings: &Settings) -> io::Result<Self> {
        let blocks = (settings.ring_bytes / BLOCK_BYTES).max(2);
        set_up_ring(&socket, blocks)?;
        let (received, _) = sys::statistics(&socket)?;
        let memory = Memory::map(&socket, BLOCK_BYTES, blocks)?;
        let Filter(program) = &settings.filter;
        if !program.is_empty() {
            sys::set_program(&socket, (libc::SOL_SOCKET, libc::SO_ATTACH_FILTER), program)?;
        }
        let interface = settings.interface.clone();
        let (link, is_loopback, index) = (LinkType::Ethernet, false, 0);
        let mut capture = Self {
            socket,
            memory,
            blocks,
            at: 0,
            cursor: None,
            link,
            is_loopback,
            interface,
            index,
            address: MacAddress::default(),
            fanout: settings.fanout,
            lost_at_start: received.into(),
        };
        match capture.attach() {
            Err(cause) if matches!(cause.raw_os_error(), Some(libc::ENODEV | libc::ENETDOWN)) => {
                let interface = &capture.interface;
                tracing::error!(interface, %cause, "the interface is not there or not up: waiting for it");
            }
            attached => attached?,
        }
        Ok(capture)
    }

    /// Binds to the interface as it is now: one that went away and came back is another to the kernel.
    fn attach(&mut self) -> io::Result<()> {
        let index = rustix::net::netdevice::name_to_index(&self.socket, &self.interface)?;
        if index == self.index {
            return Ok(());
        }
        // A reader that ended by itself may have left its socket as it has to be. One that shares an interface cannot be
        // bound again, to none (packet(7) on PACKET_FANOUT).
        if sys::bound(&self.socket)?.index != index as i32 {
            let is_up = sys::flags(&self.socket, &self.interface)? & libc::IFF_UP != 0;
            if self.fanout.is_some() && !is_up {
                // It cannot be shared before.
                return Err(io::Error::from_raw_os_error(libc::ENETDOWN));
            }
            self.join(index)?;
        }
        let sys::Bound { hardware, address, .. } = sys::bound(&self.socket)?;
        self.link = match hardware {
            ETHERNET | LOOPBACK => LinkType::Ethernet,
            NONE => LinkType::Raw,
            other => LinkType::Other(other),
        };
        (self.index, self.is_loopback) = (index, hardware == LOOPBACK);
        self.address = address.first_chunk().map_or_else(MacAddress::default, |a| MacAddress(*a));
        tracing::info!(interface = self.interface, "listening");
        Ok(())
    }

    /// Has the socket receive what the interface does, or its share of it.
    fn join(&self, index: u32) -> io::Result<()> {
        sys::bind(&self.socket, index)?;
        let membership = libc::packet_mreq {
            mr_ifindex: index as i32,
            mr_type: libc::PACKET_MR_PROMISC as u16,
            mr_alen: 0,
            mr_address: [0; 8],
        };
        let option = (libc::SOL_PACKET, libc::PACKET_ADD_MEMBERSHIP);
        sys::set(&self.socket, option, &membership)?;
        if let Some(group) = self.fanout {
            // Only a tunnel's first fragment has the inner addresses, so the kernel joins them before.
            let kind = libc::PACKET_FANOUT_CBPF | libc::PACKET_FANOUT_FLAG_DEFRAG;
            let argument = u32::from(group) | kind << 16;
            sys::set(&self.socket, (libc::SOL_PACKET, libc::PACKET_FANOUT), &argument)?;
            sys::set_program(
                &self.socket,
                (libc::SOL_PACKET, PACKET_FANOUT_DATA),
                &fanout::program(),
            )?;
        }
        Ok(())
    }

    /// The interface's own address, all zeros while there is none.
    #[must_use]
    pub fn address(&self) -> MacAddress {
        self.address
    }

    /// The next frame; `None` where none comes within `patience`, also while the interface is down or gone.
    ///
    /// # Errors
    /// Where the ring cannot be waited for; `NotConnected` where only another socket can listen from now on.
    pub fn next_frame(&mut self, patience: Duration) -> io::Result<Option<Frame<'_>>> {
        let Some(Captured { at, place, wire_length, .. }) = self.advance(patience)? else {
            return Ok(None);
        };
        let block = self.memory.block(self.at).unwrap_or_default();
        let bytes = block.get(place).unwrap_or_default();
        Ok(Some(Frame { at, interface: 0, link: self.link, bytes, wire_length }))
    }

    /// Goes to the next frame.
    fn advance(&mut self, patience: Duration) -> io::Result<Option<Captured>> {
        loop {
            let Some(block) = self.memory.block(self.at) else {
                if !self.wait(patience)? {
                    return Ok(None);
                }
                continue;
            };
            let mut cursor = self.cursor.unwrap_or_else(|| Cursor::begin(block));
            let frame = cursor.next(block);
            self.cursor = Some(cursor);
            match frame {
                Some(frame) if frame.outgoing && self.is_loopback => {}
                Some(frame) => return Ok(Some(frame)),
                None => {
                    self.memory.release(self.at);
                    (self.at, self.cursor) = ((self.at + 1) % self.blocks, None);
                }
            }
        }
    }

    /// Waits for the next block; whether something came.
    fn wait(&mut self, patience: Duration) -> io::Result<bool> {
        std::thread::sleep((PAUSE_PER_BLOCK * self.blocks as u32).min(PAUSE_MAX).min(patience));
        let timeout = Timespec::try_from(patience).map_err(|_| io::ErrorKind::InvalidInput)?;
        let mut waiting = [PollFd::new(&self.socket, PollFlags::IN | PollFlags::ERR)];
        match poll(&mut waiting, Some(&timeout)) {
            Err(rustix::io::Errno::INTR) => return Ok(false),
            polled => polled?,
        };
        let [waited] = waiting;
        if waited.revents().contains(PollFlags::ERR) {
            // The interface is down or gone: reading the error clears it. It is looked for again below.
            let _ = rustix::net::sockopt::socket_error(&self.socket)?;
            std::thread::sleep(patience);
        }
        if waited.revents().is_empty() || waited.revents().contains(PollFlags::ERR) {
            // Not there yet, or not there any more.
            match self.attach() {
                Err(cause)
                    if self.fanout.is_some() && cause.kind() == io::ErrorKind::InvalidInput =>
                {
                    let what = "the interface came back as another, which needs new sockets";
                    return Err(io::Error::new(io::ErrorKind::NotConnected, what));
                }
                _ => return Ok(false),
            }
        }
        Ok(true)
    }

    /// What was received and lost since the last call.
    ///
    /// # Errors
    /// The kernel's.
    pub fn counts(&self) -> io::Result<Counts> {
        let (received, dropped) = sys::statistics(&self.socket)?;
        Ok(Counts { received: received.into(), dropped: dropped.into() })
    }
}

/// Asks for a ring; what an earlier reader of the socket had is given back.
fn set_up_ring(socket: &OwnedFd, blocks: usize) -> io::Result<()> {
    let ring = |blocks: usize| libc::tpacket_req3 {
        tp_block_size: if blocks == 0 { 0 } else { BLOCK_BYTES as u32 },
        tp_block_nr: blocks as u32,
        tp_frame_size: if blocks == 0 { 0 } else { FRAME_BYTES as u32 },
        tp_frame_nr: (blocks * BLOCK_BYTES / FRAME_BYTES) as u32,
        tp_retire_blk_tov: BLOCK_MILLISECONDS,
        tp_sizeof_priv: 0,
        tp_feature_req_word: 0,
    };
    let option = |name| (libc::SOL_PACKET, name);
    let version = libc::tpacket_versions::TPACKET_V3 as i32;
    sys::set(socket, option(libc::PACKET_RX_RING), &ring(0))?;
    sys::set(socket, option(libc::PACKET_VERSION), &version)?;
    sys::set(socket, option(libc::PACKET_RESERVE), &(TAG_BYTES as u32))?;
    sys::set(socket, option(libc::PACKET_RX_RING), &ring(blocks))
}
