//! `corosync-qdevice-net-certutil`: makes this node's certificates for a quorum device, step by
//! step.

use std::fmt::Display;
use std::path::Path;

use client::replace::replace_with_mode;
use model::ExitCode;
use qdevice::certificates::{self, CertificateError};

use super::answer::ToolOutput;
use super::frame;
use super::options::{Options, Spec, Takes};

const TOOL: &str = "corosync-qdevice-net-certutil";

const SPECS: [Spec; 8] = [
    ('i', "init", Takes::Nothing),
    ('r', "request", Takes::Nothing),
    ('M', "import-signed", Takes::Nothing),
    ('m', "import-pkcs12", Takes::Nothing),
    ('Q', "quick-start", Takes::Nothing),
    ('c', "certificate", Takes::Value),
    ('n', "name", Takes::Value),
    ('h', "help", Takes::Nothing),
];

/// The file in the database's directory that receives the certificate request.
const REQUEST_FILE: &str = "qdevice-net-node.crq";

const USAGE: &str = "\
usage: corosync-qdevice-net-certutil -i|-M|-m -c FILE
       corosync-qdevice-net-certutil -r -n CLUSTER

  -i    create this node's database, which trusts the device's CA certificate in FILE
  -r    generate a key, and write a certificate request for CLUSTER
  -M    store the signed certificate in FILE, and export it with its key as PKCS#12
  -m    store that PKCS#12 FILE on another node
  -h    show this help

`pcs quorum device add` takes all of these steps on all nodes.
";

/// Runs `corosync-qdevice-net-certutil`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    let database = client::hosts::paths().qdevice_nssdb();
    answer(arguments, &database).unwrap_or_else(|answer| answer).print()
}

fn answer(arguments: &[String], database: &Path) -> Result<ToolOutput, ToolOutput> {
    let options = frame::corosync_options(TOOL, arguments, &SPECS, USAGE)?;
    match options.last_of(&["init", "request", "import-signed", "import-pkcs12", "quick-start"]) {
        Some("init") => initialize(database, &read_certificate(&options)?),
        Some("request") => request(database, &options),
        Some("import-signed") => {
            certificates::join(database, &read_certificate(&options)?).map_err(database_error)?;
            let file = database.join(certificates::PKCS12_FILE);
            // Scripts take the path from this line.
            Ok(ToolOutput::text(format!("Certificate stored in {}\n", file.display())))
        }
        Some("import-pkcs12") => {
            certificates::import(database, &read_certificate(&options)?).map_err(database_error)?;
            Ok(ToolOutput::default())
        }
        Some("quick-start") => Err(failure(
            ExitCode::Error,
            "-Q is not supported; `pcs quorum device add` gives all nodes their certificates, and \
             `pcs quorum device update model host=HOST` renews them",
        )),
        _ => Err(ToolOutput::fail(ExitCode::Error, USAGE.trim_end())),
    }
}

fn initialize(database: &Path, ca: &[u8]) -> Result<ToolOutput, ToolOutput> {
    if certificates::is_initialized(database) {
        let text = format!(
            "{} already has a certificate database; remove it with `pcs qdevice net-client destroy`",
            database.display()
        );
        return Err(failure(ExitCode::Error, text));
    }
    certificates::initialize(database, ca).map_err(database_error)?;
    Ok(ToolOutput::default())
}

fn request(database: &Path, options: &Options) -> Result<ToolOutput, ToolOutput> {
    let Some(cluster) = options.value("name").filter(|name| !name.is_empty()) else {
        return Err(failure(ExitCode::InvalidParam, "-r needs the cluster's name: -n CLUSTER"));
    };
    let der = certificates::request(database, cluster).map_err(database_error)?;
    let file = database.join(REQUEST_FILE);
    replace_with_mode(&file, &der, 0o640).map_err(|error| {
        failure(ExitCode::Error, format!("cannot write {}: {error}", file.display()))
    })?;
    // Scripts take the path from this line.
    Ok(ToolOutput::text(format!("Certificate request stored in {}\n", file.display())))
}

/// Reads the file that `-c` names.
fn read_certificate(options: &Options) -> Result<Vec<u8>, ToolOutput> {
    let Some(file) = options.value("certificate") else {
        return Err(failure(ExitCode::InvalidParam, "this step needs a certificate: -c FILE"));
    };
    std::fs::read(file)
        .map_err(|error| failure(ExitCode::InvalidParam, format!("cannot read {file}: {error}")))
}

fn database_error(error: CertificateError) -> ToolOutput {
    if matches!(error, CertificateError::NotInitialized { .. }) {
        return failure(ExitCode::Error, format!("{error}; create it with -i"));
    }
    failure(ExitCode::Error, error)
}

fn failure(code: ExitCode, text: impl Display) -> ToolOutput {
    ToolOutput::fail(code, format!("{TOOL}: {text}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(words: &[&str], database: &Path) -> (Option<ExitCode>, String) {
        let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
        let output = answer(&words, database).unwrap_err();
        (output.code, output.err)
    }

    #[test]
    fn a_missing_argument_exits_with_2_and_a_missing_database_with_1() {
        let root = tempfile::tempdir().unwrap();
        let missing = root.path().join("missing").display().to_string();
        for words in [&["-i"][..], &["-r"], &["-M"], &["-m", "-c", missing.as_str()]] {
            assert_eq!(refusal(words, root.path()).0, Some(ExitCode::InvalidParam), "{words:?}");
        }
        let (code, text) = refusal(&["-r", "-n", "shop"], root.path());
        assert_eq!(code, Some(ExitCode::Error));
        assert!(text.ends_with("has no certificate database; create it with -i\n"), "{text}");
    }

    #[test]
    fn an_existing_database_is_not_replaced() {
        let root = tempfile::tempdir().unwrap();
        let file = root.path().join("cert9.db");
        std::fs::write(&file, "old").unwrap();
        let (code, text) = refusal(&["-i", "-c", file.to_str().unwrap()], root.path());
        assert_eq!(code, Some(ExitCode::Error));
        assert!(text.contains("already has a certificate database"), "{text}");
        assert_eq!(std::fs::read_to_string(&file).unwrap(), "old");
    }
}
