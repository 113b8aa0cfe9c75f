//! `crm_report`: runs `pcs cluster report` with the command line of Pacemaker's tool.

use std::path::{Path, PathBuf};

use model::ExitCode;

use client::tarball;

use super::answer::ToolOutput;
use super::frame;
use super::options::{Options, Spec, Takes};

const TOOL: &str = "crm_report";

const SPECS: [Spec; 23] = [
    ('h', "help", Takes::Nothing),
    ('v', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    (' ', "features", Takes::Nothing),
    ('f', "from", Takes::Value),
    ('t', "to", Takes::Value),
    ('S', "single-node", Takes::Nothing),
    ('d', "as-directory", Takes::Nothing),
    (' ', "dest", Takes::Value),
    (' ', "sos-mode", Takes::Nothing),
    // These options are ignored, because the nodes come from `corosync.conf` and are reached
    // through pcsd.
    ('n', "nodes", Takes::Value),
    ('u', "user", Takes::Value),
    ('e', "rsh", Takes::Value),
    ('D', "max-depth", Takes::Value),
    ('c', "cluster", Takes::Value),
    ('C', "corosync", Takes::Nothing),
    // These options are unsupported, except for `--help-all`.
    ('p', "mask", Takes::Value),
    ('l', "logfile", Takes::Value),
    ('L', "analyse", Takes::Value),
    ('M', "no-logs", Takes::Nothing),
    ('T', "cts", Takes::Value),
    (' ', "cts-log", Takes::Value),
    ('?', "help-all", Takes::Nothing),
];

/// The unsupported options, each with its error message.
const UNSUPPORTED_OPTIONS: [(&str, &str); 6] = [
    ("mask", "the report always masks secrets, and cannot mask other values"),
    ("logfile", "the report contains only the cluster's logs; add other files to it afterwards"),
    ("analyse", "the report contains the logs, but does not analyse them"),
    ("no-logs", "the report always contains the cluster's logs for the period"),
    ("cts", "Systole does not include Pacemaker's test suite (CTS)"),
    ("cts-log", "Systole does not include Pacemaker's test suite (CTS)"),
];

/// Runs `crm_report`. `pcs` is the function that executes a pcs command line.
pub fn run(arguments: &[String], pcs: fn(&[String]) -> i32) -> ExitCode {
    match report(arguments, pcs) {
        Ok(code) => code,
        Err(answer) => answer.print(),
    }
}

fn fail(code: ExitCode, text: impl std::fmt::Display) -> ToolOutput {
    ToolOutput::fail(code, format!("{TOOL}: {text}"))
}

fn report(arguments: &[String], pcs: fn(&[String]) -> i32) -> Result<ExitCode, ToolOutput> {
    let options = frame::options(TOOL, arguments, &SPECS, USAGE)?;
    if options.has("features") {
        return Err(ToolOutput::text("corosync\n"));
    }
    if let Some((_, why)) = UNSUPPORTED_OPTIONS.iter().find(|(name, _)| options.has(name)) {
        return Err(fail(ExitCode::Usage, why));
    }
    let now = jiff::Timestamp::now().to_zoned_datetime(exec::local_zone());
    let today = now.strftime("%Y-%m-%d").to_string();
    let Some(from) = options.value("from") else {
        return Err(fail(
            ExitCode::Usage,
            "a start time is required; use --from \"YYYY-M-D H:M:S\"",
        ));
    };
    let default_name = format!("pcmk-{}", now.strftime("%a-%d-%b-%Y"));
    let destination = destination(&options, &default_name)?;
    let archive = archive_of(&destination);
    if options.has("as-directory") && destination.exists() {
        return Err(fail(
            ExitCode::CantCreat,
            format!("`{}` already exists", destination.display()),
        ));
    }
    let mut words: Vec<String> =
        ["cluster", "report", "--from"].into_iter().map(str::to_owned).collect();
    words.push(time(from, &today));
    if let Some(to) = options.value("to") {
        words.extend(["--to".to_owned(), time(to, &today)]);
    }
    if options.has("single-node") || options.has("sos-mode") {
        words.push("--local".to_owned());
    }
    words.push(archive.display().to_string());
    let code = pcs(&words);
    if code != 0 {
        return Ok(ExitCode::from_code(code));
    }
    if options.has("as-directory") {
        extract_archive(&archive, &destination)?;
    }
    Ok(ExitCode::Ok)
}

/// Returns the report's path from `--dest` or the positional argument, without the `.tar.bz2`
/// suffix.
fn destination(options: &Options, default_name: &str) -> Result<PathBuf, ToolOutput> {
    let words: Vec<&str> =
        options.value("dest").into_iter().chain(options.words.iter().map(String::as_str)).collect();
    match words.as_slice() {
        [] => Ok(default_name.into()),
        [one] => Ok(one.strip_suffix(".tar.bz2").unwrap_or(one).into()),
        [_, more @ ..] => Err(fail(
            ExitCode::Usage,
            format!("only one destination is allowed: {}", more.join(" ")),
        )),
    }
}

fn archive_of(destination: &Path) -> PathBuf {
    let mut name = destination.as_os_str().to_owned();
    name.push(".tar.bz2");
    name.into()
}

/// Prefixes a bare time of day with today's date. `pcs cluster report` parses all other formats
/// itself.
fn time(text: &str, today: &str) -> String {
    let text = text.trim();
    let is_time_of_day = text.split_once(':').is_some_and(|(hour, _)| hour.parse::<u8>().is_ok());
    if is_time_of_day { format!("{today} {text}") } else { text.to_owned() }
}

/// Extracts an archive into `directory` and deletes the archive.
fn extract_archive(archive: &Path, directory: &Path) -> Result<(), ToolOutput> {
    let failed = |path: &Path, error: std::io::Error| {
        fail(ExitCode::CantCreat, format!("`{}` can't be written: {error}", path.display()))
    };
    let packed = std::fs::read(archive).map_err(|error| failed(archive, error))?;
    let files = tarball::unpack(&packed).map_err(|error| failed(archive, error))?;
    // Keep the directory as private as the archive.
    use std::os::unix::fs::DirBuilderExt as _;
    let made = std::fs::DirBuilder::new().recursive(true).mode(0o700).create(directory);
    made.map_err(|error| failed(directory, error))?;
    for (name, content) in files {
        // Skip file names that could escape the directory, because they come from other nodes.
        let safe = Path::new(&name)
            .components()
            .all(|part| matches!(part, std::path::Component::Normal(_)));
        if !safe {
            continue;
        }
        let path = directory.join(name);
        let parent = path.parent().unwrap_or(directory);
        std::fs::create_dir_all(parent).map_err(|error| failed(parent, error))?;
        std::fs::write(&path, content).map_err(|error| failed(&path, error))?;
    }
    std::fs::remove_file(archive).map_err(|error| failed(archive, error))
}

const USAGE: &str = "\
crm_report - everything that is needed to understand what happened, of all nodes, in one archive
Usage: crm_report --from TIME [options] [DEST]

 -f, --from=TIME          From when: \"YYYY-M-D H:M:S\", a day, a time of today, or an age (2h)
 -t, --to=TIME            Until when (now)
 -S, --single-node        Only of this node
 -d, --as-directory       Leave a directory DEST instead of the archive DEST.tar.bz2
     --dest=DEST          The same as DEST (pcmk-DATE)
     --sos-mode           As sosreport calls it: only of this node
     --features           The kinds of cluster that are known
 -h, --help               This text
 -v, --version            Version information

Nodes are those of corosync.conf and are asked through their pcsd, so -n, -u, -e, -D, -c and -C are
accepted and not needed. Secrets are masked in the report.
'pcs cluster report' does the same.
";

#[cfg(test)]
mod tests {
    use super::{Options, SPECS, destination, time};

    #[test]
    fn times_are_completed() {
        for (text, whole) in [
            ("2011-12-14 13:05:00", "2011-12-14 13:05:00"),
            ("2011-12-14", "2011-12-14"),
            ("-2h", "-2h"),
            ("yesterday 13:05", "yesterday 13:05"),
            ("13:05:00", "2026-11-21 13:05:00"),
        ] {
            assert_eq!(time(text, "2026-11-21"), whole);
        }
    }

    #[test]
    fn a_destination_is_named_in_one_way() {
        let of = |words: &[&str]| {
            let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
            destination(&Options::parse(&words, &SPECS).unwrap(), "usual")
        };
        assert_eq!(of(&[]).unwrap().to_str(), Some("usual"));
        assert_eq!(of(&["--dest", "/x/r"]).unwrap().to_str(), Some("/x/r"));
        assert_eq!(of(&["r.tar.bz2"]).unwrap().to_str(), Some("r"));
        assert!(of(&["--dest", "a", "b"]).is_err());
    }
}
