//! The previous versions of the configuration, which each node keeps as `cib-N.raw`.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::time::SystemTime;

use cib::Element;
use cib::secrets::Masking;
use client::{agent_files, cib_source};
use jiff::Timestamp;
use model::secret::Scrubber;
use schemars::JsonSchema;
use serde::Serialize;
use status::clock;
use status::time::Time;

use crate::history::HistoryError;
use crate::{ConfigVersion, Error, Host, Result, Session};

/// The maximum number of checkpoints that are listed with their author and changes. Only the newest
/// ones get these details, because each of them must be parsed.
const DETAILED_MAX: usize = 30;

/// The saved versions of the configuration.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Checkpoints {
    /// The previous versions, oldest first.
    pub checkpoints: Vec<Checkpoint>,
    /// The present version. It is listed only with `--full`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub live: Option<Checkpoint>,
}

/// One version of the configuration. Only `--full` gives the fields from `version` on, and only for
/// the newest 30 versions.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Checkpoint {
    /// The number for `view`, `diff` and `restore`, or `None` for the live configuration.
    pub number: Option<u64>,
    /// The same as `time`, in the local time zone.
    pub date: Option<String>,
    /// The time at which the version was saved.
    pub time: Option<Time>,
    /// The change that led to this version, if it was requested and the file can be read.
    #[serde(flatten)]
    pub change: Option<CheckpointChange>,
}

/// The origin of a configuration version (user, tool and node), and its differences from the
/// previous version.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct CheckpointChange {
    /// The version for `pcs config undo`, if this node has a record that a user made the change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<ConfigVersion>,
    /// The user who made the change.
    pub user: Option<String>,
    /// The program that made the change.
    pub client: Option<String>,
    /// The node on which the change was made.
    pub node: Option<String>,
    /// A phrase for each difference from the version before, with secrets masked.
    pub changes: Vec<String>,
}

impl Checkpoints {
    /// Returns all versions, oldest first.
    pub fn all(&self) -> impl DoubleEndedIterator<Item = &Checkpoint> {
        self.checkpoints.iter().chain(&self.live)
    }
}

impl Checkpoint {
    fn new(number: Option<u64>, modified: SystemTime) -> Self {
        let time = Timestamp::try_from(modified).ok();
        let local = time.map(|time| time.to_zoned_datetime(clock::zone().clone()));
        Self {
            number,
            date: local.map(|time| time.strftime("%FT%T%:z").to_string()),
            time: time.map(|time| Time::from_unix_ms(time.as_millisecond())),
            change: None,
        }
    }
}

impl CheckpointChange {
    pub(crate) fn between(
        before: Option<&Element>,
        after: &Element,
        masking: &Masking<'_>,
    ) -> Self {
        let field =
            |name: &str| after.get(name).filter(|value| !value.is_empty()).map(str::to_owned);
        let side = |document: &Element| {
            let mut side = document.clone();
            side.retain_children(|child| child.name() == "configuration");
            side
        };
        let changes = before.map(side).map_or_else(Vec::new, |before| {
            cib::patch_words::in_words(&before, &cib::patch::diff(&before, &side(after)), masking)
        });
        Self {
            version: None,
            user: field("update-user"),
            client: field("update-client"),
            node: field("update-origin"),
            changes,
        }
    }
}

impl Host {
    /// Returns the file of a checkpoint, or of the live configuration if `number` is `None`.
    pub fn checkpoint_path(&self, number: Option<u64>) -> PathBuf {
        let name = number.map_or("cib.xml".to_owned(), |number| format!("cib-{number}.raw"));
        self.paths.cib_dir().join(name)
    }
}

