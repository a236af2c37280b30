//! Single keys of a terminal, read without Enter. The terminal is as it was once this is dropped.

use std::io::{self, IsTerminal, Stdin};
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::termios::{LocalModes, OptionalActions, Termios, tcgetattr, tcsetattr};

/// What Ctrl-C sends where it interrupts nobody (End of Text).
const CTRL_C: u8 = 3;

/// The keys of standard input, where it is a terminal.
pub(super) struct Keys {
    stdin: Stdin,
    before: Option<Termios>,
}

impl Keys {
    /// Reads keys from now on where that is `wanted`.
    pub(super) fn read(wanted: bool) -> Self {
        let stdin = io::stdin();
        let is_asked = wanted && stdin.is_terminal();
        let before = is_asked.then(|| tcgetattr(&stdin).ok()).flatten();
        if let Some(before) = &before {
            let mut single = before.clone();
            // Ctrl-C is a key too: else it would leave the terminal as it is now.
            single.local_modes.remove(LocalModes::ICANON | LocalModes::ECHO | LocalModes::ISIG);
            // Where that is refused, keys come with Enter.
            let _ = tcsetattr(&stdin, OptionalActions::Now, &single);
        }
        Self { stdin, before }
    }

    /// Waits so long; `true` at once where somebody wants to end.
    pub(super) fn ended_within(&self, span: Duration) -> bool {
        let begun = Instant::now();
        loop {
            let left = span.saturating_sub(begun.elapsed());
            if self.before.is_none() {
                std::thread::sleep(left);
                return false;
            }
            let mut keys = [PollFd::new(&self.stdin, PollFlags::IN)];
            let timeout = Timespec::try_from(left).ok();
            match poll(&mut keys, timeout.as_ref()) {
                Ok(0) => return false,
                Ok(_) => {}
                Err(_) if left.is_zero() => return false,
                Err(_) => continue,
            }
            let mut typed = [0; 16];
            let read = rustix::io::read(&self.stdin, &mut typed).unwrap_or_default();
            let typed = typed.get(..read).unwrap_or_default();
            // Nothing more will ever come.
            if typed.is_empty() || typed.iter().any(|key| matches!(*key, b'q' | b'Q' | CTRL_C)) {
                return true;
            }
        }
    }
}

impl Drop for Keys {
    fn drop(&mut self) {
        if let Some(before) = &self.before {
            // The terminal may be gone.
            let _ = tcsetattr(&self.stdin, OptionalActions::Now, before);
        }
    }
}
