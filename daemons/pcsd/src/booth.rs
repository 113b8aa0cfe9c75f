//! Reads and writes this host's booth configuration files on behalf of clients.

use std::collections::BTreeMap;

use admin::booth::{BoothError, Instance};
use model::Paths;
use pcs::cluster::protocol::{BoothFacts, BoothFiles};

use crate::error::RequestError;

/// Reads a booth configuration and its key. A missing file yields an empty string.
pub(crate) fn read(paths: &Paths, name: &str) -> Result<BoothFiles, RequestError> {
    match Instance::named(paths, name).map_err(RequestError::invalid)?.files() {
        Err(BoothError::NotSetUp { .. }) => {
            Ok(BoothFiles { name: name.to_owned(), ..BoothFiles::default() })
        }
        files => files.map_err(RequestError::host),
    }
}

/// Writes a booth configuration, and its key unless the key is empty.
pub(crate) fn write(paths: &Paths, files: &BoothFiles) -> Result<(), RequestError> {
    let instance = Instance::named(paths, &files.name).map_err(RequestError::invalid)?;
    instance.save(files, "the request").map_err(|error| match error {
        BoothError::Write { .. } => RequestError::host(error),
        _ => RequestError::invalid(error),
    })
}

/// Describes the files of each instance.
pub(crate) fn facts(paths: &Paths) -> BTreeMap<String, BoothFacts> {
    Instance::all(paths).iter().map(|one| (one.name().to_owned(), one.facts())).collect()
}

#[cfg(test)]
mod tests {
    use base64::Engine;
    use base64::engine::general_purpose::STANDARD;

    use super::*;

    #[test]
    fn booth_files_round_trip_and_path_traversal_is_refused() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        assert_eq!(read(&paths, "booth").unwrap().config, "");
        let key = STANDARD.encode(b"k");
        let mut files = BoothFiles { name: "geo".into(), config: "site = 10.0.0.1\n".into(), key };
        write(&paths, &files).unwrap();
        assert_eq!(read(&paths, "geo").unwrap(), files);
        files.name = "../geo".into();
        assert!(write(&paths, &files).is_err() && read(&paths, "a/b").is_err());
    }
}
