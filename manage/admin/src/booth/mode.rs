//! Decides from booth's files whether a ticket is manual, and so never expires.
//!
//! boothd grants a manual ticket with the same arguments as an automatic one, but never renews it,
//! and its `expires` has already passed. Only the files tell it from a delayed automatic grant. If
//! they leave a doubt, the ticket expires: that can stop a service, but cannot run it on two sites.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use model::Paths;
use nix::unistd::{Group, User};
use pcs::booth::Config;
use pcs::cluster::protocol::{SUPERUSER, USERS_GROUP};
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use super::BoothError;
use super::files::{parse, read_text};

/// The attribute of a ticket in which boothd names itself. booth 1.0 does not set it.
pub const DAEMON_ATTRIBUTE: &str = "booth-cfg-name";

/// The mode of a ticket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mode {
    Automatic,
    Manual,
}

/// The reason why the mode of a ticket is unknown.
#[derive(Debug, thiserror::Error)]
pub(super) enum Doubt<'a> {
    #[error("{0}")]
    Unreadable(&'a BoothError),
    #[error("booth does not start with '{}': {message}", path.display())]
    Invalid { path: &'a Path, message: pcs::message::BoothMessage },
    #[error("the booth configuration in /etc/booth is missing, or does not list the ticket")]
    UnknownTicket,
    #[error("it is manual in '{}', but not in '{}'", manual.display(), automatic.display())]
    Disagreement { manual: &'a Path, automatic: &'a Path },
    #[error(
        "booth granted the ticket in automatic mode, or booth's configuration was changed after \
         the ticket was granted"
    )]
    GrantedAsAutomatic,
}

impl Doubt<'_> {
    /// Returns the warning for a ticket that is manual, or may be.
    pub(super) fn problem(&self, ticket: &str) -> Problem {
        let message = text!(
            "ticket {ticket} expires here even in manual mode: {doubt}",
            ticket = Text::ticket(ticket),
            doubt = Text::quote(self)
        );
        let remedy = if matches!(self, Self::GrantedAsAutomatic) {
            "Revoke the ticket, restart booth on all sites and arbitrators, and grant it again"
        } else {
            "Correct the files in /etc/booth. If the ticket is manual and has expired, revoke it \
             and grant it again"
        };
        let subject = Subject::Ticket(ticket.to_owned());
        Problem::new(ProblemKind::BoothSetting, Severity::Warning, subject, message)
            .with_remedy(Remedy::manual(remedy))
    }
}

/// All configurations in booth's directory, by path.
#[derive(Debug)]
pub struct TicketModes {
    files: Vec<(PathBuf, Result<Config, BoothError>)>,
}

impl TicketModes {
    /// Reads the files with the rights of this process.
    pub fn read(paths: &Paths) -> Self {
        let entries = fs::read_dir(paths.booth_dir()).into_iter().flatten().flatten();
        let mut all: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
        all.retain(|path| path.extension().is_some_and(|extension| extension == "conf"));
        all.sort();
        let read = |path: PathBuf| {
            let config = match read_text(&path) {
                Ok(text) => parse(&text, &path.display()),
                Err(error) => Err(BoothError::Read { path: path.clone(), error }),
            };
            (path, config)
        };
        Self { files: all.into_iter().map(read).collect() }
    }

    /// Reads the files as a grant does. boothd reads its own file as root, but runs `crm_ticket` as
    /// its `site-user`.
    pub(super) fn read_as_daemon(paths: &Paths) -> Self {
        let mut modes = Self::read(paths);
        for (path, result) in &mut modes.files {
            let Ok(config) = &*result else { continue };
            let user = config.values("site-user").last().unwrap_or(SUPERUSER);
            let group = config.values("site-group").last().unwrap_or(USERS_GROUP);
            let needs = [(paths.booth_dir(), 0o5), (path.clone(), 0o4)];
            let closed = needs.into_iter().find(|(path, bits)| denies(path, *bits, user, group));
            if let Some((path, _)) = closed {
                let user = user.to_owned();
                *result = Err(BoothError::ClosedToDaemon { path, user });
            }
        }
        modes
    }

    /// Returns `true` if the files prove that `ticket` is manual for the boothd named `daemon`.
    /// Without that name, all files count.
    pub fn is_manual(&self, daemon: Option<&str>, ticket: &str) -> bool {
        matches!(self.mode(daemon, ticket), Ok(Mode::Manual))
    }

