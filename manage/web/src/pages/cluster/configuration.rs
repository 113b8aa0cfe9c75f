//! The export of the configuration, and the form that applies an export.

use maud::html;
use model::secret::MASK;

use super::frame::{self, CONFIGURATION};
use crate::context::Context;
use crate::failure::{Failure, Result};
use crate::form::{Field, FieldKind, Form, FormView, Input, Submission};
use crate::reply::{Mode, Reply, Section};
use crate::ui;

pub(super) const XML: &str = "/cluster/configuration.xml";
pub(super) const JSON: &str = "/cluster/configuration.json";

pub(super) const APPLY_FORM: Form = Form { name: "apply", view, submit };

/// The size of the largest export that the page shows.
const SHOWN_BYTES_MAX: usize = 200_000;

pub(super) fn show(context: &mut Context) -> Result<Reply> {
    let xml = context.session.masked_export()?.to_xml();
    let downloads = html! {
        a.button href=(XML) download { "Download XML" }
        a.button href=(JSON) download { "Download JSON" }
    };
    let export = html! {
        p.secondary {
            "The file is the output of " code { "pcs export" } ", "
            "with " code { (MASK) } " in place of each secret. "
            "For a backup that includes the secrets, run that command on a node."
        }
        @if xml.len() <= SHOWN_BYTES_MAX {
            details.more { summary { "Show the XML" } (ui::commands(&[xml])) }
        }
    };
    let apply = html! {
        p.secondary {
            "Replace the configuration by an export that you have edited or saved. You see the plan first."
        }
    };
    let import = html! {
        p.secondary {
            "Convert the files of Heartbeat, keepalived, ldirectord, Piranha or crmsh, and add the result."
        }
    };
    let button = |label: &str, form: &str| ui::form_button(context, label, form, &[]);
    let content = html! {
        (ui::section("export", "Export", &downloads, &export))
        (ui::section("apply", "Apply", &button("Apply an export", APPLY_FORM.name), &apply))
        (ui::section("import", "Import", &button("Import old files", "import"), &import))
    };
    Ok(frame::page(context, CONFIGURATION, &content).mode(Mode::Static).into())
}

pub(super) fn download_xml(context: &mut Context) -> Result<Reply> {
    Ok(download("xml", context.session.masked_export()?.to_xml()))
}

pub(super) fn download_json(context: &mut Context) -> Result<Reply> {
    Ok(download(
        "json",
        format!("{:#}\n", pcs::desired::to_json(&context.session.masked_export()?)),
    ))
}

fn download(format: &str, text: String) -> Reply {
    let headers = vec![
        ("content-type".to_owned(), format!("application/{format}")),
        (
            "content-disposition".to_owned(),
            format!("attachment; filename=\"configuration.{format}\""),
        ),
    ];
    Reply::Raw { status: 200, headers, body: text.into_bytes() }
}

fn view(_: &mut Context) -> Result<FormView> {
    let fields = vec![
        Field::new("file", "File", FieldKind::Files).help("An export in XML or JSON."),
        Field::new("configuration", "Or paste its text", FieldKind::SecretLines),
    ];
    Ok(FormView::new(Section::Cluster, "Apply an export", CONFIGURATION, fields).introduction(&format!(
        "Each section in the export replaces that section of the configuration, so a resource that \
         is missing from it is stopped and deleted.\n\
         A secret that is still masked as {MASK} keeps its value."
    )))
}

fn submit(context: &mut Context, input: &Input) -> Result<Submission> {
    let configuration = match (context.uploads.as_slice(), input.values.optional("configuration")) {
        ([], Some(text)) => text,
        ([file], _) => cib::decode(file.bytes.clone()).map_err(|error| {
            Failure::field("file", format!("{} cannot be read: {error}", file.file_name))
        })?,
        ([], None) => return Err(Failure::field("file", "Choose a file, or paste its text")),
        _ => return Err(Failure::field("file", "Choose only one file")),
    };
    Ok(Submission {
        actions: vec![action::ClusterApply { configuration }.into()],
        next: "/".to_owned(),
    })
}
