//! The validation of a new load balancer.

use std::collections::BTreeMap;

use action::DirectorCreate;
use director::core::{NAMES, Settings, VirtualAddress, escape};
use director::service;

use super::error::DirectorError;

/// The options that are passed to the IP address resource instead of the load balancer resource.
const ADDRESS_OPTIONS: [&str; 2] = ["nic", "cidr_netmask"];

/// The load balancer parameters that [`DirectorCreate`] holds in list fields of their own, so they
/// are not valid as options.
const LISTS: [&str; 2] = ["virtual", "server"];

/// Validates a new load balancer, and returns its settings and the resources to create.
///
/// If `checks_host` is set, this host must be able to run it, unless `force` is set. The other nodes
/// are assumed to be like this host.
pub(crate) fn validate(
    new: &DirectorCreate,
    checks_host: bool,
    force: bool,
) -> Result<(Settings, pcs::director::Request), DirectorError> {
    let id = new.director.clone();
    let mut request = pcs::director::Request { id, force, ..Default::default() };
    let mut parameters = BTreeMap::new();
    for (name, list) in LISTS.into_iter().zip([&new.addresses, &new.servers]) {
        if !list.is_empty() {
            let words: Vec<String> = list.iter().map(|word| escape(word)).collect();
            parameters.insert(name.to_owned(), words.join(" "));
        }
    }
    for (name, value) in new.options.iter().cloned() {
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
    request.parameters = NAMES.iter().filter_map(|name| parameters.remove_entry(*name)).collect();
    Ok((settings, request))
}
