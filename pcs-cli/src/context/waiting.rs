//! Waits until the running cluster has carried out a command.

use std::time::Duration;

use cib::Element;
use client::interrupts::Held;
use pcs::Message;

use super::{Cli, Context, fail, print_error};

/// How often a person who waits is told for what.
const PROGRESS_EVERY: Duration = Duration::from_secs(1);

impl Context {
    /// Takes `--wait` where it is no old spelling.
    pub(crate) fn wait_quietly(&mut self) -> Cli<Option<u64>> {
        if !self.has("--wait") {
            return Ok(None);
        }
        match self.arguments.value("--wait") {
            None => Ok(Some(0)),
            Some(text) => match pcs::options::seconds(text) {
                Some(seconds) => Ok(Some(seconds)),
                None => fail(format!("'{text}' is not a valid number of seconds to wait")),
            },
        }
    }

    /// Lets an interrupt end only waits while the result lives, because something is changed for a while;
    /// `told` says what becomes of that. A plan changes nothing.
    pub(crate) fn held_back(&self, told: String) -> Option<Held> {
        self.planning.is_none().then(|| Held::new(told))
    }

    /// Waits until the running cluster has done what was asked; `wait` is none when nobody wants
    /// to wait, and 0 for as long as it takes, up to an hour.
    pub(crate) fn wait_until_done(&mut self, wait: Option<u64>) -> Cli {
        let Some(seconds) = wait else { return Ok(()) };
        self.configuration = None;
        if let Some(planning) = &mut self.planning {
            return planning.simulate();
        }
        let mut patience = Duration::from_secs(if seconds == 0 { 3_600 } else { seconds });
        let mut told = String::new();
        loop {
            // a script wants to know the end, a person what it is waiting for
            let slice = if self.hints { patience.min(PROGRESS_EVERY) } else { patience };
            match self.live()?.wait_idle(slice) {
                Ok(true) => return Ok(()),
                Ok(false) if slice == patience => return fail("waiting timeout"),
                Ok(false) => patience -= slice,
                Err(error) => return fail(error.to_string()),
            }
            let cib = self.cib()?;
            if let Some(now) = crate::plan::text::under_way(&cib)
                && now != told
            {
                print_error(&now);
                told = now;
            }
        }
    }

    /// Has the running cluster stop resources that are about to be deleted.
    pub(crate) fn stop_before_delete(&mut self, ids: &[String], stonith: bool) -> Cli {
        // who forces it does not want to wait for a stop that may fail; the cluster stops what is left
        if !self.is_live() || stonith || self.force() {
            return Ok(());
        }
        let cib = self.with_histories_of(ids)?;
        let running = |id: &String| !::status::facts::active_nodes(&cib, id).is_empty();
        if !ids.iter().any(running) {
            return Ok(());
        }
        self.progress(&format!("Stopping resources {} before deletion", pcs::text::quoted(ids)));
        let held =
            self.held_back(format!("{} not deleted, and not kept stopped", pcs::text::quoted(ids)));
        let mut roles = Vec::new();
        self.change(|env| {
            roles = target_roles(&env.cib, ids);
            let outcome = pcs::resource::enable::disable(env, ids, true);
            // it is the reason why the resource will not be stopped
            env.reports.retain(|r| matches!(r.message, Message::ResourceUnmanaged { .. }));
            outcome
        })?;
        let stopped = self.wait_until_done(Some(0));
        if held.as_ref().is_some_and(Held::has_come) {
            self.change(|env| {
                for (id, role) in roles {
                    pcs::nvset::update(&mut env.cib, &id, "meta_attributes", &[role]);
                }
                Ok(())
            })?;
        }
        // what an interrupt is told is true up to here
        drop(held);
        stopped?;
        let cib = self.with_histories_of(ids)?;
        let left: Vec<&String> =
            ids.iter().filter(|id| !::status::facts::active_nodes(&cib, id).is_empty()).collect();
        if left.is_empty() {
            return Ok(());
        }
        fail(format!(
            "Cannot remove resources that are not stopped: {}, use --force to override",
            pcs::text::quoted(left)
        ))
    }
}

/// Returns for each of these resources the `target-role` that it has itself; empty where it has none.
fn target_roles(cib: &Element, ids: &[String]) -> Vec<(String, (String, String))> {
    let role = |id: &String| {
        let own = pcs::resource::find(cib, id)
            .and_then(|resource| pcs::nvset::value(resource, "meta_attributes", "target-role"));
        (id.clone(), ("target-role".to_owned(), own.unwrap_or_default().to_owned()))
    };
    ids.iter().map(role).collect()
}
