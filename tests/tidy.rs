//! Checks project rules that the compiler cannot: crate layering, no I/O in the pure logic modules
//! ("cores"), a doc comment in every file, and valid paths in the documentation.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// The crates in layers, the lowest first. A crate may use those of lower layers only. For `wire` see `MAY_USE_WIRE`.
const LAYERS: &[&[&str]] = &[
    &["model", "wire"],
    &["cib", "corosync-conf"],
    &["exec", "pengine"],
    &["director", "dlm", "sbd"],
    &["agents"],
    &["membership", "lrmd", "crmd", "stonithd", "qdevice"],
    &["status"],
    &["pcs"],
    &["action", "procedure"],
    &["client", "import"],
    &["admin"],
    &["exporter"],
    &["web"],
    &["pcs-cli", "tools", "pcsd", "node", "lab"],
    &["sim", "ladder", "models", "parsers", "trials"],
    &["systole"],
];

/// The crates that may depend on `wire`: those that communicate with other processes, and the fuzz
/// targets.
const MAY_USE_WIRE: &[&str] =
    &["admin", "client", "lrmd", "node", "parsers", "pcs-cli", "pcsd", "tools"];

/// The crates that may depend on `dlm`: the program that runs it, the node daemon at the other end
/// of its socket, `dlm_tool` and the simulator. No library that other crates share is among them.
const MAY_USE_DLM: &[&str] = &["node", "sim", "systole", "tools"];

/// The names that the I/O-free code in `CORES` must not use, each with the reason.
const BANNED_IN_CORES: &[(&str, &str)] = &[
    ("tokio", "a core does no I/O"),
    ("std::net::Tcp", "a core opens no sockets"),
    ("std::net::Udp", "a core opens no sockets"),
    ("UnixStream", "a core opens no sockets"),
    ("std::fs", "a core opens no files"),
    ("std::process", "a core starts no processes"),
    ("std::thread", "a core starts no threads"),
    ("std::env", "a core reads no environment"),
    ("Instant::now", "a core is told the time"),
    ("SystemTime", "a core is told the time"),
    ("Timestamp::now", "a core is told the time"),
    ("ZonedDateTime::now", "a core is told the time"),
    ("thread_rng", "a core is told its random numbers"),
    ("HashMap", "order differs between runs: use BTreeMap"),
    ("HashSet", "order differs between runs: use BTreeSet"),
];

/// The source directories of pure logic ("cores"), which must do no I/O.
const CORES: &[&str] = &[
    "base/model/src",
    "cib/src",
    "base/corosync-conf/src",
    "manage/action/src",
    "manage/import/src",
    "manage/procedure/src",
    "pengine/src",
    "membership/src/core",
    "membership/src/key_change",
    "daemons/crmd/src/core",
    "lrmd/src/core",
    "daemons/stonithd/src/core",
    "daemons/sbd/src/core",
    "daemons/qdevice/src/core",
    "daemons/dlm/src/core",
    "daemons/node/src/core",
    "daemons/director/src/core",
];

fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

fn rust_files(directory: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut open = vec![directory.to_owned()];
    while let Some(directory) = open.pop() {
        let Ok(entries) = fs::read_dir(&directory) else { continue };
        for entry in entries.map(Result::unwrap) {
            let path = entry.path();
            let name = entry.file_name().to_string_lossy().into_owned();
            if path.is_dir() {
                if !name.starts_with("target") && !name.starts_with('.') {
                    open.push(path);
                }
            } else if path.extension().is_some_and(|e| e == "rs") {
                found.push(path);
            }
        }
    }
    found.sort();
    found
}

fn relative_path(path: &Path) -> String {
    path.strip_prefix(root()).unwrap_or(path).display().to_string()
}

/// Returns the crate names in a manifest's `[dependencies]`. Dev-dependencies are ignored, because
/// tests may use any crate.
fn dependencies_of(manifest: &str) -> Vec<String> {
    let mut inside = false;
    let mut found = Vec::new();
    for line in manifest.lines() {
        if line.starts_with('[') {
            inside = line.trim() == "[dependencies]";
        } else if inside && let Some(name) = line.split(['.', ' ', '=']).next() {
            found.push(name.trim().to_owned());
        }
    }
    found
}

