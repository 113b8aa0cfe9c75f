//! Fuzz targets for `corosync.conf` and the files that `pcs import` reads.

use std::fs;
use std::path::PathBuf;

use corosync_conf::{Conf, Document};
use import::{Facts, Source};

use crate::{Parser, SEPARATOR, Target, repository, split, utf16};

/// The fuzz target for configuration files. The import formats use the samples of the `import`
/// crate as seeds.
pub const FILES: Target = Target {
    name: "files",
    parsers: &[
        Parser {
            name: "corosync",
            run: read_corosync_conf,
            seeds: || vec![COROSYNC_CONF.into(), utf16(COROSYNC_CONF)],
        },
        Parser { name: "crmsh", run: import_files, seeds: || samples("crmsh") },
        Parser { name: "heartbeat", run: import_files, seeds: || samples("heartbeat") },
        Parser { name: "keepalived", run: import_files, seeds: || samples("keepalived") },
        Parser { name: "ldirectord", run: import_files, seeds: || samples("ldirectord") },
        Parser { name: "piranha", run: import_files, seeds: || samples("piranha") },
    ],
};

pub(crate) const COROSYNC_CONF: &str = "\
# comment
totem {
version: 2
cluster_name: demo
token: 1000
token_coefficient: 650
interface {
linknumber: 0
mcastport: 5405
}
}
nodelist {
node {
ring0_addr: 192.0.2.1
name: n1
nodeid: 1
quorum_votes: 1
}
node {
ring0_addr: 192.0.2.2
nodeid: 2
}
node {
ring0_addr: 192.0.2.3
name: n3
nodeid: 3
}
}
quorum {
provider: corosync_votequorum
auto_tie_breaker: 1
auto_tie_breaker_node: lowest
expected_votes: 3
}
logging {
to_syslog: yes
}
uidgid {
uid: hacluster
}
";

/// Parses `input` as a `corosync.conf` and checks that serializing and parsing it again gives the
/// same text.
fn read_corosync_conf(input: &[u8]) -> bool {
    const FILE: &str = "corosync.conf";
    std::hint::black_box(corosync_conf::parse_uidgid(&String::from_utf8_lossy(input)));
    let Ok(document) = Document::parse(input, FILE) else { return false };
    let written = document.to_string();
    let again = Document::parse(&written, FILE).expect("a written file can be parsed");
    assert_eq!(again.to_string(), written);
    let Ok(conf) = Conf::from_document(document, FILE) else { return false };
    let ports: Vec<u16> = conf.links().into_iter().map(|link| conf.port(link)).collect();
    std::hint::black_box((ports, conf.token_ms(1_000), conf.free_node_id(), conf.digest()));
    true
}

/// Imports the files in `input` and returns `true` if they produce commands. Each file starts with
/// a line `NAME` or `NODE=NAME`.
fn import_files(input: &[u8]) -> bool {
    let source = |part: &[u8]| {
        let mut lines = part.splitn(2, |byte| *byte == b'\n');
        let head = String::from_utf8_lossy(lines.next().unwrap_or_default());
        let (node, name) =
            head.split_once('=').map_or((None, &*head), |(node, name)| (Some(node), name));
        let bytes = lines.next().unwrap_or_default().to_vec();
        Source { name: name.to_owned(), node: node.map(str::to_owned), bytes }
    };
    let sources: Vec<Source> = split(input).into_iter().map(source).collect();
    for source in &sources {
        std::hint::black_box((import::included_by(source), import::scripts_of(source)));
    }
    let plan = import::import(&sources, &Facts::default());
    std::hint::black_box(plan.to_text());
    !plan.steps.is_empty()
}

fn samples(format: &str) -> Vec<Vec<u8>> {
    let sample = |directory| {
        let mut files = list(directory);
        files.retain(|(name, _)| name != "expected.txt" && name != "names");
        let part = |(name, path): (String, PathBuf)| {
            [format!("{name}\n").into_bytes(), fs::read(path).expect("a sample can be read")]
                .concat()
        };
        files.into_iter().map(part).collect::<Vec<_>>().join(SEPARATOR)
    };
    let all = list(repository().join("manage/import/tests/samples")).into_iter();
    all.filter(|(name, _)| name.starts_with(format))
        .map(|(_, path)| sample(path))
        .filter(|seed| import_files(seed))
        .collect()
}

fn list(directory: PathBuf) -> Vec<(String, PathBuf)> {
    let entries = fs::read_dir(directory).expect("the samples are in the repository").flatten();
    let mut found: Vec<_> = entries
        .map(|entry| (entry.file_name().to_string_lossy().into_owned(), entry.path()))
        .collect();
    found.sort();
    found
}
