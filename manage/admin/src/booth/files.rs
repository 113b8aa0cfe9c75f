//! The configuration file and the key of an instance of booth.

use std::io::{self, ErrorKind};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use client::replace::replace_with_mode;
use exec::files::FileOptions;
use model::Paths;
use pcs::booth::{self, Config};
use pcs::cluster::protocol::{BoothFacts, BoothFiles, Request};
use pcs::message::BoothMessage;

use super::{BoothError, program};
use crate::hosts::{Offline, fill_random, peers};
use crate::{Result, Session};

/// The name of the instance that commands use without `--name`.
pub const DEFAULT_NAME: &str = "booth";

/// The directory of booth's files, as its configuration and its resource name it.
const DIRECTORY: &str = "/etc/booth";

/// The length of a generated key, which is the maximum that booth allows.
const KEY_BYTES: usize = 64;

/// One instance of booth, with the paths of its files on this host.
#[derive(Clone, Debug)]
pub struct Instance {
    name: String,
    paths: Paths,
    /// The configuration and the key, if the user has named files outside booth's directory.
    given: Option<(PathBuf, PathBuf)>,
}

impl Instance {
    /// Returns the instance whose files are in booth's directory.
    pub fn named(paths: &Paths, name: &str) -> Result<Self, BoothError> {
        if !booth::is_instance_name(name) {
            return Err(BoothMessage::InvalidName { name: name.to_owned() }.into());
        }
        Ok(Self { name: name.to_owned(), paths: paths.clone(), given: None })
    }

    /// Uses the given files instead of those in booth's directory.
    pub fn with_files(self, config: PathBuf, key: PathBuf) -> Self {
        Self { given: Some((config, key)), ..self }
    }

