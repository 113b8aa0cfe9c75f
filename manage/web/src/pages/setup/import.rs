//! The import of files of other cluster software: their upload, and the review of the result.
//!
//! The files travel encrypted in a hidden field, so an error does not lose them. Their text is never
//! rendered, because it can contain passwords.

use std::collections::BTreeSet;
use std::net::IpAddr;

use action::ImportFile;
use admin::action::Change;
use admin::import::{FILES_MAX, ImportOutcome, ImportRequest, Remark, RemarkKind, Scope};
use maud::{Html, html};
use serde::{Deserialize, Serialize};

use super::machines::{self, PASSWORD};
use super::steps::{self, DRAFT_FIELD, GO_FIELD, IMPORT_PATH};
use crate::change::{Preview, Proposal};
use crate::context::Context;
use crate::failure::{Failure, FailureKind, Result};
use crate::form::{Field, FieldKind, Group};
use crate::reply::{Mode, Page, Reply, Section};
use crate::ui::{self, State};
use crate::values::Options;
use crate::values::Values;

const STEPS: [&str; 2] = ["Files", "Check"];

const FILES: &str = "files";
const TEXT: &str = "text";
const ADDRESSES: &str = "addresses";

const NO_NODES: &str = "The files do not name the nodes of the new cluster. Go back, and enter the \
                        node of each file or the addresses of the nodes. Or set up an empty \
                        cluster first, and import the files there.";

/// The input so far.
#[derive(Default, Serialize, Deserialize)]
struct Draft {
    /// `true` if the browser shows the second step.
    is_in_review: bool,
    files: Vec<ImportFile>,
    /// The names of the files that were assumed to be in Latin-1.
    latin1: Vec<String>,
    values: Values,
}

pub(super) fn show(context: &mut Context) -> Result<Reply> {
    require_rights(context)?;
    Draft::default().ask(context, None)
}

pub(super) fn submit(context: &mut Context) -> Result<Reply> {
    require_rights(context)?;
    let mut draft: Draft = context.unseal(DRAFT_FIELD)?;
    if !draft.is_in_review
        && let Err(failure) = draft.read_input(context)
    {
        return draft.ask(context, Some(&failure));
    }
    let go = context.form.text(GO_FIELD).to_owned();
    if !["check", "force"].contains(&go.as_str()) {
        return draft.ask(context, None);
    }
    match draft.convert(context) {
        Ok(outcome) => draft.review(context, &outcome, go == "force"),
        Err(failure) => draft.ask(context, Some(&failure)),
    }
}

fn require_rights(context: &Context) -> Result<()> {
    if context.has_cluster() { Ok(()) } else { steps::require_superuser(context) }
}

/// Returns the fields whose values are kept as they were typed.
fn settings(context: &Context) -> Vec<Group> {
    let help = "The import sets up the cluster on the machines that the files name.";
    let password = Field { is_required: false, ..machines::password_field(help) };
    let addresses = Field::new(ADDRESSES, "Names and addresses", FieldKind::Lines)
        .placeholder("lb1=10.0.0.1\nlb2=10.0.0.2")
        .help("One NODE=ADDRESS on each line. Piranha's file needs this, because it has no names.");
    vec![
        Group::open("", Vec::from_iter((!context.has_cluster()).then_some(password))),
        Group::folded("Addresses of the nodes", vec![addresses]),
    ]
}

impl Draft {
    fn read_input(&mut self, context: &mut Context) -> Result<()> {
        steps::keep_input(&settings(context), &context.form, &mut self.values);
        let files = std::mem::take(&mut self.files).into_iter().enumerate();
        let kept = files.filter(|(index, _)| !context.form.flag(&format!("remove-{index}")));
        let with_node = |(index, file)| ImportFile {
            node: context.form.optional(&format!("node-{index}")),
            ..file
        };
        self.files = kept.map(with_node).collect();
        let mut uploads = std::mem::take(&mut context.uploads);
        uploads.retain(|upload| upload.field == FILES);
        let has_text = !context.form.text(TEXT).is_empty();
        if self.files.len() + uploads.len() + usize::from(has_text) > FILES_MAX {
            return Err(Failure::field(
                FILES,
                format!("An import takes at most {FILES_MAX} files"),
            ));
        }
        for upload in uploads {
            self.add(&upload.file_name, &upload.bytes);
        }
        if has_text {
            self.add("pasted text", context.form.raw(TEXT).as_bytes());
        }
        Ok(())
    }

