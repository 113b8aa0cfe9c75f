//! Reads agent metadata from the installed agents or from substitute programs.
//!
//! Environment variables such as `PCS.SETTINGS.crm_resource_exec` name programs to query instead of
//! the agents. Tests use them so that results do not depend on what is installed.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex, MutexGuard};

use pcs::agent::AgentName;
use pcs::metadata::{
    AgentMetadata, AgentSource, NoMetadata, OptionClass, Parameter, Validation, class_options,
};

/// The source of agent metadata: the installed agents, or the programs that `PCS.SETTINGS.*_exec`
/// variables name in their place.
#[derive(Clone, Debug, Default)]
pub struct Agents {
    crm_resource: Option<PathBuf>,
    crm_attribute: Option<PathBuf>,
    fenced: Option<PathBuf>,
    stonith_admin: Option<PathBuf>,
    batch: Option<Arc<Mutex<Batch>>>,
}

/// The agent metadata cached while several `pcs` commands run as one batch.
#[derive(Debug, Default)]
struct Batch {
    metadata: BTreeMap<String, Result<AgentMetadata, NoMetadata>>,
    failed_lookups: usize,
}

fn setting(name: &str) -> Option<PathBuf> {
    std::env::var_os(format!("PCS.SETTINGS.{name}_exec")).map(PathBuf::from)
}

/// Runs a program. Returns its standard output on success, and its standard error as the error
/// otherwise.
fn output(program: &Path, arguments: &[&str]) -> Result<String, String> {
    let done = Command::new(program)
        .args(arguments)
        .stdin(Stdio::null())
        .output()
        .map_err(|error| format!("{}: {error}", program.display()))?;
    if done.status.success() {
        return Ok(String::from_utf8_lossy(&done.stdout).into_owned());
    }
    let text = String::from_utf8_lossy(&done.stderr);
    let lines: Vec<&str> = text.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    Err(lines.join(", "))
}

fn lines(text: &str) -> Vec<String> {
    text.lines().map(str::trim).filter(|line| !line.is_empty()).map(str::to_owned).collect()
}

fn option_list(text: Result<String, String>) -> Vec<Parameter> {
    let Ok(root) = text.map_err(drop).and_then(|text| cib::parse(&text).map_err(drop)) else {
        return Vec::new();
    };
    root.descendants().find(|e| e.name() == "resource-agent").map(class_options).unwrap_or_default()
}

/// Returns the arguments with which Pacemaker's tools validate an agent's parameters.
fn validation_args(name: &AgentName, parameters: &[(String, String)]) -> Vec<String> {
    let mut words = vec!["--validate", "--output-as", "xml"];
    if !name.is_stonith() {
        words.extend(["--class", &name.standard]);
    }
    words.extend(["--agent", &name.kind]);
    if let Some(provider) = &name.provider {
        words.extend(["--provider", provider]);
    }
    let mut words: Vec<String> = words.into_iter().map(str::to_owned).collect();
    let mut options: Vec<String> = parameters.iter().map(|(k, v)| format!("{k}={v}")).collect();
    options.sort();
    words.extend(options.into_iter().flat_map(|option| ["--option".to_owned(), option]));
    words
}

/// Validates parameters by running `program`, which stands in for `crm_resource` or
/// `stonith_admin`. Returns `None` if the agent class has no validation or the output cannot be
/// parsed.
fn validate_with_program(
    program: &Path,
    name: &AgentName,
    parameters: &[(String, String)],
) -> Option<Validation> {
    if name.standard != "ocf" && !name.is_stonith() {
        return None;
    }
    let words = validation_args(name, parameters);
    let done = Command::new(program).args(words).stdin(Stdio::null()).output().ok()?;
    let answer = cib::parse(&String::from_utf8_lossy(&done.stdout)).ok()?;
    let stderr = answer.descendants().filter(|e| e.name() == "output");
    let stderr = stderr.filter(|e| e.get("source") == Some("stderr"));
    let output = stderr.flat_map(|e| lines(&e.text())).collect();
    Some(Validation { valid: done.status.success(), is_installed: true, output })
}

