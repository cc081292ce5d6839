//! Progress reporting.

use rollout::Status;

/// A receiver of progress during a rollout.
pub trait Progress {
    /// Receives the new status of an object.
    fn status(&mut self, object: &str, status: &Status);

    /// Receives a message about the connection.
    fn notice(&mut self, message: &str);

    /// Allows a display to redraw. Called several times per second.
    fn tick(&mut self);
}