    /// Returns the instances that have a configuration on this host, sorted by name.
    pub fn all(paths: &Paths) -> Vec<Self> {
        let entries = std::fs::read_dir(paths.booth_dir()).into_iter().flatten().flatten();
        let files = entries.filter_map(|entry| entry.file_name().into_string().ok());
        let mut all: Vec<Self> =
            files.filter_map(|file| Self::named(paths, file.strip_suffix(".conf")?).ok()).collect();
        all.sort_by(|one, other| one.name.cmp(&other.name));
        all
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn config_path(&self) -> PathBuf {
        match &self.given {
            Some((config, _)) => config.clone(),
            None => self.paths.booth_dir().join(format!("{}.conf", self.name)),
        }
    }

    /// Returns the value of the parameter `config` of the resource that runs this instance.
    pub fn resource_parameter(&self) -> String {
        format!("{DIRECTORY}/{}.conf", self.name)
    }

    /// Returns the path of the key that `setup` creates.
    pub fn new_key_path(&self) -> PathBuf {
        match &self.given {
            Some((_, key)) => key.clone(),
            None => self.paths.booth_dir().join(format!("{}.key", self.name)),
        }
    }

    /// Returns the path of the key that is copied with `config`. That is its `authfile`, unless the
    /// file is outside booth's directory, where no request of another host may read or write.
    pub fn key_path(&self, config: &Config) -> Option<PathBuf> {
        let Some(authfile) = config.authfile().filter(|_| self.given.is_none()) else {
            return Some(self.new_key_path());
        };
        let file = authfile.strip_prefix(DIRECTORY)?.strip_prefix('/')?;
        let is_key = booth::is_instance_name(file) && file.strip_suffix(".conf").is_none();
        is_key.then(|| self.paths.booth_dir().join(file))
    }

    fn text(&self) -> Result<String, BoothError> {
        let path = self.config_path();
        read_text(&path).map_err(|error| match error.kind() {
            ErrorKind::NotFound if self.given.is_none() => BoothError::NotSetUp { path },
            _ => BoothError::Read { path, error },
        })
    }

    pub fn read(&self) -> Result<Config, BoothError> {
        parse(&self.text()?, &self.config_path().display())
    }

    pub fn write(&self, config: &Config) -> Result<(), BoothError> {
        let text = config.to_text();
        write(self.config_path(), |path| replace_with_mode(path, text.as_bytes(), 0o644))
    }

    /// Writes a key for its owner only, as booth demands. boothd runs as `hacluster`, and reads the
    /// key again when the file changes.
    fn write_key(&self, path: PathBuf, key: &[u8]) -> Result<(), BoothError> {
        write(path, |path| match self.given {
            Some(_) => replace_with_mode(path, key, 0o600),
            None => exec::files::replace(path, key, FileOptions::CONFIGURATION),
        })
    }

    /// Reads the files for a transfer to another host. The key is empty if there is none to copy.
    pub fn files(&self) -> Result<BoothFiles, BoothError> {
        let config = self.text()?;
        let key = match self.key_path(&parse(&config, &self.config_path().display())?) {
            None => Vec::new(),
            Some(path) => match std::fs::read(&path) {
                Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
                key => key.map_err(|error| BoothError::Read { path, error })?,
            },
        };
        Ok(BoothFiles { name: self.name.clone(), config, key: STANDARD.encode(key) })
    }

    /// Writes files that come from the host `origin`. An empty key leaves the present one.
    pub fn save(&self, files: &BoothFiles, origin: &str) -> Result<(), BoothError> {
        let config = parse(&files.config, &origin)?;
        let key = STANDARD.decode(&files.key).map_err(|_| BoothError::KeyEncoding)?;
        if !key.is_empty() {
            self.write_key(self.key_path(&config).unwrap_or_else(|| self.new_key_path()), &key)?;
        }
        let options = FileOptions::with_mode(0o644);
        write(self.config_path(), |path| {
            exec::files::replace(path, files.config.as_bytes(), options)
        })
    }

    /// Describes the files for a comparison between hosts. The digests do not reveal the key.
    pub fn facts(&self) -> BoothFacts {
        let digest = |bytes: &[u8]| {
            let digest = ring::digest::digest(&ring::digest::SHA256, &[b"booth", bytes].concat());
            digest.as_ref().iter().take(4).map(|byte| format!("{byte:02x}")).collect::<String>()
        };
        let text = self.text().unwrap_or_default();
        let config = Config::parse(&text).ok();
        let with_key = config.as_ref().filter(|config| config.authfile().is_some());
        let key = with_key.and_then(|config| self.key_path(config));
        // A key outside booth's directory is not read. Its digest is empty, and so equal everywhere.
        let unread = (with_key.is_some() && key.is_none()).then(String::new);
        let about = key.as_ref().and_then(|path| std::fs::metadata(path).ok());
        let about = about.filter(|about| about.is_file() && about.len() <= 4_096);
        let content = key.filter(|_| about.is_some()).and_then(|path| std::fs::read(path).ok());
        BoothFacts {
            // Comments and spacing do not count.
            config_digest: digest(config.map_or(text, |config| config.to_text()).as_bytes()),
            key_digest: content.map(|key| digest(&key)).or(unread),
            is_key_exposed: about.is_some_and(|about| about.permissions().mode() & 0o077 != 0),
        }
    }
}

/// Reads a configuration file. Its comments may have any encoding.
pub(super) fn read_text(path: &Path) -> io::Result<String> {
    Ok(String::from_utf8_lossy(&std::fs::read(path)?).into_owned())
}

pub(super) fn parse(text: &str, origin: &dyn std::fmt::Display) -> Result<Config, BoothError> {
    Config::parse(text)
        .map_err(|message| BoothError::Syntax { origin: origin.to_string(), message })
}

fn write(path: PathBuf, replace: impl FnOnce(&Path) -> io::Result<()>) -> Result<(), BoothError> {
    let directory = path.parent().filter(|directory| !directory.as_os_str().is_empty());
    let written = directory.map_or(Ok(()), std::fs::create_dir_all).and_then(|()| replace(&path));
    written.map_err(|error| BoothError::Write { path, error })
}

impl Session {
    /// Validates the members of a new instance, and returns its configuration.
    pub fn new_booth_config(
        &self,
        instance: &Instance,
        sites: &[String],
        arbitrators: &[String],
    ) -> Result<Config> {
        let authfile = match &instance.given {
            Some((_, key)) => key.display().to_string(),
            None => format!("{DIRECTORY}/{}.key", instance.name),
        };
        let mut config =
            self.validate(|reports| Config::new(sites, arbitrators, &authfile, reports))?;
        config.enable_authfile(instance.given.is_none() && program::knows_enable_authfile());
        Ok(config)
    }

    /// Writes a configuration and a new key on this host. Existing files are replaced.
    pub fn set_up_booth(&self, instance: &Instance, config: &Config) -> Result {
        let mut key = [0; KEY_BYTES];
        fill_random(&mut key)?;
        instance.write_key(instance.new_key_path(), &key)?;
        Ok(instance.write(config)?)
    }

