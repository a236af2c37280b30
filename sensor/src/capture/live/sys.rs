//! What no safe library wraps: Linux's packet sockets and the ring that they share with the process
//! (packet(7), the kernel's networking/packet_mmap). The only unsafe code of the product.
//!
//! A block of the ring belongs to the kernel or to the process; its status word says whose it is.
#![allow(unsafe_code, reason = "memory that the kernel writes, and calls that only libc names")]

use std::io;
use std::mem::{size_of, size_of_val};
use std::os::fd::{AsFd, AsRawFd, FromRawFd, OwnedFd};
use std::ptr::NonNull;
use std::sync::atomic::{AtomicU32, Ordering};

use libc::{c_int, c_void, socklen_t};

use super::filter::Instruction;

/// Where a block's status word lies: after its version and the offset of private data
/// (`tpacket_block_desc`).
const STATUS_OFFSET: usize = 8;

fn answer(result: c_int) -> io::Result<c_int> {
    if result < 0 { Err(io::Error::last_os_error()) } else { Ok(result) }
}

/// A packet socket that receives nothing until it is bound. Needs CAP_NET_RAW.
pub(super) fn packet_socket() -> io::Result<OwnedFd> {
    // SAFETY: it takes no pointers.
    let fd = unsafe { libc::socket(libc::AF_PACKET, libc::SOCK_RAW | libc::SOCK_CLOEXEC, 0) };
    // SAFETY: the descriptor is new and nobody else's.
    answer(fd).map(|fd| unsafe { OwnedFd::from_raw_fd(fd) })
}

/// Has a packet socket receive every frame of an interface.
pub(super) fn bind(socket: &impl AsFd, interface: u32) -> io::Result<()> {
    // SAFETY: all bits zero is a value of this struct of numbers.
    let mut address: libc::sockaddr_ll = unsafe { std::mem::zeroed() };
    address.sll_family = libc::AF_PACKET as u16;
    address.sll_protocol = (libc::ETH_P_ALL as u16).to_be();
    address.sll_ifindex = interface as c_int;
    let length = size_of_val(&address) as socklen_t;
    let socket = socket.as_fd().as_raw_fd();
    // SAFETY: the address lives through the call and is as long as said.
    answer(unsafe { libc::bind(socket, (&raw const address).cast(), length) }).map(drop)
}

/// The interface that a packet socket is bound to.
#[derive(Clone, Copy, Debug)]
pub(super) struct Bound {
    /// Its index; 0 where the socket was not bound yet, and none that exists where the interface is gone.
    pub(super) index: i32,
    /// Its hardware type (ARPHRD).
    pub(super) hardware: u16,
    /// Its address.
    pub(super) address: [u8; 8],
}

/// What a packet socket is bound to.
pub(super) fn bound(socket: &impl AsFd) -> io::Result<Bound> {
    // SAFETY: all bits zero is a value of this struct of numbers.
    let mut address: libc::sockaddr_ll = unsafe { std::mem::zeroed() };
    let mut length = size_of_val(&address) as socklen_t;
    let socket = socket.as_fd().as_raw_fd();
    // SAFETY: the kernel writes at most as many bytes as said, which the address has.
    answer(unsafe { libc::getsockname(socket, (&raw mut address).cast(), &raw mut length) })?;
    let (index, hardware) = (address.sll_ifindex, address.sll_hatype);
    Ok(Bound { index, hardware, address: address.sll_addr })
}

/// A question about the interface of a name (netdevice(7)).
fn about(interface: &str) -> io::Result<libc::ifreq> {
    // SAFETY: all bits zero is a value of this struct of numbers.
    let mut question: libc::ifreq = unsafe { std::mem::zeroed() };
    // One byte stays zero and ends the name.
    let room = question.ifr_name.len() - 1;
    let room = question.ifr_name.get_mut(..room).and_then(|room| room.get_mut(..interface.len()));
    for (to, from) in room.ok_or(io::ErrorKind::InvalidInput)?.iter_mut().zip(interface.bytes()) {
        *to = from as libc::c_char;
    }
    Ok(question)
}

/// The flags of an interface.
pub(super) fn flags(socket: &impl AsFd, interface: &str) -> io::Result<c_int> {
    let (mut question, socket) = (about(interface)?, socket.as_fd().as_raw_fd());
    let request = libc::SIOCGIFFLAGS as libc::Ioctl;
    // SAFETY: the question lives through the call, which writes the flags into it.
    answer(unsafe { libc::ioctl(socket, request, &raw mut question) })?;
    // SAFETY: this is the member that was written.
    Ok(unsafe { question.ifr_ifru.ifru_flags }.into())
}

/// The number that an interface's driver has for a command of linux/ethtool.h which reads one.
pub(super) fn ethtool(socket: &impl AsFd, interface: &str, command: u32) -> io::Result<u32> {
    let (mut question, socket) = (about(interface)?, socket.as_fd().as_raw_fd());
    // `ethtool_value`: the command and its answer.
    let mut value = [command, 0];
    question.ifr_ifru.ifru_data = (&raw mut value).cast();
    let request = libc::SIOCETHTOOL as libc::Ioctl;
    // SAFETY: both live through the call, which writes a number behind the command.
    answer(unsafe { libc::ioctl(socket, request, &raw mut question) })?;
    Ok(value[1])
}

