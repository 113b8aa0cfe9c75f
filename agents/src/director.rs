//! The `director` agent, which checks the health of real servers and balances connections to a
//! virtual address across them.

use std::collections::BTreeMap;

use ::director::core::NAMES;
use ::director::service::{self, DirectorError, RequestOutcome};
use model::OcfCode;

use crate::call::{Call, Failure, fail};

/// The subcommand of `systole agent` that runs the load balancer's background process.
pub(crate) const BALANCE_SUBCOMMAND: &str = "balance";

/// Runs an action of `ocf:systole:director`.
pub(crate) fn act(call: &Call) -> Result<OcfCode, Failure> {
    let id = model::base_id(call.instance());
    let parameters = || -> BTreeMap<String, String> {
        let set = NAMES.iter().filter_map(|name| Some((*name, call.parameter(name)?)));
        set.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
    };
    match call.action.as_str() {
        "start" => to_ocf_result(service::start(id, &parameters(), &["agent", BALANCE_SUBCOMMAND])),
        "stop" => to_ocf_result(service::stop(id)),
        "monitor" | "status" => match service::check(id) {
            RequestOutcome::Responded(()) => Ok(OcfCode::Ok),
            RequestOutcome::Absent => Ok(OcfCode::NotRunning),
            RequestOutcome::Failed(why) => fail(OcfCode::UnknownError, why),
        },
        "reload-agent" => to_ocf_result(service::change(id, &parameters())),
        "validate-all" => {
            to_ocf_result(service::validate(&parameters()).map(drop))?;
            // `NotInstalled` bans only the local node. The parameters may work on another one.
            let here = service::validate_here(&parameters());
            here.map(|_| OcfCode::Ok)
                .or_else(|error| fail(OcfCode::NotInstalled, error.to_string()))
        }
        _ => Ok(OcfCode::UnimplementFeature),
    }
}

fn to_ocf_result(result: Result<(), DirectorError>) -> Result<OcfCode, Failure> {
    let Err(error) = result else { return Ok(OcfCode::Ok) };
    let code = match error {
        DirectorError::Parameters(_) => OcfCode::NotConfigured,
        DirectorError::NftMissing => OcfCode::NotInstalled,
        DirectorError::Failure(_) => OcfCode::UnknownError,
    };
    fail(code, error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::call::tests::call;

    #[test]
    fn the_metadata_lists_every_parameter() {
        let metadata = crate::metadata("systole", "director").unwrap();
        for name in NAMES {
            assert!(metadata.contains(&format!("<parameter name=\"{name}\"")), "{name}");
        }
        assert_eq!(metadata.matches("<parameter name=").count(), NAMES.len());
    }

    #[test]
    fn unsupported_settings_are_refused_before_any_change() {
        let usual = [("virtual", "10.0.0.100:80"), ("server", "10.0.0.11")];
        let act = |more: &[(&str, &str)]| act(&call("tunnelor", "start", &[&usual, more].concat()));
        let tunnel = act(&[("forward", "tun"), ("backend", "nftables")]).unwrap_err();
        assert_eq!(tunnel.code, OcfCode::NotConfigured);
        assert!(tunnel.reason.contains("forward=tun needs"), "{}", tunnel.reason);
        let wrong = act(&[("check", "telnet")]).unwrap_err();
        assert!(wrong.reason.contains("unknown check"), "{}", wrong.reason);
    }
}