impl Agents {
    /// Reads the `PCS.SETTINGS.*_exec` environment variables, which name programs to query instead
    /// of the installed agents.
    pub fn from_environment() -> Self {
        Self {
            crm_resource: setting("crm_resource"),
            crm_attribute: setting("crm_attribute"),
            fenced: setting("pacemaker_fenced"),
            stonith_admin: setting("stonith_admin"),
            batch: None,
        }
    }

    /// Returns a copy for running several `pcs` commands as one batch. It caches each agent's
    /// metadata and does not ask agents to validate parameters.
    pub fn for_batch(&self) -> Self {
        Self { batch: Some(Arc::default()), ..self.clone() }
    }

    fn batch(&self) -> Option<MutexGuard<'_, Batch>> {
        self.batch.as_ref()?.lock().ok()
    }

    /// Returns the number of metadata lookups that have failed since `for_batch` created this
    /// value.
    pub fn failed_lookups(&self) -> usize {
        self.batch().map_or(0, |batch| batch.failed_lookups)
    }

    fn read_metadata(&self, name: &AgentName) -> Result<AgentMetadata, NoMetadata> {
        let full = name.to_string();
        let text = match &self.crm_resource {
            Some(program) => output(program, &["--show-metadata", &full]),
            None => crate::agent_files::metadata(name).map_err(|error| error.to_string()),
        };
        let text = text.map_err(|reason| NoMetadata { reason })?;
        let mut metadata = AgentMetadata::parse(&text, name)?;
        if name.is_stonith() {
            metadata.complete_fencing(self.options(OptionClass::Fencing));
        }
        Ok(metadata)
    }

    fn listed(&self, arguments: &[&str]) -> Option<Vec<String>> {
        let program = self.crm_resource.as_ref()?;
        Some(output(program, arguments).map(|text| lines(&text)).unwrap_or_default())
    }
}

impl AgentSource for Agents {
    fn metadata(&self, name: &AgentName) -> Result<AgentMetadata, NoMetadata> {
        let Some(mut batch) = self.batch() else { return self.read_metadata(name) };
        let known = batch.metadata.entry(name.to_string());
        let metadata = known.or_insert_with(|| self.read_metadata(name)).clone();
        batch.failed_lookups += usize::from(metadata.is_err());
        metadata
    }

    fn device_head(&self, device: &str) -> Option<(String, Vec<u8>)> {
        crate::device::head(device)
    }

    fn standards(&self) -> Vec<String> {
        self.listed(&["--list-standards"]).unwrap_or_else(crate::agent_files::standards)
    }

    fn providers(&self) -> Vec<String> {
        self.listed(&["--list-ocf-providers"]).unwrap_or_else(crate::agent_files::providers)
    }

    fn agents(&self, place: &str) -> Vec<String> {
        self.listed(&["--list-agents", place]).unwrap_or_else(|| crate::agent_files::agents(place))
    }

    fn options(&self, class: OptionClass) -> Vec<Parameter> {
        let asked = match class {
            OptionClass::Cluster => self
                .crm_attribute
                .as_ref()
                .map(|p| output(p, &["--list-options", "cluster", "--output-as", "xml"])),
            OptionClass::Primitive => self
                .crm_resource
                .as_ref()
                .map(|p| output(p, &["--list-options", "primitive", "--output-as", "xml"])),
            OptionClass::Fencing => self.fenced.as_ref().map(|p| output(p, &["metadata"])),
        };
        match asked {
            Some(text) => option_list(text),
            None => pcs::builtin::options(class),
        }
    }

    fn validate(&self, name: &AgentName, parameters: &[(String, String)]) -> Option<Validation> {
        if self.batch.is_some() {
            return None;
        }
        let stand_in = if name.is_stonith() { &self.stonith_admin } else { &self.crm_resource };
        match stand_in {
            Some(program) => validate_with_program(program, name, parameters),
            None => crate::agent_files::validate(name, parameters),
        }
    }
}
