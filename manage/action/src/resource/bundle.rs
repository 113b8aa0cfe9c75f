//! The actions that change bundles.

use pcs::resource::bundle::{self, Request};

use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("resource", "bundle create", parse_create, "<id> container <type> <options> [network <options>] [port-map <options>]... [storage-map <options>]... [meta <options>] [--disabled] [--wait[=<n>]] [--force]", "Create a bundle").also("-f"),
    command("resource", "bundle update", parse_update, "<id> [container <options>] [network <options>] [port-map (add <options>) | (delete <id>...)]... [storage-map ...]... [meta <options>] [--wait[=<n>]] [--force]", "Change a bundle").also("-f"),
    command("resource", "bundle reset", parse_reset, "<id> container <options> ... [--disabled] [--wait[=<n>]] [--force]", "Replace all settings of a bundle").also("-f"),
];

const KEYWORDS: [&str; 5] = ["meta", "container", "network", "port-map", "storage-map"];

/// Splits the arguments at keywords. Fails if a keyword is not followed by any option.
fn sections(input: &Input<'_>, words: &[String]) -> Parsed<(String, Sections)> {
    let (id, rest) = input.first(words)?;
    let sections = Sections::split(rest, &KEYWORDS);
    let [] = input.exactly(&sections.first)?;
    match KEYWORDS.into_iter().find(|keyword| sections.each(keyword).iter().any(Vec::is_empty)) {
        Some(keyword) => fail(format!("No {keyword} options specified")),
        None => Ok((id, sections)),
    }
}

/// Appends each port or storage map after `keywords`.
fn with_maps(line: CommandLine, keywords: &[&str], field: &str, maps: &[Options]) -> CommandLine {
    maps.iter().fold(line, |line, map| {
        keywords.iter().copied().fold(line, CommandLine::keyword).some_pairs(field, map)
    })
}

fn to_pairs(maps: &[Options]) -> Vec<pcs::nvset::Pairs> {
    maps.iter().map(|map| map.to_vec()).collect()
}

/// Creates a bundle, which runs containers.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BundleCreate {
    pub bundle: String,
    /// `docker` or `podman`.
    pub container_type: String,
    /// The options of the containers, such as `image` and `replicas`.
    pub container: Options,
    #[serde(default)]
    pub network: Options,
    /// The options of each port map.
    #[serde(default)]
    pub ports: Vec<Options>,
    /// The options of each storage map.
    #[serde(default)]
    pub storage: Vec<Options>,
    #[serde(default)]
    pub meta: Options,
    #[serde(default)]
    pub disabled: bool,
}

/// Parses the arguments of `create` and `reset`. `container` are the options of the containers.
fn parse_settings(
    input: &mut Input<'_>,
    bundle: String,
    sections: &Sections,
    container: &[String],
) -> Parsed<BundleReset> {
    let maps = |keyword| {
        sections.each(keyword).iter().map(|words| words::options(words)).collect::<Parsed<_>>()
    };
    Ok(BundleReset {
        bundle,
        container: input.modern_options(container)?,
        network: sections.options("network")?,
        ports: maps("port-map")?,
        storage: maps("storage-map")?,
        meta: sections.options("meta")?,
        disabled: input.has("--disabled"),
    })
}

fn parse_create(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (id, sections) = sections(input, words)?;
    let words = sections.flat("container");
    let (container_type, options) = words::optional_name(&words);
    let BundleReset { bundle, container, network, ports, storage, meta, disabled } =
        parse_settings(input, id, &sections, options)?;
    let container_type = container_type.unwrap_or_default();
    Ok(BundleCreate { bundle, container_type, container, network, ports, storage, meta, disabled }
        .into())
}

impl BundleCreate {
    fn settings(&self) -> BundleReset {
        let Self { bundle, container, network, ports, storage, meta, disabled, .. } = self.clone();
        BundleReset { bundle, container, network, ports, storage, meta, disabled }
    }
}

impl Definition for BundleCreate {
    fn title(&self) -> String {
        format!("Create the bundle {}", self.bundle)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs("resource bundle create").name("bundle", &self.bundle).keyword("container");
        let line = line.reserving(&KEYWORDS).name("container_type", &self.container_type);
        self.settings().append_to(line.pairs(&self.container))
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        let request =
            Request { container_type: self.container_type.clone(), ..self.settings().request() };
        bundle::create(env, &self.bundle, &request, force)
    }
}