    /// Adds a file. Files from two nodes often have the same name, which the importer needs for
    /// recognising their format, so a repeated name gets a numbered directory.
    fn add(&mut self, name: &str, bytes: &[u8]) {
        let numbered = (2..).map(|number| format!("{number}/{name}"));
        let mut names = std::iter::once(name.to_owned()).chain(numbered);
        let taken: BTreeSet<&str> = self.files.iter().map(|file| file.name.as_str()).collect();
        let name = names.find(|name| !taken.contains(name.as_str())).unwrap_or_default();
        let (text, is_certain) = admin::import::decode(bytes);
        self.latin1.retain(|other| *other != name);
        self.latin1.extend((!is_certain).then(|| name.clone()));
        self.files.push(ImportFile { name, text, node: None });
    }

    /// Returns the node of each address.
    fn addresses(&self) -> Result<Options> {
        let parse = |word: &str| match word.split_once('=') {
            Some((node, address)) if !node.is_empty() && address.parse::<IpAddr>().is_ok() => {
                Ok((address.to_owned(), node.to_owned()))
            }
            _ => Err(Failure::field(ADDRESSES, format!("{word} is not of the form NODE=ADDRESS"))),
        };
        self.values.text(ADDRESSES).split_whitespace().map(parse).collect()
    }

    /// Converts the files to commands and remarks. Nothing is changed.
    fn convert(&self, context: &mut Context) -> Result<ImportOutcome> {
        if self.files.is_empty() {
            return Err(Failure::field(FILES, "Choose a file, or paste its text"));
        }
        let input = admin::import::ImportInput::of_texts(&self.files, &self.addresses()?)?;
        Ok(context.session.import(&ImportRequest { input, ..ImportRequest::default() })?)
    }

    /// Renders the first step.
    fn ask(mut self, context: &Context, failure: Option<&Failure>) -> Result<Reply> {
        self.is_in_review = false;
        let label = if self.files.is_empty() { "Files" } else { "More files" };
        let upload = vec![
            Field::new(FILES, label, FieldKind::Files).help(
                "ha.cf, haresources, authkeys, ldirectord.cf, keepalived.conf or lvs.cf, with the \
                 files and scripts that they refer to. For keepalived, add the file of each node.",
            ),
            Field::new(TEXT, "Or paste the text", FieldKind::Lines)
                .help("One of these files, or the output of 'crm configure show'."),
        ];
        let groups = [Group::open("", upload)].into_iter().chain(settings(context)).collect();
        let content = html! {
            p.introduction {
                "The import turns the files of Heartbeat, keepalived, ldirectord, Piranha or crmsh \
                 into the same service here. You see the result before anything changes."
            }
            @if !self.files.is_empty() { (self.file_list()) }
            (steps::fields(groups, &self.values, failure))
            div.buttons.footer {
                (steps::forward("Check", "check"))
                (steps::aside("Add more files", "add"))
                a.button href="/" { "Cancel" }
            }
        };
        self.page(context, &content)
    }

    fn file_list(&self) -> Html {
        let rows = html! {
            @for (index, file) in self.files.iter().enumerate() {
                tr {
                    th scope="row" { code { (file.name) } }
                    td.number { (ui::count(file.text.lines().count(), "line")) }
                    td data-label="from node" {
                        input name={ "node-" (index) } value=[&file.node] placeholder="any node"
                            aria-label={ "Node of " (file.name) } autocapitalize="none" spellcheck="false";
                    }
                    td { label.choice { input type="checkbox" name={ "remove-" (index) } value="true"; "Remove" } }
                }
            }
        };
        html! {
            h2 { "Files so far" }
            (ui::table(&["File", "Size", "From node", ""], &rows))
            p.help { "Name the node of a file if each node has its own, as with keepalived." }
        }
    }

