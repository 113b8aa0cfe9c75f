//! Daemon startup: resets the process state inherited from the parent.

use std::ffi::CStr;

use nix::sys::signal::{SigHandler, SigSet, Signal};

/// Sets the process name for `ps`, `pgrep` and `killall`, unblocks all signals, and restores their
/// default dispositions.
///
/// Child processes benefit too. For example, a database would not reload if it inherited an ignored
/// SIGHUP from `nohup`.
///
/// Call this before starting threads or installing signal handlers.
pub fn begin(name: &CStr) {
    if let Err(error) = nix::sys::prctl::set_name(name) {
        tracing::debug!(%error, "the process keeps the name of its program");
    }
    reset_signals();
}

/// Unblocks all signals and restores their default dispositions.
pub fn reset_signals() {
    if let Err(error) = SigSet::empty().thread_set_mask() {
        tracing::warn!(%error, "signals stay blocked as whoever started this process had them");
    }
    for signal in Signal::iterator() {
        // SIGKILL and SIGSTOP cannot be changed. SIGPIPE stays ignored so that a closed pipe does
        // not kill the daemon, and the standard library resets it for children.
        if matches!(signal, Signal::SIGKILL | Signal::SIGSTOP | Signal::SIGPIPE) {
            continue;
        }
        #[allow(unsafe_code, reason = "a handler could be unsound; the usual meaning has none")]
        // SAFETY: `SigDfl` installs no handler, so no code runs in signal context.
        let former = unsafe { nix::sys::signal::signal(signal, SigHandler::SigDfl) };
        if let Err(error) = former {
            tracing::debug!(%signal, %error, "its meaning stays");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reset_signals_unblocks_inherited_blocked_signals() {
        let checked = std::thread::spawn(|| {
            SigSet::from(Signal::SIGTERM).thread_block().unwrap();
            reset_signals();
            SigSet::thread_get_mask().unwrap().contains(Signal::SIGTERM)
        });
        assert!(!checked.join().unwrap());
    }
}
