//! The request to create a load balancer, and its validation.

use std::collections::BTreeMap;

use director::core::{NAMES, Settings, VirtualAddress, escape};
use director::service;
use pcs::nvset::Pairs;

use super::error::DirectorError;

/// The options that are passed to the IP address resource instead of the load balancer resource.
const ADDRESS_OPTIONS: [&str; 2] = ["nic", "cidr_netmask"];

/// The load balancer parameters that [`DirectorRequest`] holds in list fields of their own, so they
/// are not valid as options.
const LISTS: [&str; 2] = ["virtual", "server"];

/// A request to create a load balancer (director).
#[derive(Clone, Debug, Default)]
pub struct DirectorRequest {
    pub id: String,
    /// The virtual addresses, each as `IP:PORT` or `fwmark:N`.
    pub addresses: Vec<String>,
    /// The real servers, each as `IP[:PORT][,OPTION=VALUE]…`.
    pub servers: Vec<String>,
    /// The other parameters of the load balancer, and `nic` and `cidr_netmask` for its IP address
    /// resources.
    pub options: Pairs,
    /// `true` to turn errors that `--force` overrides into warnings, and to skip checking that this
    /// host can run the load balancer.
    pub force: bool,
}

impl DirectorRequest {
    /// Validates the request, and returns the load balancer's settings and the resources to create.
    ///
    /// If `checks_host` is set, this host must be able to run the load balancer. The other nodes
    /// are assumed to be like it.
    pub(crate) fn validate(
        &self,
        checks_host: bool,
    ) -> Result<(Settings, pcs::director::Request), DirectorError> {
        let (id, force) = (self.id.clone(), self.force);
        let mut request = pcs::director::Request { id, force, ..Default::default() };
        let mut parameters = BTreeMap::new();
        for (name, list) in LISTS.into_iter().zip([&self.addresses, &self.servers]) {
            if !list.is_empty() {
                let words: Vec<String> = list.iter().map(|word| escape(word)).collect();
                parameters.insert(name.to_owned(), words.join(" "));
            }
        }
        for (name, value) in self.options.iter().cloned() {
            if ADDRESS_OPTIONS.contains(&name.as_str()) {
                request.address_parameters.push((name, value));
            } else if !NAMES.contains(&name.as_str()) || LISTS.contains(&name.as_str()) {
                return Err(DirectorError::UnknownOption { name });
            } else if parameters.insert(name.clone(), value).is_some() {
                return Err(DirectorError::RepeatedOption { name });
            }
        }
        let check = if checks_host && !force { service::validate_here } else { service::validate };
        let settings = check(&parameters)?;
        for address in &settings.virtuals {
            if let VirtualAddress::Socket(address) = address
                && !request.addresses.contains(&address.ip())
            {
                request.addresses.push(address.ip());
            }
        }
        request.parameters =
            NAMES.iter().filter_map(|name| parameters.remove_entry(*name)).collect();
        Ok((settings, request))
    }
}
