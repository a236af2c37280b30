//! What `serve` lets the console change on its machine.

use wardmesh_common::id::SensorId;
use wardmesh_model::system::faults::Fault;
use wardmesh_model::system::setup::{MachineChange, MachineStatus};

/// The machine of a `serve` process. Its functions may block.
pub trait Machine: Send + Sync + std::fmt::Debug {
    /// What it does now.
    fn status(&self) -> MachineStatus;

    /// The result of its latest self-check. It never blocks.
    fn health(&self) -> MachineHealth {
        MachineHealth::default()
    }

    /// Validates, tests and stores a change.
    ///
    /// # Errors
    /// The reason, for the person who asked. It never quotes a secret.
    fn change(&self, change: MachineChange) -> Result<(), String>;

    /// Restarts the process shortly, if a change needs that.
    fn restart_if_needed(&self) {}

    /// The private key that it made for the backups, until a person has saved it.
    ///
    /// # Errors
    /// The reason, for the person who asked.
    fn backup_key(&self) -> Result<String, String> {
        Err("This machine has made no key for the backups.".to_owned())
    }

    /// The encrypted recovery file.
    ///
    /// # Errors
    /// The reason, for the person who asked.
    fn recovery_file(&self) -> Result<Vec<u8>, String> {
        Err("This machine keeps no recovery file.".to_owned())
    }
}

/// The faults that `serve` could not mend.
#[derive(Clone, Debug, Default)]
pub struct MachineHealth {
    /// Each with its remedy.
    pub faults: Vec<Fault>,
    /// The built-in sensor, while it captures on no interface.
    pub idle_sensor: Option<SensorId>,
}