/// Sets an option whose value is a plain C value.
pub(super) fn set<T: Copy>(
    socket: &impl AsFd,
    (level, option): (c_int, c_int),
    value: &T,
) -> io::Result<()> {
    let (socket, length) = (socket.as_fd().as_raw_fd(), size_of::<T>() as socklen_t);
    let value = std::ptr::from_ref(value).cast::<c_void>();
    // SAFETY: the value lives through the call and is as long as said.
    answer(unsafe { libc::setsockopt(socket, level, option, value, length) }).map(drop)
}

/// Sets an option whose value is a program of classic BPF.
pub(super) fn set_program(
    socket: &impl AsFd,
    option: (c_int, c_int),
    program: &[Instruction],
) -> io::Result<()> {
    let length = u16::try_from(program.len()).map_err(|_| io::ErrorKind::InvalidInput)?;
    // The kernel copies the program and does not write to it.
    let program = libc::sock_fprog { len: length, filter: program.as_ptr().cast_mut().cast() };
    set(socket, option, &program)
}

/// Frames received and dropped since this was last asked (`PACKET_STATISTICS`).
pub(super) fn statistics(socket: &impl AsFd) -> io::Result<(u32, u32)> {
    let mut counts = [0_u32; 3];
    let mut length = size_of_val(&counts) as socklen_t;
    let (socket, value) = (socket.as_fd().as_raw_fd(), counts.as_mut_ptr().cast());
    let (level, option) = (libc::SOL_PACKET, libc::PACKET_STATISTICS);
    // SAFETY: the kernel writes at most as many bytes as said, which the array has.
    answer(unsafe { libc::getsockopt(socket, level, option, value, &raw mut length) })?;
    Ok((counts[0], counts[1]))
}

/// The memory that a packet socket's ring shares with this process.
#[derive(Debug)]
pub(super) struct Memory {
    begin: NonNull<u8>,
    block_bytes: usize,
    blocks: usize,
}

// SAFETY: the mapping is this value's alone, and every access goes through a borrow of it.
unsafe impl Send for Memory {}

impl Memory {
    /// Maps the ring that was set up on a socket with these measures.
    pub(super) fn map(socket: &impl AsFd, block_bytes: usize, blocks: usize) -> io::Result<Self> {
        let (length, fd) = (block_bytes * blocks, socket.as_fd().as_raw_fd());
        let (access, sharing) = (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_SHARED);
        // SAFETY: a new mapping wherever the kernel finds room.
        let begin = unsafe { libc::mmap(std::ptr::null_mut(), length, access, sharing, fd, 0) };
        if begin == libc::MAP_FAILED {
            return Err(io::Error::last_os_error());
        }
        let begin = NonNull::new(begin.cast()).ok_or(io::ErrorKind::OutOfMemory)?;
        Ok(Self { begin, block_bytes, blocks })
    }

    fn status(&self, block: usize) -> &AtomicU32 {
        assert!(block < self.blocks, "block {block} of {}", self.blocks);
        // SAFETY: within the mapping; blocks are whole pages, so the word is aligned, and both sides
        // access it atomically.
        unsafe {
            AtomicU32::from_ptr(
                self.begin.add(block * self.block_bytes + STATUS_OFFSET).cast().as_ptr(),
            )
        }
    }

    /// The bytes of a block, where it is the process's.
    pub(super) fn block(&mut self, block: usize) -> Option<&mut [u8]> {
        if self.status(block).load(Ordering::Acquire) & libc::TP_STATUS_USER == 0 {
            return None;
        }
        // SAFETY: within the mapping. The kernel does not touch a block that is the process's, and it
        // is given back only by `release`, for which this borrow must have ended.
        let bytes = unsafe { self.begin.add(block * self.block_bytes) };
        Some(unsafe { std::slice::from_raw_parts_mut(bytes.as_ptr(), self.block_bytes) })
    }

    /// Gives a block back to the kernel.
    pub(super) fn release(&mut self, block: usize) {
        self.status(block).store(libc::TP_STATUS_KERNEL, Ordering::Release);
    }
}

/// Starts to load a frame's descriptor and headers into the processor's cache.
#[inline(always)]
pub(super) fn prefetch(block: &[u8], at: usize) {
    for byte in [0, 64, 128].into_iter().filter_map(|line| block.get(at + line)) {
        // SAFETY: a prefetch changes nothing, and every x86-64 processor has SSE.
        #[cfg(target_arch = "x86_64")]
        unsafe {
            use std::arch::x86_64::{_MM_HINT_T0, _mm_prefetch};
            _mm_prefetch::<_MM_HINT_T0>(std::ptr::from_ref(byte).cast());
        }
        #[cfg(not(target_arch = "x86_64"))]
        let _ = byte;
    }
}

impl Drop for Memory {
    fn drop(&mut self) {
        // SAFETY: the mapping of `map`, which nobody borrows any more. It can fail only for a mapping that
        // is none.
        let _ = unsafe { libc::munmap(self.begin.as_ptr().cast(), self.block_bytes * self.blocks) };
    }
}
