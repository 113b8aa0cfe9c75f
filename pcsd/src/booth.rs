//! Reads and writes this host's booth configuration files on behalf of clients.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use model::Paths;
use pcs::cluster::protocol::BoothFiles;

use crate::error::RequestError;
use crate::store::{self, PUBLIC, SECRET};

fn check_name(name: &str) -> Result<(), RequestError> {
    if pcs::booth::is_instance_name(name) {
        return Ok(());
    }
    Err(RequestError::Invalid(format!("booth name '{name}' is not valid")))
}

/// Reads a booth configuration and its key. A missing file yields an empty string.
pub(crate) fn read(paths: &Paths, name: &str) -> Result<BoothFiles, RequestError> {
    check_name(name)?;
    let file = |extension: &str| {
        store::read(&paths.booth_dir().join(format!("{name}.{extension}")))
            .map(Option::unwrap_or_default)
    };
    let config = String::from_utf8(file("conf")?).map_err(|_| {
        RequestError::Host(format!("the configuration '{name}' of booth is no text"))
    })?;
    Ok(BoothFiles { name: name.to_owned(), config, key: STANDARD.encode(file("key")?) })
}

/// Writes a booth configuration, and its key unless the key is empty.
pub(crate) fn write(paths: &Paths, files: &BoothFiles) -> Result<(), RequestError> {
    check_name(&files.name)?;
    let key = STANDARD
        .decode(&files.key)
        .map_err(|_| RequestError::invalid("the key is not valid base64"))?;
    let path = |extension: &str| paths.booth_dir().join(format!("{}.{extension}", files.name));
    if !key.is_empty() {
        store::write(&path("key"), &key, SECRET)?;
    }
    Ok(store::write(&path("conf"), files.config.as_bytes(), PUBLIC)?)
}

#[cfg(test)]
mod tests {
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