    pub(super) fn mode(&self, daemon: Option<&str>, ticket: &str) -> Result<Mode, Doubt<'_>> {
        let (mut manual, mut automatic) = (None, None);
        for (path, config) in &self.files {
            // A file that cannot be read may give its daemon any name.
            let config = config.as_ref().map_err(Doubt::Unreadable)?;
            let stem = path.file_stem().and_then(|stem| stem.to_str()).unwrap_or_default();
            if daemon.is_some_and(|daemon| daemon != config.daemon_name(stem)) {
                continue;
            }
            let path = path.as_path();
            config.validate().map_err(|message| Doubt::Invalid { path, message })?;
            if config.is_manual(ticket) {
                manual = Some(path);
            } else if config.has_ticket(ticket) {
                automatic = Some(path);
            }
        }
        match (manual, automatic) {
            (Some(manual), Some(automatic)) => Err(Doubt::Disagreement { manual, automatic }),
            (Some(_), None) => Ok(Mode::Manual),
            (None, Some(_)) => Ok(Mode::Automatic),
            (None, None) => Err(Doubt::UnknownTicket),
        }
    }
}

/// Returns a warning for each manual ticket of the instance `name` that would expire.
pub(crate) fn problems(paths: &Paths, name: &str, config: &Config) -> Vec<Problem> {
    let modes = TicketModes::read_as_daemon(paths);
    let daemon = Some(config.daemon_name(name));
    let manual = config.ticket_names().filter(|ticket| config.is_manual(ticket));
    manual.filter_map(|ticket| Some(modes.mode(daemon, ticket).err()?.problem(ticket))).collect()
}

/// Returns `true` if the mode of `path` denies one of the permission `bits` to `user` and `group`.
fn denies(path: &Path, bits: u32, user: &str, group: &str) -> bool {
    let (Ok(about), Ok(Some(user))) = (fs::metadata(path), User::from_name(user)) else {
        return false;
    };
    let gid = Group::from_name(group).ok().flatten().map(|group| group.gid.as_raw());
    let shift = if about.uid() == user.uid.as_raw() {
        6
    } else if Some(about.gid()) == gid {
        3
    } else {
        0
    };
    !user.uid.is_root() && (about.mode() >> shift) & bits != bits
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    const MANUAL: &[u8] = b"# caf\xe9\nticket = \"T\" # the shop\n  mode = manual\n";
    const AUTOMATIC: &[u8] = b"ticket = \"T\" # the shop\n";

    fn host(files: &[(&str, &[u8])]) -> (tempfile::TempDir, Paths) {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        fs::create_dir_all(paths.booth_dir()).unwrap();
        for (name, text) in files {
            fs::write(paths.booth_dir().join(name), text).unwrap();
        }
        (root, paths)
    }

    fn mode(files: &[(&str, &[u8])], daemon: Option<&str>) -> Result<Mode, String> {
        let (_root, paths) = host(files);
        TicketModes::read(&paths).mode(daemon, "T").map_err(|doubt| doubt.to_string())
    }

    #[test]
    fn the_file_of_the_named_daemon_decides() {
        let renamed = [b"name = geo # far\n".as_slice(), MANUAL].concat();
        let files = [("booth.conf", renamed.as_slice()), ("other.conf", AUTOMATIC)];
        assert_eq!(mode(&files, Some("geo")), Ok(Mode::Manual));
        assert_eq!(mode(&files, Some("other")), Ok(Mode::Automatic));
        assert!(mode(&files, Some("booth")).unwrap_err().contains("is missing"));
        assert!(mode(&files, None).unwrap_err().contains("but not in"));
        assert_eq!(mode(&[("geo.conf", MANUAL)], None), Ok(Mode::Manual));
    }

    #[test]
    fn a_missing_or_broken_file_leaves_a_doubt() {
        let doubt = |files: &[(&str, &[u8])]| mode(files, Some("booth")).unwrap_err();
        assert!(doubt(&[]).contains("is missing"));
        let defaults = b"ticket = __defaults__\nmode = manual\n".as_slice();
        assert!(doubt(&[("booth.conf", defaults)]).contains("does not list the ticket"));
        let twice = [MANUAL, AUTOMATIC].concat();
        assert!(doubt(&[("booth.conf", twice.as_slice())]).contains("does not start"));
        let broken = b"name geo".as_slice();
        assert!(doubt(&[("booth.conf", MANUAL), ("x.conf", broken)]).contains("unable to parse"));
    }

    #[test]
    fn a_manual_ticket_in_a_file_that_the_daemon_cannot_read_is_reported() {
        let text = "site-user = nobody\nticket = T\nmode = manual\nticket = A\n";
        let (_root, paths) = host(&[("booth.conf", text.as_bytes())]);
        let set_mode =
            |path, mode| fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
        set_mode(paths.booth_dir(), 0o755);
        let found = |mode| {
            set_mode(paths.booth_dir().join("booth.conf"), mode);
            problems(&paths, "booth", &Config::parse(text).unwrap())
        };
        assert!(found(0o644).is_empty());
        let [problem] = &found(0o600)[..] else { panic!("only T is manual") };
        assert!(problem.message.contains("user nobody cannot read"), "{}", problem.message);
    }
}
