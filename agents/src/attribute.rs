//! The `attribute` agent, which sets a node attribute that shows whether the resource is running.

use model::OcfCode;

use crate::call::{Call, Failure};
use crate::state::State;

/// Runs an action of `ocf:pacemaker:attribute`.
pub(crate) fn act(call: &Call) -> Result<OcfCode, Failure> {
    let state = State::of(call, "state", "/run/opa", ".state");
    match call.action.as_str() {
        "start" | "migrate_from" => {
            state.check()?;
            set(call, call.parameter("active_value").unwrap_or("1"))?;
            state.write("")?;
            Ok(OcfCode::Ok)
        }
        "stop" | "migrate_to" => {
            state.remove()?;
            set(call, call.parameter("inactive_value").unwrap_or("0"))?;
            Ok(OcfCode::Ok)
        }
        "monitor" | "status" => Ok(if state.exists() { OcfCode::Ok } else { OcfCode::NotRunning }),
        "reload" => {
            set(call, call.parameter("active_value").unwrap_or("1"))?;
            Ok(OcfCode::Ok)
        }
        "notify" => Ok(OcfCode::Ok),
        "validate-all" => {
            state.check()?;
            Ok(OcfCode::Ok)
        }
        _ => Ok(OcfCode::UnimplementFeature),
    }
}

fn set(call: &Call, value: &str) -> Result<(), Failure> {
    let default = format!("opa-{}", call.instance());
    call.set_attribute(call.parameter("name").unwrap_or(&default), value, None)
}
