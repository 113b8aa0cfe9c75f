//! Secret parameters, whose values are stored outside the CIB.
//!
//! `pcs … config` lists their names, and `--show-secrets` adds the values stored on this host.

use exec::secrets::{MARK, Secrets};
use pcs::nvset::PairView;
use pcs::resource::config::Resources;

use crate::context::Context;
use crate::hosts;

/// Returns `true` if the value is the placeholder for a secret.
pub(crate) fn is_secret(pair: &PairView) -> bool {
    pair.value == MARK
}

/// With `--show-secrets`, loads the secrets of the `shown` resources into `all`. Warns about
/// secrets that cannot be read.
pub(crate) fn read(context: &mut Context, shown: &Resources, all: &mut Resources) {
    if !context.has("--show-secrets") {
        return;
    }
    let secrets = Secrets::below(hosts::paths().secrets_dir());
    for resource in &shown.primitives {
        let pairs = resource.instance_attributes.iter().flat_map(|set| &set.nvpairs);
        for pair in pairs.filter(|pair| is_secret(pair)) {
            let key = (resource.id.clone(), pair.name.clone());
            match secrets.read(&resource.id, &pair.name) {
                Ok(value) => drop(all.secrets.insert(key, value)),
                Err(_) => context.warn(&format!(
                    "Unable to get secret '{}' for resource '{}'",
                    pair.name, resource.id
                )),
            }
        }
    }
}
