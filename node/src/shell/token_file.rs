//! Keeps the recent tokens in `/run`, so that a restarted node daemon still waits out a lowered
//! token before it counts a lost node as reset by its watchdog.

use std::path::PathBuf;

use exec::files::{self, FileOptions};
use model::Paths;
use stonithd::core::RecentTokens;

use crate::core::{Input, NodeCore};

/// The file with the fencer's [`RecentTokens`].
#[derive(Debug)]
pub(super) struct TokenFile {
    path: PathBuf,
    /// The value that this run has last written.
    saved: Option<RecentTokens>,
    /// `true` if the last write has failed. Only the first failure in a row is logged.
    is_failing: bool,
}

impl TokenFile {
    pub(super) fn new(paths: &Paths) -> Self {
        Self { path: paths.run_dir().join("tokens.json"), saved: None, is_failing: false }
    }

    /// Returns the input that restores the tokens of the previous run, if it has saved any.
    pub(super) fn read(&self) -> Option<Input> {
        let bytes = std::fs::read(&self.path).ok()?;
        serde_json::from_slice(&bytes).ok().map(Input::EarlierTokens)
    }

    /// Writes the file if the tokens have changed.
    pub(super) fn save(&mut self, core: &NodeCore) {
        let tokens = core.fencer().recent_tokens();
        if self.saved == Some(tokens) {
            return;
        }
        let written = serde_json::to_vec(&tokens)
            .map_err(std::io::Error::from)
            .and_then(|bytes| files::replace(&self.path, &bytes, FileOptions::RUNTIME));
        if let Err(error) = &written
            && !self.is_failing
        {
            tracing::warn!("cannot save the token in {}: {error}", self.path.display());
        }
        self.is_failing = written.is_err();
        self.saved = written.is_ok().then_some(tokens);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::core::testing::{Cluster, FENCED};

    #[test]
    fn a_lowered_token_survives_repeated_restarts() {
        let root = tempfile::tempdir().expect("a directory");
        let paths = Paths::under(Some(root.path().into()));
        let mut cluster = Cluster::with(3, FENCED, &[]);
        let me = cluster.follower();
        let mut file = TokenFile::new(&paths);
        assert!(file.read().is_none());
        file.save(cluster.core(me));
        cluster.input(me, Input::Token(30_000));
        file.save(cluster.core(me));
        for _ in 0..2 {
            cluster.kill_daemon(me);
            cluster.start(me, false);
            let mut file = TokenFile::new(&paths);
            cluster.input(me, file.read().expect("saved"));
            file.save(cluster.core(me));
            let text = std::fs::read_to_string(&file.path).expect("written");
            assert_eq!(text, r#"{"own_ms":1000,"former_ms":30000}"#);
        }
    }
}