    /// Renders the remarks, the commands and the plan.
    fn review(
        mut self,
        context: &mut Context,
        outcome: &ImportOutcome,
        force: bool,
    ) -> Result<Reply> {
        let password = Some(self.values.raw(PASSWORD).to_owned()).filter(|one| !one.is_empty());
        let (files, addresses) = (self.files.clone(), self.addresses()?);
        let change = Change {
            actions: vec![action::ClusterImport { files, addresses, password }.into()],
            force,
        };
        // The plan repeats the warnings of the conversion.
        context.take_messages();
        let mut preview =
            Proposal::new(change, IMPORT_PATH.to_owned(), "/".to_owned()).preview(context);
        omit_repetitions(&mut preview, outcome, context.has_cluster());
        let mut planned: Vec<_> = outcome.plan.steps.iter().collect();
        planned.sort_by_key(|one| one.step.scope() != Scope::Hosts);
        let forms_cluster = planned.first().is_some_and(|one| one.step.scope() == Scope::Hosts);
        if !forms_cluster && !context.has_cluster() {
            preview = Err(Failure::new(FailureKind::Rejected, NO_NODES));
        }
        let commands: Vec<String> =
            planned.iter().map(|one| one.command_line().to_string()).collect();
        let is_forceable = preview.as_ref().is_err_and(|failure| failure.is_forceable);
        let content = html! {
            (headline(&outcome.plan.remarks, commands.len()))
            @for file in self.files.iter().filter(|file| self.latin1.contains(&file.name)) {
                p.notice.warning { code { (file.name) } " is not UTF-8, so it was read as Latin-1." }
            }
            @for kind in RemarkKind::ALL { (remarks(&outcome.plan.remarks, kind)) }
            @if !commands.is_empty() {
                h2 { "Commands generated from the files" }
                (ui::commands(&commands))
            }
            @match &preview {
                Ok(preview) => {
                    (preview)
                    input type="hidden" name="proposal" value=(preview.sealed);
                    p.footer {
                        strong { "Before you apply, stop the old programs on all machines" }
                        ", and keep them from starting at boot. Otherwise two programs set the same \
                         addresses."
                    }
                }
                Err(failure) => div.notice.failed.footer role="alert" tabindex="-1" {
                    strong { "This cannot be applied yet." }
                    (ui::paragraphs(&failure.detail))
                },
            }
            div.buttons.footer {
                @if preview.is_ok() { button.primary formaction="/apply" { "Apply" } }
                (steps::aside("Back", "back"))
                @if is_forceable { (steps::aside("Override and show the plan", "force")) }
            }
        };
        self.is_in_review = true;
        self.page(context, &content)
    }

    fn page(&self, context: &Context, content: &Html) -> Result<Reply> {
        let content = html! {
            div.guided {
                (steps::row(&STEPS, usize::from(self.is_in_review)))
                (steps::form(context, IMPORT_PATH, self, content)?)
            }
        };
        let section = context.has_cluster().then_some(Section::Cluster);
        Ok(Page::new(section, "Import old files", content).mode(Mode::Static).into())
    }
}

/// Removes the remarks and the commands from a plan or its error, because the page lists them itself.
fn omit_repetitions(preview: &mut Result<Preview>, outcome: &ImportOutcome, has_cluster: bool) {
    let remarks = outcome.plan.remarks_text();
    match preview {
        Ok(preview) => {
            preview.warnings.retain(|warning| warning != remarks.trim_end());
            if !has_cluster {
                let effect = "The commands above set up a new cluster, start it and configure it.";
                preview.plan.effects = vec![effect.to_owned()];
            }
        }
        Err(failure) => {
            let listed: BTreeSet<&str> = remarks.lines().map(str::trim).collect();
            let lines = failure.detail.lines().filter(|line| !listed.contains(line.trim()));
            failure.detail = lines.collect::<Vec<_>>().join("\n");
        }
    }
}

fn headline(remarks: &[Remark], commands: usize) -> Html {
    let has = |kind| remarks.iter().any(|remark| remark.kind == kind);
    let (state, verdict) = if has(RemarkKind::NotUnderstood) {
        (State::Failed, "Parts of the files were not understood")
    } else if has(RemarkKind::Todo) {
        (State::Warning, "The files were understood, and some work remains for you")
    } else {
        (State::Well, "The files were understood")
    };
    let counts =
        format!("{}, {}", ui::count(commands, "command"), ui::count(remarks.len(), "remark"));
    html! { p.headline { (state.label(verdict)) span.secondary { (counts) } } }
}

/// Renders all remarks of one kind.
fn remarks(all: &[Remark], kind: RemarkKind) -> Html {
    let remarks: Vec<&Remark> = all.iter().filter(|remark| remark.kind == kind).collect();
    html! {
        @if !remarks.is_empty() {
            h2 { (kind.title().trim_end_matches(':')) }
            dl.facts.remarks { @for one in remarks { dt { code { (one.place) } } dd { (one.text) } } }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_decoded_and_get_distinct_names() {
        let mut draft = Draft::default();
        draft.add("ha.cf", b"\xff\xfen\0o\0d\0e\0");
        draft.add("ha.cf", b"# caf\xe9");
        let files: Vec<_> = draft.files.iter().map(|one| (&*one.name, &*one.text)).collect();
        assert_eq!(files, [("ha.cf", "node"), ("2/ha.cf", "# café")]);
        assert_eq!(draft.latin1, ["2/ha.cf"]);
    }

    #[test]
    fn a_wrong_address_is_an_error_of_its_field() {
        let addresses = |query: &str| {
            Draft { values: Values::parse(query.as_bytes()), ..Draft::default() }.addresses()
        };
        assert_eq!(addresses("addresses=lb1=192.0.2.1").unwrap()["192.0.2.1"], "lb1");
        assert_eq!(addresses("addresses=lb1").unwrap_err().fields[0].field, ADDRESSES);
    }
}
