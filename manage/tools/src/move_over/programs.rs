//! Finds installed packages and scripts that need a part of the original stack that Systole lacks.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use model::Paths;

use super::cluster::output;
use super::finding::Finding;

/// The libraries that work only with the daemons of corosync or Pacemaker.
const LIBRARIES: [&str; 9] = [
    "libcfg",
    "libcib",
    "libcpg",
    "libcrmcluster",
    "liblrmd",
    "libquorum",
    "libsam",
    "libstonithd",
    "libvotequorum",
];

/// The package that uses the Python modules of pcs. No dependency shows such a use.
const PCS_SNMP: &str = "pcs-snmp";

/// The paths at which distributions install crmsh.
const CRMSH: [&str; 2] = ["/usr/bin/crm", "/usr/sbin/crm"];

/// The schema with which crmsh validates a configuration.
const SCHEMA: &str = "/usr/share/pacemaker/pacemaker.rng";

/// The directories in which administrators keep their own scripts, jobs and units.
const SCRIPT_DIRECTORIES: [&str; 11] = [
    "/etc/cron.d",
    "/etc/cron.daily",
    "/etc/cron.hourly",
    "/etc/cron.monthly",
    "/etc/cron.weekly",
    "/etc/systemd/system",
    "/usr/lib/nagios/plugins",
    "/usr/lib64/nagios/plugins",
    "/usr/local/bin",
    "/usr/local/sbin",
    "/var/spool/cron/crontabs",
];

/// The size above which a file is not searched, because it is unlikely to be a script.
const SCRIPT_BYTES_MAX: u64 = 1 << 20;

/// A program, or an option of a program, that Systole lacks.
struct Missing {
    program: &'static str,
    /// The missing options. If there are none, the whole program is missing.
    options: &'static [&'static str],
    replacement: &'static str,
}

const MISSING: [Missing; 8] = [
    Missing { program: "corosync-blackbox", options: &[], replacement: "'pcs status history'" },
    Missing { program: "corosync-cfgtool", options: &["-k"], replacement: "'pcs cluster stop'" },
    Missing {
        program: "corosync-cmapctl",
        options: &["-s", "-d", "-D", "-p"],
        replacement: "corosync.conf and 'pcs cluster reload corosync'",
    },
    Missing { program: "corosync-cpgtool", options: &[], replacement: "'corosync-quorumtool -l'" },
    Missing {
        program: "corosync-quorumtool",
        options: &["-f"],
        replacement: "'pcs quorum device remove'",
    },
    Missing {
        program: "corosync-quorumtool",
        options: &["-v"],
        replacement: "quorum_votes in corosync.conf",
    },
    Missing { program: "corosync-xmlproc", options: &[], replacement: "a plain corosync.conf" },
    Missing { program: "fence_legacy", options: &[], replacement: "'pcs stonith fence'" },
];

/// Returns a warning for each installed package that needs the original daemons, except for the
/// packages `replaced`.
pub(super) fn packages(replaced: &[&str]) -> Vec<Finding> {
    let debian = ["--show", "--showformat", "${db:Status-Status}\t${Package}\t${Depends}\n"];
    let rpm = ["--query", "--all", "--queryformat", "installed\t%{NAME}\t[%{REQUIRENAME},]\n"];
    let lists = [output("dpkg-query", &debian, None), output("rpm", &rpm, None)];
    let listed: String = lists.into_iter().flatten().collect();
    listed.lines().filter_map(|line| package(line, replaced)).collect()
}

/// Checks one package. `line` has its state, its name and its dependencies, separated by tabs.
fn package(line: &str, replaced: &[&str]) -> Option<Finding> {
    let (name, dependencies) = line.strip_prefix("installed\t")?.split_once('\t')?;
    if name == PCS_SNMP {
        let text = format!("the package {name} needs the Python modules of the original pcs");
        return Some(Finding::warning(text, "monitor the cluster with Systole's metrics instead"));
    }
    let is_library = name.starts_with("lib")
        || ["lib", "-libs", "-dev", "-devel"].into_iter().any(|suffix| name.ends_with(suffix));
    if is_library || replaced.contains(&name) {
        return None;
    }
    let library = dependencies.split(',').find_map(|dependency| {
        // Debian names a library `libcpg4 (>= 1.0)`, and RPM `libcpg.so.4()(64bit)`.
        let stem = dependency.trim().split(|c: char| c == '.' || c.is_ascii_digit()).next()?;
        LIBRARIES.into_iter().find(|library| *library == stem)
    })?;
    let text = format!("the package {name} uses {library}, which cannot connect to Systole");
    Some(Finding::warning(text, "make sure that you need none of its cluster functions"))
}