    /// Removes the files of an instance from this host. A key that another instance uses stays.
    pub fn destroy_booth(&mut self, instance: &Instance) -> Result {
        let is_own = |(_, name): (&str, &str)| name == instance.name;
        if self.is_running()? && booth::site_resources(&self.configuration()?).any(is_own) {
            return Err(BoothError::UsedByResource { name: instance.name.clone() }.into());
        }
        self.retire_arbitrator(instance)?;
        let key_of = |one: &Instance| one.key_path(&one.read().unwrap_or_default());
        let others = Instance::all(&instance.paths);
        let is_shared = |key: &PathBuf| {
            others.iter().any(|one| one.name != instance.name && key_of(one).as_ref() == Some(key))
        };
        let key = key_of(instance).filter(|key| !is_shared(key));
        for path in key.into_iter().chain([instance.config_path()]) {
            match std::fs::remove_file(&path) {
                Err(error) if error.kind() != ErrorKind::NotFound => {
                    return Err(BoothError::Remove { path, error }.into());
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Reads the files of all instances, for a new node.
    pub(crate) fn booth_files(&self) -> Result<Vec<BoothFiles>, BoothError> {
        Instance::all(&self.host().paths).iter().map(Instance::files).collect()
    }

    /// Sends the files of an instance to all nodes. Returns the `authfile` if it is not among them.
    pub fn sync_booth(&self, instance: &Instance, offline: Offline) -> Result<Option<String>> {
        let (config, files) = (instance.read()?, instance.files()?);
        let uncopied = config.authfile().filter(|_| files.key.is_empty());
        if let Some(path) = uncopied.and(instance.key_path(&config)) {
            return Err(BoothError::NoKey { path }.into());
        }
        self.send_booth_files(&self.reachable(self.host().cluster_peers()?, offline)?, &files)?;
        Ok(uncopied.map(str::to_owned))
    }

    /// Fetches the files of an instance from the pcsd of another host.
    pub fn fetch_booth_files(&self, node: &str, name: &str) -> Result<BoothFiles> {
        let host = self.host();
        let peers = peers(&host.known_hosts()?, &[node.to_owned()])?;
        let fields = vec![("name", name.to_owned())];
        let mut responses =
            host.request_all(&peers, Request::GetBoothConfig, &fields, host.timeout())?;
        let body = responses.remove(node).transpose();
        let body = body.map_err(|error| BoothError::Fetch(error.text(node)))?.unwrap_or_default();
        let files: BoothFiles = serde_json::from_str(&body).map_err(|error| {
            BoothError::Fetch(format!("{node}: the response of its pcsd cannot be read: {error}"))
        })?;
        if files.config.is_empty() {
            return Err(
                BoothError::NotOnHost { node: node.to_owned(), name: name.to_owned() }.into()
            );
        }
        Ok(files)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn files(authfile: &str) -> BoothFiles {
        let config = format!("authfile = {authfile}\nsite = 10.0.0.1\n");
        BoothFiles { name: "geo".into(), config, key: STANDARD.encode("12345678") }
    }

    #[test]
    fn the_key_travels_under_the_name_that_the_configuration_gives_it() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let instance = Instance::named(&paths, "geo").unwrap();
        let sent = files("/etc/booth/authkey");
        instance.save(&sent, "n2").unwrap();
        let key = paths.booth_dir().join("authkey");
        assert_eq!(std::fs::read(&key).unwrap(), b"12345678");
        assert_eq!(instance.files().unwrap(), sent);
        assert!(instance.facts().key_digest.is_some() && !instance.facts().is_key_exposed);
        std::fs::set_permissions(&key, std::fs::Permissions::from_mode(0o640)).unwrap();
        assert!(instance.facts().is_key_exposed);
        instance.save(&sent, "n2").unwrap();
        assert!(!instance.facts().is_key_exposed);
    }

    #[test]
    fn a_key_outside_the_directory_is_not_examined() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let instance = Instance::named(&paths, "geo").unwrap();
        instance.save(&files("/other"), "n2").unwrap();
        std::fs::write(paths.at("/other"), "secret").unwrap();
        assert_eq!(instance.facts().key_digest.as_deref(), Some(""));
    }

    #[test]
    fn no_configuration_leads_a_transfer_out_of_the_directory() {
        let instance = Instance::named(&Paths::under(None), "geo").unwrap();
        for authfile in ["/etc/other", "/etc/booth/../other", "/etc/booth/x.conf", "/etc/booth2/k"]
        {
            let config = Config::parse(&files(authfile).config).unwrap();
            assert_eq!(instance.key_path(&config), None, "{authfile}");
        }
    }
}
