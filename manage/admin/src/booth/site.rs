//! The resources that run booth in a cluster.

use action::{BoothCreate, BoothDelete};
use pcs::booth;

use super::{DEFAULT_NAME, Instance};
use crate::{Progress, Result, Session};

impl Session {
    /// Returns this host's instance of booth with this name, or the default one.
    pub(crate) fn named_booth(&self, name: Option<&str>) -> Result<Instance> {
        Ok(Instance::named(&self.host().paths, name.unwrap_or(DEFAULT_NAME))?)
    }

    pub(crate) fn create_booth_resources(&mut self, request: &BoothCreate, force: bool) -> Result {
        let instance = self.named_booth(request.instance.as_deref())?;
        let (config, address) = (instance.resource_parameter(), &request.address);
        self.change(|env| booth::create(env, instance.name(), &config, address, force))?;
        if self.is_live() && !instance.may_have_site(address) {
            let text =
                format!("Warning: {address} is not a site in '{config}', so booth will not start");
            self.warn(Progress::Action(text));
        }
        Ok(())
    }

    pub(crate) fn delete_booth_resources(&mut self, request: &BoothDelete, force: bool) -> Result {
        let instance = self.named_booth(request.instance.as_deref())?;
        let (name, config, cib) =
            (instance.name(), instance.resource_parameter(), self.configuration()?);
        let (_, ids) = self.evaluate(cib, |env| booth::resources(env, name, &config, force))?;
        self.stop_and_delete(if force { &[] } else { &ids }, |env| {
            booth::remove(env, name, &config, force)
        })
    }
}
