//! The `connections` agent, which synchronises the kernel's IPVS connection table between load
//! balancer nodes.

use ::director::{SyncError, Synchronisation};
use model::OcfCode;

use crate::call::{Call, Failure, fail};

/// Runs an action of `ocf:systole:connections`.
pub(crate) fn act(call: &Call) -> Result<OcfCode, Failure> {
    let failed = |error: SyncError| fail(OcfCode::UnknownError, error.to_string());
    match call.action.as_str() {
        "start" => wanted(call)?.start().map(|()| OcfCode::Ok).or_else(failed),
        "stop" => Synchronisation::stop().map(|()| OcfCode::Ok).or_else(failed),
        "monitor" | "status" => match wanted(call).map(|wanted| wanted.is_running()) {
            Ok(Ok(true)) => Ok(OcfCode::Ok),
            Ok(Err(why)) => failed(why),
            // A resource with invalid parameters cannot have been started.
            Ok(Ok(false)) | Err(_) => Ok(OcfCode::NotRunning),
        },
        "validate-all" => {
            wanted(call)?;
            match Synchronisation::check_available() {
                Ok(()) => Ok(OcfCode::Ok),
                Err(error) => fail(OcfCode::NotInstalled, error.to_string()),
            }
        }
        _ => Ok(OcfCode::UnimplementFeature),
    }
}

fn wanted(call: &Call) -> Result<Synchronisation, Failure> {
    let Some(interface) = call.parameter("interface") else {
        return fail(
            OcfCode::NotConfigured,
            "parameter interface is required: the interface that leads to the other directors, \
             such as eth0",
        );
    };
    let id = call.number("id", 1)?;
    match u8::try_from(id) {
        Ok(id) if id > 0 => Ok(Synchronisation { interface: interface.to_owned(), id }),
        _ => fail(
            OcfCode::NotConfigured,
            format!("parameter id must be a number from 1 to 255, not '{id}'"),
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::call::tests::call;

    #[test]
    fn validation_requires_an_interface_and_an_id_from_1_to_255() {
        let act = |options: &[(&str, &str)]| act(&call("connections", "validate-all", options));
        let wanted =
            wanted(&call("connections", "validate-all", &[("interface", "eth0")])).unwrap();
        assert_eq!((wanted.interface.as_str(), wanted.id), ("eth0", 1));
        assert!(act(&[]).unwrap_err().reason.contains("interface"));
        let failure = act(&[("interface", "eth0"), ("id", "256")]).unwrap_err();
        assert!(failure.reason.contains("from 1 to 255"), "{}", failure.reason);
    }
}