impl Session {
    /// Lists the checkpoints of this host, without reading them. The cluster need not be running.
    pub fn checkpoint_list(&self) -> Result<Checkpoints> {
        self.host().refuse_remote_node()?;
        let directory = self.host().paths.cib_dir();
        let entries = match std::fs::read_dir(&directory) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            entries => Some(entries.map_err(|source| HistoryError::List { directory, source })?),
        };
        let saved = entries.into_iter().flatten().flatten().filter_map(|entry| {
            let name = entry.file_name().into_string().ok()?;
            let number = name.strip_prefix("cib-")?.strip_suffix(".raw")?.parse().ok()?;
            Some((entry.metadata().ok()?.modified().ok()?, number))
        });
        let mut saved: Vec<(SystemTime, u64)> = saved.collect();
        // Sort by time, because checkpoint numbers wrap around.
        saved.sort();
        let listed = |(time, number)| Checkpoint::new(Some(number), time);
        Ok(Checkpoints { checkpoints: saved.into_iter().map(listed).collect(), live: None })
    }

    /// Lists the checkpoints and the live configuration. The newest ones have their author and
    /// their changes.
    pub fn checkpoints(&mut self) -> Result<Checkpoints> {
        let Checkpoints { checkpoints: mut all, .. } = self.checkpoint_list()?;
        let live = std::fs::metadata(self.host().checkpoint_path(None));
        all.extend(live.and_then(|file| file.modified()).map(|time| Checkpoint::new(None, time)));
        let running = self.running_document();
        let masking = agent_files::masking(&running);
        let read = |one: &Checkpoint| self.read_checkpoint(one.number).ok();
        let detailed_from = all.len().saturating_sub(DETAILED_MAX);
        let (older, newest) = all.split_at_mut(detailed_from);
        let archive = crate::undo::Archive::read(self.host().paths.cib_dir());
        let is_recorded = |version: &_| archive.as_ref().is_ok_and(|all| all.has_change(*version));
        let mut before = older.last().and_then(read);
        for checkpoint in newest {
            let document = read(checkpoint);
            let change = |after| CheckpointChange {
                version: Some(ConfigVersion::of(after)).filter(is_recorded),
                ..CheckpointChange::between(before.as_ref(), after, &masking)
            };
            checkpoint.change = document.as_ref().map(change);
            before = document;
        }
        let live = all.pop_if(|last| last.number.is_none());
        Ok(Checkpoints { checkpoints: all, live })
    }

    /// Compares the XML of two versions, with secrets masked. `None` selects the live
    /// configuration. Each line begins with `-`, `+` or a blank.
    pub fn checkpoint_diff(&mut self, old: Option<u64>, new: Option<u64>) -> Result<Vec<String>> {
        let (old, new) = (self.read_checkpoint(old)?, self.read_checkpoint(new)?);
        let [shown_old, mut shown_new] = self.masked_documents([&old, &new]);
        mark_changed_secrets([&old, &new], &shown_old, &mut shown_new);
        let lines = |document: &Element| -> Vec<String> {
            let xml = document.child("configuration").map(Element::to_xml).unwrap_or_default();
            xml.lines().map(str::to_owned).collect()
        };
        Ok(pcs::text_diff::lines(&lines(&shown_old), &lines(&shown_new)))
    }

    /// Masks the secrets in saved versions of the CIB.
    pub fn masked_documents<const N: usize>(&mut self, documents: [&Element; N]) -> [Element; N] {
        let running = self.running_document();
        let (masking, mut scrubber) = (agent_files::masking(&running), Scrubber::default());
        documents.iter().for_each(|document| masking.register_secrets(document, &mut scrubber));
        documents.map(|document| masking.document(document, &scrubber))
    }

    /// Returns the running cluster's CIB, or an empty CIB if the cluster is not running on this host.
    /// The status section shows which parameters are secret for agents that are installed on other
    /// nodes.
    pub fn running_document(&mut self) -> Element {
        self.cib().unwrap_or_else(|_| Element::new("cib"))
    }

    fn read_checkpoint(&self, number: Option<u64>) -> Result<Element> {
        cib_source::read(&self.host().checkpoint_path(number)).map_err(Error::File)
    }
}

/// Marks changed secrets in `shown`, the masked form of `new`. Appends `(changed)` to each value
/// that differs between `old` and `new` but looks the same in `shown` and `shown_old`.
pub fn mark_changed_secrets([old, new]: [&Element; 2], shown_old: &Element, shown: &mut Element) {
    fn values(document: &Element) -> BTreeMap<&str, &str> {
        document
            .descendants()
            .filter_map(|element| element.id().zip(element.get("value")))
            .collect()
    }
    let (old, shown_old) = (values(old), values(shown_old));
    for (id, value) in values(new) {
        if old.get(id).is_some_and(|old| *old != value)
            && let Some(element) = shown.find_id_mut(id)
            && let Some(same) =
                shown_old.get(id).filter(|same| element.get("value") == Some(**same))
        {
            element.set("value", format!("{same}(changed)"));
        }
    }
}