fn directory_of(name: &str) -> PathBuf {
    let places =
        ["", "base", "daemons", "manage", "tests"].map(|group| root().join(group).join(name));
    let found = places.into_iter().find(|place| place.join("Cargo.toml").exists());
    assert!(found.is_some() || name == "systole", "there is no crate {name}");
    found.unwrap_or_else(root)
}

#[test]
fn crates_use_lower_layers_only() {
    let layers: BTreeMap<&str, usize> = LAYERS
        .iter()
        .enumerate()
        .flat_map(|(layer, crates)| crates.iter().map(move |name| (*name, layer)))
        .collect();
    let mut wrong = Vec::new();
    for (name, layer) in &layers {
        let manifest = directory_of(name).join("Cargo.toml");
        let text =
            fs::read_to_string(&manifest).unwrap_or_else(|e| panic!("{}: {e}", manifest.display()));
        for used in dependencies_of(&text) {
            let Some(layer_of_used) = layers.get(used.as_str()) else { continue };
            if used == "wire" {
                if !MAY_USE_WIRE.contains(name) {
                    wrong.push(format!("{name} uses wire, and is not in MAY_USE_WIRE"));
                }
            } else if used == "dlm" && !MAY_USE_DLM.contains(name) {
                wrong.push(format!("{name} uses dlm, and is not in MAY_USE_DLM; use exec::dlm"));
            } else if layer_of_used >= layer {
                wrong.push(format!("{name} uses {used}, which is not in a lower layer"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The scheduler's modules in dependency order. Each may use only earlier ones.
const SCHEDULER_PHASES: &[&str] = &[
    "basics",
    "state",
    "read",
    "constraints",
    "place",
    "actions",
    "order",
    "graph",
    "report",
    "excerpt",
];

#[test]
fn phases_of_the_scheduler_use_earlier_ones_only() {
    let mut wrong = Vec::new();
    for (position, phase) in SCHEDULER_PHASES.iter().enumerate() {
        for path in rust_files(&root().join("pengine/src").join(phase)) {
            let text = fs::read_to_string(&path).unwrap();
            for (number, line) in code_lines(&text) {
                for later in &SCHEDULER_PHASES[position + 1..] {
                    if line.contains(&format!("crate::{later}::")) {
                        wrong.push(format!("{}:{} uses {later}", relative_path(&path), number + 1));
                    }
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The maximum number of files in an import cycle within a crate.
const IMPORT_CYCLE_MAX: usize = 3;

#[test]
fn no_more_than_three_files_import_each_other_in_a_circle() {
    let (mut seen, mut wrong) = (0, Vec::new());
    for name in LAYERS.iter().copied().flatten() {
        let imports = Imports::of_crate(&directory_of(name).join("src"));
        seen += imports.imported.values().map(Vec::len).sum::<usize>();
        for circle in imports.circles().iter().filter(|circle| circle.len() > IMPORT_CYCLE_MAX) {
            wrong.push(format!("{name}: {}", circle.join(", ")));
        }
    }
    assert!(seen > 2_000, "only {seen} imports found");
    assert!(wrong.is_empty(), "files that import each other:\n{}", wrong.join("\n"));
}

/// The `use` declarations between the modules of a crate. All paths are relative to the crate root,
/// which is the empty path.
#[derive(Default)]
struct Imports {
    /// The paths that each module imports.
    imported: BTreeMap<String, Vec<String>>,
    /// The source path of each re-export (`pub use`).
    reexports: BTreeMap<String, String>,
}

impl Imports {
    fn of_crate(source: &Path) -> Self {
        let mut files = rust_files(source);
        let of_tests = ["tests.rs", "stories.rs", "testing.rs"];
        files.retain(|path| !of_tests.iter().any(|ending| relative_path(path).ends_with(ending)));
        let imported = files.iter().map(|path| (module_of(source, path), Vec::new())).collect();
        let mut imports = Self { imported, ..Self::default() };
        for path in &files {
            imports.read(&module_of(source, path), &fs::read_to_string(path).unwrap_or_default());
        }
        imports
    }

    fn read(&mut self, module: &str, text: &str) {
        for (at, _) in text.match_indices("use ") {
            // Skip indented declarations, which are inside a test module or a function.
            let before = text[..at].rsplit('\n').next().unwrap_or_default();
            let is_passed_on =
                before == "pub " || (before.starts_with("pub(") && before.ends_with(") "));
            if !before.is_empty() && !is_passed_on {
                continue;
            }
            let tree = text[at + "use ".len()..].split(';').next().unwrap_or_default();
            for name in names_in(tree) {
                let Some(name) = self.full_name(module, &name) else { continue };
                if is_passed_on {
                    let last = name.rsplit("::").next().unwrap_or_default();
                    self.reexports.insert(join(module, last), name);
                } else {
                    self.imported.entry(module.to_owned()).or_default().push(name);
                }
            }
        }
        for path in paths_in_code(text) {
            let name = self.full_name(module, path);
            self.imported.entry(module.to_owned()).or_default().extend(name);
        }
    }

    /// Resolves `name` to a path from the crate root, or returns `None` if it belongs to another
    /// crate.
    fn full_name(&self, module: &str, name: &str) -> Option<String> {
        let (first, rest) = name.split_once("::").unwrap_or((name, ""));
        match first {
            "crate" => Some(rest.to_owned()),
            "self" => Some(join(module, rest)),
            "super" => {
                let parent = module.rsplit_once("::").map_or("", |(parent, _)| parent);
                let is_further = rest.starts_with("super::");
                if is_further { self.full_name(parent, rest) } else { Some(join(parent, rest)) }
            }
            _ => self.imported.contains_key(&join(module, first)).then(|| join(module, name)),
        }
    }

    /// Returns the module that defines `name`, following re-exports.
    fn origin<'a>(&'a self, mut name: &'a str) -> &'a str {
        while let Some(from) = self.reexports.get(name) {
            name = from;
        }
        while !self.imported.contains_key(name) {
            name = name.rsplit_once("::").map_or("", |(module, _)| module);
        }
        name
    }

    /// Returns the direct and transitive dependencies of `module`.
    fn needed_by<'a>(&'a self, module: &'a str) -> BTreeSet<&'a str> {
        let (mut needed, mut open) = (BTreeSet::new(), vec![module]);
        while let Some(next) = open.pop() {
            for name in self.imported.get(next).into_iter().flatten() {
                let origin = self.origin(name);
                if origin != next && needed.insert(origin) {
                    open.push(origin);
                }
            }
        }
        needed
    }

    fn circles(&self) -> BTreeSet<Vec<&str>> {
        let needed: BTreeMap<&str, BTreeSet<&str>> =
            self.imported.keys().map(|module| (module.as_str(), self.needed_by(module))).collect();
        let need_each_other = |module: &str| {
            let others = needed[module].iter().copied();
            others
                .filter(|other| needed.get(other).is_some_and(|all| all.contains(module)))
                .collect()
        };
        needed.keys().map(|module| need_each_other(module)).collect()
    }
}

/// Returns the paths, such as `crate::a::b`, that appear in non-test code outside the top-level
/// `use` declarations.
fn paths_in_code(text: &str) -> Vec<&str> {
    let mut is_in_use = false;
    let mut paths = Vec::new();
    for (_, line) in code_lines(text) {
        is_in_use |=
            line.starts_with("use ") || (line.starts_with("pub") && line.contains(" use "));
        if !is_in_use {
            let words = line.split(|c: char| !c.is_alphanumeric() && c != '_' && c != ':');
            paths.extend(
                words.filter(|word| word.contains("::")).map(|word| word.trim_matches(':')),
            );
        }
        is_in_use &= !line.ends_with(';');
    }
    paths
}

#[test]
fn paths_in_code_count_as_imports() {
    let mut imports = Imports::default();
    imports.imported.extend(["", "a", "b"].map(|module| (module.to_owned(), Vec::new())));
    imports.read("a", "fn f() {\n    crate::b::g::<u8>();\n}\n");
    assert!(imports.circles().iter().all(Vec::is_empty));
    imports.read("b", "fn g() {\n    super::a::f();\n}\n");
    assert!(imports.circles().contains(&vec!["a", "b"]));
}

fn module_of(source: &Path, file: &Path) -> String {
    let path = file.strip_prefix(source).unwrap_or(file).with_extension("");
    let mut names: Vec<&str> = path.iter().filter_map(|name| name.to_str()).collect();
    names.pop_if(|last| ["lib", "main", "mod"].contains(last));
    names.join("::")
}

fn join(module: &str, name: &str) -> String {
    [module, name].into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join("::")
}

/// Expands a `use` tree into a flat list of paths.
fn names_in(tree: &str) -> Vec<String> {
    let tree = tree.trim();
    let (Some(open), Some(close)) = (tree.find('{'), tree.rfind('}')) else {
        let name = tree.split(" as ").next().unwrap_or(tree);
        return Some(name.to_owned()).filter(|name| !name.is_empty()).into_iter().collect();
    };
    let mut depth = 0;
    let parts = tree[open + 1..close].split(|letter| {
        depth += i32::from(letter == '{') - i32::from(letter == '}');
        letter == ',' && depth == 0
    });
    let outer = &tree[..open];
    parts
        .filter(|part| !part.trim().is_empty())
        .flat_map(names_in)
        .map(|name| format!("{outer}{name}"))
        .collect()
}

/// Returns the numbered lines of a file, without comments and test modules.
fn code_lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let end = text.lines().position(|line| line.trim() == "#[cfg(test)]").unwrap_or(usize::MAX);
    text.lines()
        .enumerate()
        .take_while(move |(number, _)| *number < end)
        .filter(|(_, line)| !line.trim_start().starts_with("//"))
}

fn is_test_file(path: &Path) -> bool {
    let text = relative_path(path);
    text.contains("/tests/")
        || text.starts_with("tests/")
        || text.ends_with("/tests.rs")
        || text.ends_with("testing.rs")
        || text.ends_with("simulation.rs")
}

#[test]
fn cores_do_no_io() {
    let mut wrong = Vec::new();
    for core in CORES {
        let files = rust_files(&root().join(core));
        assert!(!files.is_empty(), "no files found in {core}");
        for path in files {
            if is_test_file(&path) {
                continue;
            }
            let text = fs::read_to_string(&path).unwrap();
            for (number, line) in code_lines(&text) {
                for (word, why) in BANNED_IN_CORES {
                    if line.contains(word) {
                        wrong.push(format!(
                            "{}:{}: {word}: {why}",
                            relative_path(&path),
                            number + 1
                        ));
                    }
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The folders that get facts and return effects, each with the type and the module that route its
/// events.
const INNER_STATE_MACHINES: &[(&str, [&str; 2])] = &[
    ("daemons/crmd/src/core/remotes", ["Controller", "controller::"]),
    ("daemons/node/src/core/lockspaces", ["NodeCore", "node_core"]),
    ("daemons/node/src/core/remotes", ["NodeCore", "node_core"]),
    ("daemons/node/src/core/tickets", ["NodeCore", "node_core"]),
];

#[test]
fn inner_state_machines_do_not_name_their_router() {
    let mut wrong = Vec::new();
    for (folder, router) in INNER_STATE_MACHINES {
        let files = rust_files(&root().join(folder));
        assert!(files.len() > 3, "only {} files found in {folder}", files.len());
        for path in files.iter().filter(|path| !is_test_file(path)) {
            // `code_lines` would end at the declaration of a test module.
            for (number, line) in fs::read_to_string(path).unwrap().lines().enumerate() {
                if router.iter().any(|name| line.contains(name)) {
                    wrong.push(format!("{}:{}", relative_path(path), number + 1));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "add a fact or an effect instead:\n{}", wrong.join("\n"));
}

/// Calls that the `admin` library must leave to the programs that use it, each with the reason.
const BANNED_IN_LIBRARY: &[(&str, &str)] = &[
    ("print!", "the library reports progress to its observer"),
    ("println!", "the library reports progress to its observer"),
    ("dbg!", "the library reports progress to its observer"),
    ("stdout()", "the library reports progress to its observer"),
    ("stderr()", "the library reports progress to its observer"),
    ("stdin()", "the library takes its input from requests"),
    ("terminal::", "the library does not use a terminal"),
    ("Held::new", "the observer defers interrupts"),
    ("mem::forget", "the library frees its memory"),
    ("::leak(", "the library frees its memory"),
    (".leak()", "the library frees its memory"),
    ("process::exit", "the library returns an error"),
    ("process::abort", "the library returns an error"),
    ("env::var", "the caller describes the environment in `Host`"),
    ("env::args", "the caller describes the environment in `Host`"),
    ("from_environment", "the caller describes the environment in `Host`"),
    ("hosts::paths", "the caller describes the environment in `Host`"),
    ("Live::connect", "the caller describes the environment in `Host`"),
];

#[test]
fn the_library_does_not_print_leak_exit_or_read_the_environment() {
    let files = rust_files(&root().join("manage/admin/src"));
    assert!(files.len() > 10, "only {} files found", files.len());
    let mut wrong = Vec::new();
    for path in files.iter().filter(|path| !is_test_file(path)) {
        let text = fs::read_to_string(path).unwrap();
        for (number, line) in code_lines(&text) {
            for (call, reason) in BANNED_IN_LIBRARY.iter().filter(|(call, _)| line.contains(call)) {
                wrong.push(format!("{}:{}: {call}: {reason}", relative_path(path), number + 1));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn only_the_raft_module_uses_the_raft_crate() {
    let mut wrong = Vec::new();
    for path in rust_files(&root()) {
        let name = relative_path(&path);
        if name.starts_with("membership/src/raft/")
            || name.starts_with("membership/raft-proto/")
            || name == "tests/tidy.rs"
        {
            continue;
        }
        let text = fs::read_to_string(&path).unwrap();
        for (number, line) in code_lines(&text) {
            if line.contains("use raft::") || line.contains("eraftpb") {
                let other = line.contains("membership::raft");
                if !other {
                    wrong.push(format!("{name}:{}", number + 1));
                }
            }
        }
    }
    // Exempt `node` and the simulator. They import our `membership::raft`, so `use raft::` there
    // does not refer to the `raft` crate.
    wrong.retain(|place| !place.starts_with("daemons/node/") && !place.starts_with("tests/sim/"));
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn every_file_starts_with_a_module_comment() {
    let silent: Vec<String> = rust_files(&root())
        .iter()
        .filter(|path| !relative_path(path).contains("/generated/"))
        .filter(|path| !fs::read_to_string(path).unwrap().trim_start().starts_with("//!"))
        .map(|path| relative_path(path))
        .collect();
    assert!(silent.is_empty(), "no `//!` on the first line: {}", silent.join(", "));
}

/// Project jargon that must not appear in user-facing messages.
const OBSCURE: &[&str] = &[
    "(stale)",
    "the brain",
    "the hands",
    "still at it",
    "not candidates",
    "confirm them",
    "is void",
    "cluster's document",
];

#[test]
fn messages_contain_no_project_jargon() {
    let mut wrong = Vec::new();
    for path in rust_files(&root()).into_iter().filter(|path| !is_test_file(path)) {
        let text = fs::read_to_string(&path).unwrap();
        for (number, line) in code_lines(&text) {
            for word in OBSCURE.iter().filter(|word| line.contains(**word)) {
                wrong.push(format!("{}:{}: {word}", relative_path(&path), number + 1));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The ways to put text into a page without escaping it. `Render::render_to` writes raw HTML.
const UNESCAPED: &[&str] = &["PreEscaped", "fn render_to"];

#[test]
fn no_text_reaches_a_page_unescaped() {
    let mut wrong = Vec::new();
    for path in ["manage/web/src", "daemons/pcsd/src"]
        .iter()
        .flat_map(|name| rust_files(&root().join(name)))
    {
        let text = fs::read_to_string(&path).unwrap();
        for (number, line) in code_lines(&text) {
            for word in UNESCAPED.iter().filter(|word| line.contains(**word)) {
                wrong.push(format!("{}:{}: {word}", relative_path(&path), number + 1));
            }
        }
    }
    assert!(wrong.is_empty(), "build markup with `html!`:\n{}", wrong.join("\n"));
}

/// Returns `true` if the arguments of a logging macro format a value with `Debug`.
fn has_debug_output(arguments: &str) -> bool {
    let outside_strings: String = arguments.replace("\\\"", "").split('"').step_by(2).collect();
    let is_debug_field = |field: &str| field.trim_start().starts_with('?');
    outside_strings.split([',', '=']).any(is_debug_field)
        || arguments.contains(":?}")
        || arguments.contains(":#?}")
}

#[test]
fn log_lines_have_no_debug_output() {
    assert!(has_debug_output(r#"a = ?b, "x""#) && has_debug_output(r#""{a:?}""#));
    assert!(!has_debug_output(r#""is it off, ? {}", a()?"#));
    let mut wrong = Vec::new();
    for path in rust_files(&root()).into_iter().filter(|path| !is_test_file(path)) {
        let text = fs::read_to_string(&path).unwrap();
        let code = code_lines(&text).map(|(_, line)| line).collect::<Vec<_>>().join("\n");
        for (at, name) in ["info!(", "warn!(", "error!("].iter().flat_map(|n| code.match_indices(n))
        {
            let rest = &code[at + name.len()..];
            let mut depth = 1;
            let end = rest.find(|c| {
                depth += i32::from(c == '(') - i32::from(c == ')');
                depth == 0
            });
            let arguments = &rest[..end.unwrap_or(rest.len())];
            if has_debug_output(arguments) {
                wrong.push(format!("{}: {name}{arguments})", relative_path(&path)));
            }
        }
    }
    assert!(wrong.is_empty(), "use `Display` or the level debug:\n{}", wrong.join("\n"));
}

/// Code patterns that indicate a duplicated helper, each with the files that may contain it.
const UNIQUE_HELPERS: &[(&str, &[&str])] = &[
    ("Error::source(", &[]),
    ("fn base_id(id", &["base/model/src/instance.rs"]),
    ("struct Now ", &["base/model/src/time.rs"]),
    ("strsim::", &["base/model/src/nearest.rs"]),
    // Some of these files replace a path and sync its directory. The others rename files that need
    // not survive a power loss.
    (
        "fs::rename(",
        &[
            "base/exec/src/files.rs",
            "manage/client/src/replace.rs",
            "daemons/qdevice/src/certificates/mod.rs",
            "membership/src/raft/log_store.rs",
            "membership/src/heartbeat/staged.rs",
            "daemons/node/src/shell/bootstrap.rs",
            "base/exec/src/log/file.rs",
            "daemons/node/src/shell/event_writer.rs",
            "daemons/pcsd/src/upkeep/runner.rs",
            "lrmd/src/shell.rs",
            "lrmd/src/state_files.rs",
            "daemons/node/src/shell/move_over.rs",
        ],
    ),
];

#[test]
fn small_helpers_are_not_written_again() {
    let mut wrong = Vec::new();
    for path in rust_files(&root()).into_iter().filter(|path| !is_test_file(path)) {
        let (name, text) = (relative_path(&path), fs::read_to_string(&path).unwrap());
        for (number, line) in code_lines(&text) {
            for (words, homes) in UNIQUE_HELPERS {
                if line.contains(words) && !homes.contains(&name.as_str()) {
                    wrong.push(format!("{name}:{}: {words}", number + 1));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "use what `model` or `exec::files` has:\n{}", wrong.join("\n"));
}

#[test]
fn no_build_needs_protoc() {
    let locked = fs::read_to_string(root().join("Cargo.lock")).unwrap();
    assert!(locked.contains("name = \"raft-proto\""));
    for name in ["protobuf-build", "protobuf-src"] {
        assert!(!locked.contains(&format!("name = \"{name}\"")), "{name} runs or compiles protoc");
    }
}

#[test]
fn the_unit_of_the_node_daemon_has_the_name_that_agents_order_themselves_by() {
    let link = fs::read_link(root().join("daemons/pcsd/units/corosync.service")).unwrap();
    assert_eq!(link, Path::new("pacemaker.service"));
}

#[test]
fn the_tests_of_a_module_are_in_its_module_tests() {
    let is_misplaced = |name: &String| {
        let is_named_so = name.ends_with("_tests.rs") || name.ends_with("_stories.rs");
        is_named_so && !name.contains("tests/")
    };
    let all = rust_files(&root());
    let wrong: Vec<String> =
        all.iter().map(|path| relative_path(path)).filter(is_misplaced).collect();
    assert!(wrong.is_empty(), "see CONTRIBUTING.md for their place: {}", wrong.join(", "));
}

#[test]
fn no_source_file_has_markers_of_unfinished_work() {
    let marks = [
        concat!("FIX", "ME"),
        concat!("XX", "X"),
        concat!("todo", "!("),
        concat!("unimpl", "emented!("),
    ];
    let mut wrong = Vec::new();
    for path in rust_files(&root()) {
        let text = fs::read_to_string(&path).unwrap();
        for (number, line) in text.lines().enumerate() {
            if marks.iter().any(|mark| line.contains(mark)) {
                wrong.push(format!("{}:{}: {}", relative_path(&path), number + 1, line.trim()));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn golden_cases_are_complete() {
    let cases = root().join("tests/golden");
    let mut wrong = Vec::new();
    for entry in fs::read_dir(&cases).unwrap().map(Result::unwrap) {
        let directory = entry.path();
        if !directory.is_dir() {
            continue;
        }
        for file in ["about.txt", "cib.xml", "expected.txt"] {
            if !directory.join(file).exists() {
                wrong.push(format!("{} lacks {file}", relative_path(&directory)));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Returns the repository paths that appear in backticks in a documentation page.
fn paths_in(page: &str) -> impl Iterator<Item = &str> {
    let top_folders = ["/src", "/tests", "/core"];
    page.split('`').skip(1).step_by(2).filter(move |word| {
        let plain = word.bytes().all(|b| b.is_ascii_alphanumeric() || b"/._-".contains(&b));
        let ours = word.contains('/') && !word.starts_with(['/', '.']);
        plain
            && ours
            && (word.ends_with(".rs")
                || word.ends_with(".txt")
                || top_folders.iter().any(|folder| word.ends_with(folder)))
    })
}

#[test]
fn files_named_in_the_documentation_exist() {
    let mut pages = vec![root().join("ARCHITECTURE.md"), root().join("CONTRIBUTING.md")];
    pages.extend(fs::read_dir(root().join("docs")).unwrap().map(|entry| entry.unwrap().path()));
    pages.retain(|page| page.extension().is_some_and(|ending| ending == "md"));
    let mut seen = 0;
    let mut missing = Vec::new();
    for page in &pages {
        let text = fs::read_to_string(page).unwrap();
        for path in paths_in(&text) {
            seen += 1;
            if !root().join(path).exists() {
                missing.push(format!("{}: {path}", relative_path(page)));
            }
        }
    }
    assert!(seen > 50, "only {seen} paths found");
    assert!(missing.is_empty(), "{}", missing.join("\n"));
}

/// Returns the anchors that mdBook and GitHub give to the headings of a page.
fn anchors_of(page: &str) -> Vec<String> {
    let anchor = |heading: &str| {
        let is_kept = |letter: &char| letter.is_alphanumeric() || " -_".contains(*letter);
        heading.chars().filter(is_kept).collect::<String>().replace(' ', "-").to_lowercase()
    };
    let headings = page.lines().filter(|line| line.starts_with('#'));
    headings.map(|line| anchor(line.trim_start_matches('#').trim())).collect()
}

#[test]
fn the_book_has_every_page_and_all_links_resolve() {
    let docs = root().join("docs");
    let contents = fs::read_to_string(docs.join("SUMMARY.md")).unwrap();
    let mut pages =
        ["README.md", "ARCHITECTURE.md", "CONTRIBUTING.md"].map(|name| root().join(name)).to_vec();
    let mut faults = Vec::new();
    for name in fs::read_dir(&docs).unwrap().map(|entry| entry.unwrap().file_name()) {
        let name = name.into_string().unwrap();
        if name.ends_with(".md") {
            if name != "SUMMARY.md" && !contents.contains(&format!("({name})")) {
                faults.push(format!("docs/SUMMARY.md lacks {name}"));
            }
            pages.push(docs.join(name));
        }
    }
    for page in &pages {
        let text = fs::read_to_string(page).unwrap();
        let links = text.split("](").skip(1).filter_map(|rest| Some(rest.split_once(')')?.0));
        for link in links.filter(|link| !link.contains("://")) {
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() { page.clone() } else { page.with_file_name(file) };
            let has_anchor = |text: String| anchors_of(&text).iter().any(|one| one == anchor);
            let resolves = match anchor {
                "" => target.exists(),
                _ => fs::read_to_string(&target).is_ok_and(has_anchor),
            };
            if !resolves {
                faults.push(format!("{}: {link}", relative_path(page)));
            }
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}