/// Warns if crmsh is installed without Pacemaker's schemas.
pub(super) fn crmsh(paths: &Paths) -> Option<Finding> {
    let is_installed = CRMSH.into_iter().any(|program| paths.at(program).exists());
    (is_installed && !paths.at(SCHEMA).exists()).then(|| {
        Finding::warning(
            format!("crmsh is installed, but 'crm configure' needs the missing file {SCHEMA}"),
            "install the package pacemaker-common (RPM: pacemaker-schemas)",
        )
    })
}

/// Returns a warning for each missing command in the files `agents` and in the host's scripts.
pub(super) fn scripts(paths: &Paths, agents: Vec<PathBuf>) -> Vec<Finding> {
    let directories = SCRIPT_DIRECTORIES.into_iter().flat_map(|one| fs::read_dir(paths.at(one)));
    let entries = directories.flatten().flatten();
    // Skip links, because they lead to the files of packages, such as the original's own units.
    let own = entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_file()));
    let files: BTreeSet<PathBuf> = own.map(|entry| entry.path()).chain(agents).collect();
    files.iter().flat_map(|file| script(file)).collect()
}

fn script(file: &Path) -> Vec<Finding> {
    let is_small = fs::metadata(file).is_ok_and(|it| it.is_file() && it.len() <= SCRIPT_BYTES_MAX);
    let Some(Ok(text)) = is_small.then(|| fs::read_to_string(file)) else { return Vec::new() };
    let finding = |missing: &Missing| {
        let (number, command) = text
            .lines()
            .enumerate()
            .find_map(|(index, line)| Some((index + 1, missing.find(line)?)))?;
        Some(Finding::warning(
            format!("line {number} of {} has '{command}', which Systole lacks", file.display()),
            format!("use {} instead", missing.replacement),
        ))
    };
    MISSING.iter().filter_map(finding).collect()
}

impl Missing {
    /// Returns the program, with the missing option if any, if a line of a script has it.
    fn find(&self, line: &str) -> Option<String> {
        if line.trim_start().starts_with('#') {
            return None;
        }
        line.split(['|', ';', '&', ')', '`']).find_map(|command| {
            let mut words = command.split([' ', '\t', '"', '\'', '(', '=', ',', '[', ']']);
            words.find(|word| word.rsplit('/').next() == Some(self.program))?;
            if self.options.is_empty() {
                return Some(self.program.to_owned());
            }
            let option = words.find(|word| self.options.contains(word))?;
            Some(format!("{} {option}", self.program))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_programs_that_stay_and_need_the_original_daemons_are_reported() {
        let text = |line: &str| package(line, &["sbd"]).map(|finding| finding.text);
        for line in [
            "installed\tfence-virtd\tlibc6 (>= 2.34), libcpg4 (>= 1.0.0)",
            "installed\tfence-virtd\tlibc.so.6()(64bit),libcpg.so.4()(64bit),",
        ] {
            assert_eq!(
                text(line).unwrap(),
                "the package fence-virtd uses libcpg, which cannot connect to Systole"
            );
        }
        assert!(text("installed\tpcs-snmp\tpcs, snmpd").unwrap().contains("Python modules"));
        for line in [
            "config-files\tfence-virtd\tlibcpg4",
            "installed\tsbd\tlibcib27",
            "installed\tlibcrmcluster29\tlibcpg4",
            "installed\tpacemaker-cluster-libs\tlibcpg.so.4()(64bit),",
            "installed\tcrmsh\tgawk, pacemaker-cli-utils",
            "installed\tplayer\tlibsamplerate0",
        ] {
            assert_eq!(text(line), None, "{line}");
        }
    }

    #[test]
    fn crmsh_is_reported_only_without_the_schemas() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        assert!(crmsh(&paths).is_none());
        for (file, is_reported) in [("/usr/sbin/crm", true), (SCHEMA, false)] {
            fs::create_dir_all(paths.at(file).parent().unwrap()).unwrap();
            fs::write(paths.at(file), "").unwrap();
            assert_eq!(crmsh(&paths).is_some(), is_reported, "{file}");
        }
    }

    #[test]
    fn a_script_is_reported_only_for_missing_programs_and_options() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        fs::create_dir_all(paths.at("/usr/local/bin")).unwrap();
        let (job, agent) = (paths.at("/usr/local/bin/job"), paths.at("/agent"));
        let harmless = "# corosync-blackbox\ncorosync-quorumtool -l | grep -v Name\n";
        fs::write(&job, format!("{harmless}/usr/sbin/corosync-cfgtool -k 2\n")).unwrap();
        fs::write(&agent, "groups=$(corosync-cpgtool)\n").unwrap();
        let found = scripts(&paths, vec![agent.clone(), paths.at("/absent")]);
        assert_eq!(
            found.into_iter().map(|finding| finding.text).collect::<Vec<_>>(),
            [
                format!(
                    "line 1 of {} has 'corosync-cpgtool', which Systole lacks",
                    agent.display()
                ),
                format!(
                    "line 3 of {} has 'corosync-cfgtool -k', which Systole lacks",
                    job.display()
                ),
            ]
        );
    }
}
