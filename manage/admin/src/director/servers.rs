//! Changes and deletes load balancers, and adds, removes, drains and enables their real servers.

use std::net::IpAddr;

use director::core::{Server, Settings, escape, split};
use director::service;
use pcs::director::{self as library, Director};
use pcs::nvset::Pairs;

use super::error::DirectorError;
use super::status::find;
use crate::{Result, Session};

impl Session {
    /// Stops and deletes a load balancer, and the address resources that were created for it.
    pub(crate) fn delete_director(&mut self, id: &str, force: bool) -> Result {
        let cib = self.configuration()?;
        let parts = library::parts(&cib, &find(&cib, id)?);
        let to_stop = if force { &[] } else { parts.as_slice() };
        self.stop_and_delete(to_stop, |env| library::remove(env, &parts, force))
    }

    /// Adds real servers, each given as `[server=]IP[:PORT][,OPTION=VALUE]…`.
    pub(crate) fn add_servers(&mut self, id: &str, new: &[String], force: bool) -> Result {
        let mut director = find(&self.configuration()?, id)?;
        let servers = director.parameters.entry("server".to_owned()).or_default();
        for server in new {
            let server = server.strip_prefix("server=").unwrap_or(server);
            servers.push_str(&format!(" {}", escape(server)));
        }
        self.check_director(id, &settings(&director)?, force)?;
        self.store_parameters(&director, &["server"], force)
    }

    /// Removes real servers. At least one must remain.
    pub(crate) fn remove_servers(&mut self, id: &str, gone: &[String]) -> Result {
        let mut director = find(&self.configuration()?, id)?;
        let settings = settings(&director)?;
        let names = gone.iter().map(|server| resolve_server(id, &settings, server));
        let names: Vec<String> = names.collect::<Result<_, _>>()?;
        let all = settings.servers.iter().zip(list(&director, "server"));
        let left = all.filter(|(server, _)| !names.contains(&server.name()));
        let left: Vec<String> = left.map(|(_, text)| escape(&text)).collect();
        if left.is_empty() {
            return Err(DirectorError::LastServer { id: id.to_owned() }.into());
        }
        director.parameters.insert("server".to_owned(), left.join(" "));
        let mut drained = list(&director, "drained");
        drained.retain(|name| !names.contains(name));
        director.parameters.insert("drained".to_owned(), drained.join(" "));
        self.store_parameters(&director, &["server", "drained"], false)
    }

    /// Drains a real server so that it gets no new clients, or enables it again.
    pub(crate) fn drain_server(&mut self, id: &str, server: &str, is_drained: bool) -> Result {
        let mut director = find(&self.configuration()?, id)?;
        let settings = settings(&director)?;
        let name = resolve_server(id, &settings, server)?;
        let names: Vec<String> = settings.servers.iter().map(Server::name).collect();
        let mut drained = list(&director, "drained");
        drained.retain(|known| names.contains(known) && *known != name);
        if is_drained {
            drained.push(name);
        }
        director.parameters.insert("drained".to_owned(), drained.join(" "));
        self.store_parameters(&director, &["drained"], false)
    }

    /// Checks for address conflicts if the resource is a load balancer and `parameters` change its
    /// addresses.
    pub(crate) fn check_director_update(
        &mut self,
        id: &str,
        parameters: &Pairs,
        force: bool,
    ) -> Result {
        let is_address = |name: &str| ["virtual", "server", "protocol"].contains(&name);
        if !parameters.iter().any(|(name, _)| is_address(name)) {
            return Ok(());
        }
        let Ok(mut director) = find(&self.configuration()?, id) else { return Ok(()) };
        director.parameters.extend(parameters.iter().cloned());
        // Skip the check if the parameters are invalid. The agent's own validation reports that.
        match Settings::parse(&director.parameters) {
            Ok(settings) => self.check_director(id, &settings, force),
            Err(_) => Ok(()),
        }
    }

    /// Writes the parameters listed in `names` to the CIB, with their values from `director`.
    fn store_parameters(&mut self, director: &Director, names: &[&str], force: bool) -> Result {
        let value = |name: &&str| director.parameters.get(*name).cloned().unwrap_or_default();
        let pairs = names.iter().map(|name| ((*name).to_owned(), value(name))).collect();
        self.change(|env| library::change(env, &director.id, pairs, force))
    }
}

fn settings(director: &Director) -> Result<Settings, DirectorError> {
    Ok(service::settings(&director.parameters)?)
}

fn list(director: &Director, parameter: &str) -> Vec<String> {
    split(director.parameters.get(parameter).map_or("", String::as_str))
}

/// Resolves `server` to the name of a real server. An IP address is accepted if only one server
/// has it.
fn resolve_server(id: &str, settings: &Settings, server: &str) -> Result<String, DirectorError> {
    let known: Vec<String> = settings.servers.iter().map(Server::name).collect();
    if known.iter().any(|name| name == server) {
        return Ok(server.to_owned());
    }
    let has_it = |known: &&Server| server.parse::<IpAddr>().is_ok_and(|ip| ip == known.ip);
    let meant: Vec<String> = settings.servers.iter().filter(has_it).map(Server::name).collect();
    if let [name] = meant.as_slice() {
        return Ok(name.clone());
    }
    Err(DirectorError::UnknownServer { id: id.to_owned(), server: server.to_owned(), known })
}
