//! Lets commands call the `admin` library, and prints the errors that it returns.

use action::syntax::ParseError;
use admin::hosts::{AuthError, AuthFailure};
use admin::plan::Teardown;
use admin::status::{ClusterState, StatusRequest};
use admin::{Error, Session};
use cib::Element;
use client::cib_source::SourceError;
use client::live::Live;
use pcs::cluster::protocol::SUPERUSER;
use pcs::{Environment, Failed, Message, Report, Severity};

use super::{Cli, Context, Failure, print_error};

impl Context {
    /// Runs an operation of the `admin` library on this command's session, and converts its error
    /// to a `Failure`.
    pub(crate) fn call<T>(
        &mut self,
        operation: impl FnOnce(&mut Session) -> admin::Result<T>,
    ) -> Cli<T> {
        operation(&mut self.session).map_err(|error| self.failure(&error))
    }

    /// Prints the reports and hints of an error, and converts the error to a `Failure`.
    pub(crate) fn failure(&self, error: &Error) -> Failure {
        match error {
            Error::Rejected { reports, cause } => return self.rejection(reports, cause),
            Error::Invalid { .. } if !self.terse => return Failure::Text(format!("{error}\n")),
            Error::Read(SourceError::NotWhole { .. }) => self
                .remark("'pcs cluster cib FILE', without --config and scope, writes a whole one"),
            Error::Hosts(error) => return Failure::of_hosts(error),
            Error::Explain(error) => self.hint_text(error.similar_ids()),
            Error::Auth(error) => return self.auth_failure(error),
            Error::Resource(error) => self.hint_text(error.similar_ids()),
            _ => {}
        }
        Failure::Text(error.to_string())
    }

    fn auth_failure(&self, error: &AuthError) -> Failure {
        for (host, failure) in &error.failures {
            print_error(&format!("Error: {}", failure.text(host)));
            if *failure == AuthFailure::WrongPassword && error.user == SUPERUSER {
                self.remark(&format!(
                    "the password is that of the system's user '{SUPERUSER}' on {host}, or the one \
                     set there with 'pcs pcsd passwd'"
                ));
            }
        }
        Failure::Reported
    }

    fn rejection(&self, reports: &[Report], cause: &Failed) -> Failure {
        let failure = Failure::of_rejection(reports, cause);
        if let Failed::Because(report) = cause {
            self.hint(&report.message);
        }
        let errors = reports.iter().filter(|report| report.severity == Severity::Error);
        errors.for_each(|report| self.hint(&report.message));
        failure
    }

    /// Converts the error of a parser to a `Failure`, and prints its reports and hints.
    pub(crate) fn parse_failure(&self, error: ParseError) -> Failure {
        match error {
            ParseError::Rejected(reports, cause) => self.rejection(&reports, &cause),
            other => other.into(),
        }
    }

    fn hint(&self, message: &Message) {
        if let Some(hint) = self.hints.then(|| message.hint()).flatten() {
            self.remark(&hint);
        }
    }

    /// Keeps a CIB allocated until the process exits, except with `--watch`.
    ///
    /// This saves time, because freeing a large CIB costs a substantial fraction of parsing it.
    pub(crate) fn keep_until_exit(&self, cib: &Element) {
        if !self.has("--watch") {
            std::mem::forget(cib.clone());
        }
    }

    pub(crate) fn is_live(&self) -> bool {
        self.session.is_live()
    }

    pub(crate) fn is_plan(&self) -> bool {
        self.session.is_dry_run()
    }

    pub(crate) fn is_running(&mut self) -> Cli<bool> {
        self.call(Session::is_running)
    }

    pub(crate) fn local_node(&mut self) -> Cli<String> {
        self.call(Session::local_node)
    }

    /// Returns the connection to the node daemon.
    pub(crate) fn live(&mut self) -> Cli<&mut Live> {
        self.session.cluster().map_err(|error| Failure::Text(error.to_string()))
    }

    pub(crate) fn cib(&mut self) -> Cli<Element> {
        self.call(Session::cib).inspect(|cib| self.keep_until_exit(cib))
    }

    /// Returns the default `StatusRequest`. The result's memory is freed only with `--watch`,
    /// because other commands read the status once and then exit.
    pub(crate) fn status_request(&self) -> StatusRequest {
        let teardown = if self.has("--watch") { Teardown::Free } else { Teardown::ProcessExit };
        StatusRequest { teardown, ..StatusRequest::default() }
    }

    /// Reads the state of nodes and resources.
    pub(crate) fn cluster_state(&mut self) -> Cli<ClusterState> {
        let request = self.status_request();
        self.call(|session| session.state(&request))
            .inspect(|state| self.keep_until_exit(&state.cib))
    }

    pub(crate) fn configuration(&mut self) -> Cli<Element> {
        self.call(Session::configuration).inspect(|cib| self.keep_until_exit(cib))
    }

    /// Upgrades a CIB with an old schema, as the cluster does before it runs the scheduler.
    pub(crate) fn upgraded(&self, cib: Element) -> Cli<Element> {
        admin::plan::upgrade(cib).map_err(|error| self.failure(&error))
    }

    /// Commits the difference between two CIBs.
    pub(crate) fn push(&mut self, before: &Element, after: &Element) -> Cli {
        self.call(|session| session.commit(before, after))
    }

    /// Runs a query on the configuration.
    pub(crate) fn read<T>(
        &mut self,
        query: impl FnOnce(&mut Environment<'_>) -> pcs::Outcome<T>,
    ) -> Cli<T> {
        let cib = self.configuration()?;
        Ok(self.call(|session| session.evaluate(cib, query))?.1)
    }

    /// Runs a query that needs agents but no CIB.
    pub(crate) fn without_cib<T>(
        &mut self,
        query: impl FnOnce(&mut Environment<'_>) -> pcs::Outcome<T>,
    ) -> Cli<T> {
        Ok(self.call(|session| session.evaluate(Element::new("cib"), query))?.1)
    }

    /// Runs a function that needs no CIB, and prints the warnings and errors that it reports.
    pub(crate) fn with_reports<T>(
        &self,
        run: impl FnOnce(&mut Vec<Report>) -> pcs::Outcome<T>,
    ) -> Cli<T> {
        let result = self.session.evaluate(Element::new("cib"), |env| run(&mut env.reports));
        Ok(result.map_err(|error| self.failure(&error))?.1)
    }

    /// Prints the predicted effects of a command that ran as a dry run, such as with `--plan`. Does
    /// nothing for other commands.
    pub(crate) fn show_plan(&mut self) -> Cli {
        let Some(dry_run) = self.session.replace_dry_run(None) else { return Ok(()) };
        self.stdout.clear();
        let plan =
            dry_run.into_plan(Teardown::ProcessExit).map_err(|error| self.failure(&error))?;
        if !self.as_json(|| &plan)? {
            self.print(&plan.to_string());
            if let Some(version) =
                plan.version.filter(|_| !plan.nothing_to_do && self.has("--plan"))
            {
                self.flush();
                self.remark(&format!(
                    "--if-version={version} --if-plan={} in place of --plan does this unless the configuration or the plan changes first",
                    plan.fingerprint
                ));
            }
        }
        Ok(())
    }
}