/// Replaces all settings of a bundle. Its resource and the type of its containers stay.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BundleReset {
    pub bundle: String,
    pub container: Options,
    #[serde(default)]
    pub network: Options,
    #[serde(default)]
    pub ports: Vec<Options>,
    #[serde(default)]
    pub storage: Vec<Options>,
    #[serde(default)]
    pub meta: Options,
    #[serde(default)]
    pub disabled: bool,
}

fn parse_reset(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (id, sections) = sections(input, words)?;
    parse_settings(input, id, &sections, &sections.flat("container")).map(Action::from)
}

impl BundleReset {
    /// Appends all settings but those of the containers.
    fn append_to(&self, line: CommandLine) -> CommandLine {
        let line =
            with_maps(line.section("network", &self.network), &["port-map"], "ports", &self.ports);
        let line = with_maps(line, &["storage-map"], "storage", &self.storage);
        line.section("meta", &self.meta).flag("--disabled", self.disabled)
    }

    fn request(&self) -> Request {
        Request {
            container: self.container.modern(),
            network: self.network.to_vec(),
            ports: to_pairs(&self.ports),
            storage: to_pairs(&self.storage),
            meta: self.meta.to_vec(),
            disabled: self.disabled,
            ..Request::default()
        }
    }
}

impl Definition for BundleReset {
    fn title(&self) -> String {
        format!("Replace the settings of {}", self.bundle)
    }

    fn print(&self, _: &Element) -> CommandLine {
        self.append_to(
            pcs("resource bundle reset")
                .name("bundle", &self.bundle)
                .section("container", &self.container),
        )
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        bundle::reset(env, &self.bundle, &self.request(), force)
    }
}

/// Changes a bundle. An empty value removes an option.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BundleUpdate {
    pub bundle: String,
    #[serde(default)]
    pub container: Options,
    #[serde(default)]
    pub network: Options,
    /// The options of each port map to add.
    #[serde(default)]
    pub ports: Vec<Options>,
    /// The ids of the port maps to remove.
    #[serde(default)]
    pub removed_ports: Vec<String>,
    /// The options of each storage map to add.
    #[serde(default)]
    pub storage: Vec<Options>,
    /// The ids of the storage maps to remove.
    #[serde(default)]
    pub removed_storage: Vec<String>,
    #[serde(default)]
    pub meta: Options,
}

/// Parses `add OPTIONS` and `remove ID…` after `port-map` or `storage-map`.
fn parse_map_changes(sections: &Sections, keyword: &str) -> Parsed<(Vec<Options>, Vec<String>)> {
    let (mut added, mut removed) = (Vec::new(), Vec::new());
    for words in sections.each(keyword) {
        match (words[0].as_str(), &words[1..]) {
            ("add", rest @ [_, ..]) => added.push(words::options(rest)?),
            ("remove" | "delete", rest @ [_, ..]) => removed.extend_from_slice(rest),
            _ => {
                return fail(format!(
                    "When using '{keyword}' you must specify either 'add' and options or either of 'delete' or 'remove' and id(s)"
                ));
            }
        }
    }
    Ok((added, removed))
}

fn parse_update(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (bundle, sections) = sections(input, words)?;
    let (ports, removed_ports) = parse_map_changes(&sections, "port-map")?;
    let (storage, removed_storage) = parse_map_changes(&sections, "storage-map")?;
    let container = input.modern_options(&sections.flat("container"))?;
    let (network, meta) = (sections.options("network")?, sections.options("meta")?);
    Ok(BundleUpdate {
        bundle,
        container,
        network,
        ports,
        removed_ports,
        storage,
        removed_storage,
        meta,
    }
    .into())
}

impl Definition for BundleUpdate {
    fn title(&self) -> String {
        format!("Change the bundle {}", self.bundle)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs("resource bundle update").name("bundle", &self.bundle).reserving(&KEYWORDS);
        let mut line = line.section("container", &self.container).section("network", &self.network);
        for (keyword, (field, added), (removed_field, removed)) in [
            ("port-map", ("ports", &self.ports), ("removed_ports", &self.removed_ports)),
            ("storage-map", ("storage", &self.storage), ("removed_storage", &self.removed_storage)),
        ] {
            line = with_maps(line, &[keyword, "add"], field, added);
            if !removed.is_empty() {
                line = line.keyword(keyword).list("remove", removed_field, removed);
            }
        }
        line.section("meta", &self.meta)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        let request = Request {
            container: self.container.modern(),
            network: self.network.to_vec(),
            ports: to_pairs(&self.ports),
            removed_ports: self.removed_ports.clone(),
            storage: to_pairs(&self.storage),
            removed_storage: self.removed_storage.clone(),
            meta: self.meta.to_vec(),
            ..Request::default()
        };
        bundle::update(env, &self.bundle, &request, force)
    }
}
