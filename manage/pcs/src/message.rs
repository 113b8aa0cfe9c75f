//! The messages that commands report, with their texts.

mod booth;
mod rename;

pub use booth::BoothMessage;
pub(crate) use booth::TICKET_OPTIONS;
pub use rename::RenameMessage;
use serde::Serialize;

use crate::removal_text::{References, text_of_dependants, text_of_references};
use crate::shared_storage::Mismatch;
use crate::text::{FORCE_MARK, FORCE_NOTE};
use crate::text::{
    allowed_options, allowed_values, indented, keyword_list, kinds_of, of_member,
    one_of_deprecated, option_word, option_word_plain, plural, quoted, quoted_all, quoted_in_order,
    quoted_or, quoted_with, use_instead, with_kind,
};

/// An error, warning or note that a command reports. In JSON, the variant name is the code and the
/// fields are the payload.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, thiserror::Error)]
#[serde(tag = "code", content = "payload", rename_all = "SCREAMING_SNAKE_CASE")]
#[allow(missing_docs, reason = "each text says what its message and fields are")]
pub enum Message {
    #[error("CIB has been upgraded to the latest schema version.")]
    CibUpgraded,
    #[error("Cluster CIB has been upgraded to latest version")]
    ClusterCibUpgraded,

    #[error("missing key in '{text}' option")]
    TargetAttributeMissing { text: String },
    #[error("missing value of '{text}' option")]
    TargetValueMissing { text: String },
    #[error("'{kind}' is not an allowed type for '{text}', use attrib, node, regexp")]
    InvalidTargetKind { kind: String, text: String },
    #[error("'{id}' is a fence device, which this action does not accept")]
    NotForFenceDevice { id: String },
    #[error("unable to find a resource/clone/group: {id}")]
    UnableToRelocate { id: String, near: Option<String> },
    #[error("a fencing level can only contain fence devices")]
    LevelNeedsFenceDevices,

    // --- ids and names ---
    #[error("{what} cannot be empty")]
    EmptyId { what: String },
    #[error("invalid {what} '{id}', '{character}' is not a valid {}character for a {what}", if *.first { "first " } else { "" })]
    InvalidId { id: String, what: String, character: char, first: bool },
    #[error("'{id}' already exists")]
    IdAlreadyExists { id: String },
    #[error("{}'{id}' does not exist", kinds_of(.kinds))]
    IdNotFound { id: String, kinds: Vec<String>, near: Option<String> },
    #[error("'{id}' is not a {}", kinds_of(.expected).trim_end())]
    IdOfOtherKind { id: String, expected: Vec<String> },

    #[error("'{id}' is {} {kind}, descriptions are only supported for {}", if kind.starts_with("ACL") { "an" } else { "a" }, .described.join(" / "))]
    CannotBeDescribed { id: String, kind: String, described: Vec<String> },

    // --- options ---
    #[error("invalid {} {}, {}", option_word(.kind, .names), quoted(.names), allowed_options(.allowed))]
    InvalidOptions { names: Vec<String>, allowed: Vec<String>, kind: String, near: Option<String> },
    #[error(
        "If {kind} option '{option}' is specified, {kind} option '{other}' must be specified as well"
    )]
    OptionNeedsOther { kind: String, option: String, other: String },
    #[error("required {} {} {} missing", option_word_plain(.kind, .names.len()), quoted(.names), plural(.names.len(), "is", "are"))]
    RequiredOptionsMissing { names: Vec<String>, kind: String },
    #[error("'{value}' is not a valid {name} value, use {}", allowed_values(.choices, .words.as_deref()))]
    InvalidOptionValue { name: String, value: String, choices: Vec<String>, words: Option<String> },
    #[error("{} has to be specified", one_of_deprecated(.kind, .names, .deprecated))]
    RequiredOneOf { names: Vec<String>, deprecated: Vec<String>, kind: String },
    #[error("{} is deprecated and might be removed in a future release, therefore it should not be used{}", with_kind(.kind, &format!("option '{name}'")), use_instead(.replaced_by))]
    DeprecatedOption { name: String, replaced_by: Vec<String>, kind: String },
    #[error("{name} cannot be empty")]
    ParameterEmpty { name: String },
    #[error("Clone option '{option}' is not compatible with '{agent}' resource agent{}", of_member(.resource.as_deref(), .group.as_deref()))]
    CloneOptionIncompatible {
        option: String,
        agent: String,
        resource: Option<String>,
        group: Option<String>,
    },
    #[error(
        "changing a monitor operation interval from {from} to {to} to make the operation unique"
    )]
    MonitorIntervalChanged { from: String, to: String },
    #[error("invalid score '{score}', use integer or INFINITY or -INFINITY")]
    InvalidScore { score: String },
    #[error("Value '{value}' of option '{name}' is not unique across '{agent}' resources. Following resources are configured with the same value of the instance attribute: {}", quoted(.resources))]
    ValueNotUnique { name: String, value: String, agent: String, resources: Vec<String> },
    #[error("Value {} of options {} (group '{group}') is not unique across '{agent}' resources. Following resources are configured with the same values of the instance attributes: {}", quoted_in_order(.values), quoted_in_order(.names), quoted(.resources))]
    ValuesNotUnique {
        group: String,
        names: Vec<String>,
        values: Vec<String>,
        agent: String,
        resources: Vec<String>,
    },

    // --- agents ---
    #[error(
        "Invalid resource agent name '{name}'. Use standard:provider:type when standard is 'ocf' or standard:type otherwise. List of standards and providers can be obtained by using commands 'pcs resource standards' and 'pcs resource providers'."
    )]
    InvalidResourceAgentName { name: String },
    #[error(
        "Invalid stonith agent name '{name}'. Agent name cannot contain the ':' character, do not use the 'stonith:' prefix. List of agents can be obtained by using command 'pcs stonith list'."
    )]
    InvalidStonithAgentName { name: String },
    #[error("Assumed agent name '{name}' (deduced from '{entered}')")]
    AgentNameGuessed { name: String, entered: String },
    #[error("Unable to find agent '{name}', try specifying its full name")]
    AgentNameGuessNone { name: String, near: Vec<String> },
    #[error("Multiple agents match '{name}', please specify full name: {}", quoted_or(.agents))]
    AgentNameGuessSeveral { name: String, agents: Vec<String> },
    #[error("Agent '{agent}' is not installed or does not provide valid metadata: {reason}")]
    UnableToGetAgentMetadata { agent: String, reason: String, near: Vec<String> },
    #[error("Validation result from agent{}:\n{}", FORCE_NOTE, indented(.output))]
    AgentValidation { agent: String, output: Vec<String> },
    #[error(
        "Validating resource options using the resource agent itself is enabled by default and produces warnings. In a future version, this might be changed to errors. Specify --agent-validation to switch to the future behavior."
    )]
    AgentValidationOnlyWarns,
    #[error("The resource was misconfigured before the update, therefore agent self-validation will not be run for the updated configuration. Validation output of the original configuration:\n{}", indented(.output))]
    MisconfiguredBefore { output: Vec<String> },

    #[error(
        "Utilization attributes configuration has no effect until cluster property option 'placement-strategy' is set to one of the values: 'balanced', 'minimal', 'utilization'"
    )]
    UtilizationWithoutEffect,

    // --- properties ---
    #[error("Cannot remove {} {}, {} not present in property set '{set}'", plural(.names.len(), "property", "properties"), quoted(.names), plural(.names.len(), "it is", "they are"))]
    CannotRemoveProperty { names: Vec<String>, set: String },
    #[error(
        "Setting property stonith-enabled to {value} leaves the cluster with no enabled means to fence nodes, resulting in the cluster not being able to recover from certain failure conditions"
    )]
    StonithDisabledByProperty { value: String },
    #[error(
        "Shared storage needs fencing: '{resource}' will not start, no node can mount a shared file system, and after the loss of a node the mounted ones wait for 'pcs stonith confirm'"
    )]
    SharedStorageWithoutFencing { resource: String },
    #[error("This command cannot be used for renaming a cluster, use 'pcs cluster rename'")]
    UseClusterRename,
    #[error(
        "fencing-watchdog-timeout / stonith-watchdog-timeout cannot be unset or set to 0 while SBD is enabled without devices"
    )]
    WatchdogTimeoutCannotBeUnset,
    #[error(
        "fencing-watchdog-timeout / stonith-watchdog-timeout can only be unset or set to 0 while SBD is disabled"
    )]
    WatchdogTimeoutWithoutSbd,

    // --- operations ---
    #[error("multiple specification of the same operation with the same interval:\n{}", .duplicates.join("\n"))]
    OperationIntervalDuplication { duplicates: Vec<String> },

    // --- creating resources ---
    #[error(
        "This command does not accept stonith resource. Use 'pcs stonith create' command instead."
    )]
    UseStonithCreate,
    #[error("This command does not accept stonith resource.")]
    StonithNotAccepted,
    #[error("Meta attributes of {} are not validated", .kinds.join(" / "))]
    MetaNotValidated { kinds: Vec<String> },
    #[error("{kind} meta attribute{} {} {} no effect on cluster resource handling, meta attributes with effect: {}", plural(.names.len(), "", "s"), quoted(.names), plural(.names.len(), "has", "have"), quoted(.known))]
    UnknownMeta { names: Vec<String>, known: Vec<String>, kind: String },
    #[error(
        "this command is not sufficient for creating a guest node, use 'pcs cluster node add-guest'"
    )]
    UseAddGuest,
    #[error(
        "this command is not sufficient for creating a remote connection, use 'pcs cluster node add-remote'"
    )]
    UseAddRemote,
    #[error(
        "There is no resource '{resource}' in the group '{group}', cannot add resources next to it"
    )]
    GroupAdjacentNotInGroup { resource: String, group: String },

    // --- groups ---
    #[error("Cannot modify group '{group}', no resources to add or remove specified")]
    GroupNothingToDo { group: String },
    #[error("Cannot specify adjacent resource '{resource}' without resources to add")]
    GroupAdjacentWithoutResources { resource: String },
    #[error("'{id}' is a {kind} resource, {kind} resources cannot be put into a group")]
    CannotGroup { id: String, kind: String },
    #[error("'{id}' cannot be put into a group because its parent '{parent}' is a {kind} resource")]
    CannotGroupOutOf { id: String, parent: String, kind: String },
    #[error("Cannot put resource '{resource}' next to itself")]
    GroupNextToItself { resource: String },
    #[error("Cannot add {} {}, {} already present in group '{group}'", plural(.resources.len(), "resource", "resources"), quoted(.resources), plural(.resources.len(), "it is", "they are"))]
    GroupAlreadyHas { resources: Vec<String>, group: String },
    #[error("Unable to move {} {} as it would leave group '{group}' empty. Please, use the 'pcs resource ungroup {group}' command first.", plural(.resources.len(), "resource", "resources"), quoted(.resources))]
    GroupLeftEmpty { group: String, resources: Vec<String> },
    #[error("Resources to add or remove must be unique, duplicate resources: {}", quoted(.resources))]
    GroupDuplicates { resources: Vec<String> },

    // --- removing elements ---
    #[error("{text}", text = text_of_dependants(.elements))]
    RemovingDependants { elements: Vec<(String, Vec<String>)> },
    #[error("{text}", text = text_of_references(.references))]
    RemovingReferences { references: Vec<References> },
    #[error(
        "Resources are not going to be stopped before deletion because the command does not run on a live cluster"
    )]
    NotStoppedBeforeDelete,
    #[error("Not checking if {} {} {} stopped before deletion because the command does not run on a live cluster. Deleting unstopped resources may result in orphaned resources being present in the cluster.", plural(.resources.len(), "resource", "resources"), quoted(.resources), plural(.resources.len(), "is", "are"))]
    NotCheckedStopped { resources: Vec<String> },
    #[error(
        "this command is not sufficient for removing a remote node: '{id}', use 'pcs cluster node remove-remote'"
    )]
    UseRemoveRemote { id: String },
    #[error(
        "this command is not sufficient for removing a guest node: '{id}', use 'pcs cluster node remove-guest'"
    )]
    GuestCannotBeDeleted { id: String },
    #[error(
        "this command is not sufficient for removing a guest node, use 'pcs cluster node remove-guest'"
    )]
    UseRemoveGuest,
    #[error(
        "Changing connection parameters of an existing guest node is not sufficient for connecting to a different guest node, remove the existing guest node with 'pcs cluster node remove-guest' and add a new one with 'pcs cluster node add-guest'"
    )]
    GuestParametersChanged,
    #[error("Removing Constraint - {id}")]
    RemovingConstraint { id: String },
    #[error("Removing constraint {id}")]
    RemovingEmptyConstraint { id: String },
    #[error("Removing constraint: {id}")]
    ClearingConstraint { id: String },
    #[error("Removing {id} from set {set}")]
    RemovingFromSet { id: String, set: String },
    #[error("Removing set {id}")]
    RemovingSet { id: String },
    #[error("Group '{group}' does not exist")]
    GroupNotFound { group: String },
    #[error("Resource '{resource}' does not exist in group '{group}'")]
    ResourceNotInGroup { resource: String, group: String },
    #[error("Cannot remove all resources from a cloned group")]
    CannotEmptyClonedGroup,

    // --- changing resources ---
    #[error("Disabling specified {} would have an effect on {} {}: {}", plural(.disabled.len(), "resource", "resources"), plural(.affected.len(), "this", "these"), plural(.affected.len(), "resource", "resources"), quoted(.affected))]
    DisableAffectsOthers { disabled: Vec<String>, affected: Vec<String> },
    #[error("'{id}' is unmanaged")]
    ResourceUnmanaged { id: String },
    #[error("Resource '{id}' has no enabled monitor operations")]
    NoMonitorEnabled { id: String },
    #[error("Unable to find resource: {id}")]
    UnableToFindResource { id: String, near: Option<String> },
    #[error("unable to find group or resource: {id}")]
    UnableToFindGroupOrResource { id: String, near: Option<String> },
    #[error("cannot clone bundle resource")]
    CannotCloneBundled,
    #[error("cannot clone a group that has already been cloned")]
    CannotCloneClonedGroup,
    #[error("{id} is already a clone resource")]
    AlreadyClone { id: String },
    #[error("'{id}' is a stonith resource, stonith resources cannot be cloned")]
    CannotCloneStonith { id: String },
    #[error("you cannot specify both promotable option and promotable keyword")]
    PromotableTwice,
    #[error("id '{id}' already exists")]
    IdExists { id: String },
    #[error("could not find resource: {id}")]
    CouldNotFindResource { id: String, near: Option<String> },
    #[error("id '{id}' is already in use, please specify another one")]
    IdInUse { id: String },
    #[error("unable to find operation id: {id}")]
    OperationIdNotFound { id: String },
    #[error("Resource '{resource}' runs on several nodes, specify one of them")]
    NodeNeededForSeveral { resource: String },
    #[error(
        "Requested action leaves the cluster with no enabled means to fence nodes, resulting in the cluster not being able to recover from certain failure conditions"
    )]
    NoStonithMeansLeft,
    #[error("'{id}' is not a clone resource")]
    NotAClone { id: String },
    #[error("op settings must be changed on base resource, not the clone")]
    OperationsOfClone,
    #[error(
        "Meta attributes are not validated by this command. For validation, please use 'pcs {area} meta' instead."
    )]
    MetaNotValidatedHere { area: String },
    #[error("{word} does not appear to be a valid operation action")]
    NotAnAction { word: String },
    #[error("operation {name} with interval {interval} already specified for {resource}:\n{}", .present.join("\n"))]
    OperationAlreadyWithInterval {
        name: String,
        interval: String,
        resource: String,
        present: Vec<String>,
    },
    #[error("operation {name} already specified for {resource}{mark}:\n{}", .present.join("\n"), mark = FORCE_MARK)]
    OperationAlready { name: String, resource: String, present: Vec<String> },
    #[error("Unable to find operation matching: {operation}")]
    OperationNotFound { operation: String },
    #[error("Value of utilization attribute must be integer: '{name}={value}'")]
    UtilizationNotInteger { name: String, value: String },

    // --- nodes ---
    #[error("Node '{node}' does not appear to exist in configuration")]
    NodeNotFound { node: String, near: Option<String> },
    #[error(
        "unable to set attribute {attribute}\ncrm_attribute: Could not map name={node} to a UUID\n"
    )]
    UnableToSetNodeAttribute { attribute: String, node: String },
    #[error("attribute: '{attribute}' doesn't exist for node: '{node}'")]
    NodeAttributeNotFound { attribute: String, node: String },
    #[error("Unable to find a node: {node}")]
    UnableToFindNode { node: String },
    #[error("Unable to find a resource: {id}")]
    UnableToFindAResource { id: String },

    // --- fencing levels ---
    #[error("Stonith resource(s) {} do not exist", quoted(.devices))]
    StonithResourcesMissing { devices: Vec<String> },
    #[error("Fencing level for '{target}' at level '{index}' with device(s) {} already exists", quoted(.devices))]
    FencingLevelExists { target: String, index: String, devices: Vec<String> },
    #[error("Fencing level{}{}{} does not exist", .target.as_ref().map(|t| format!(" for '{t}'")).unwrap_or_default(), .index.as_ref().map(|i| format!(" at level '{i}'")).unwrap_or_default(), if .devices.is_empty() { String::new() } else { format!(" with device(s) {}", quoted_all(.devices)) })]
    FencingLevelNotFound { index: Option<String>, target: Option<String>, devices: Vec<String> },

    // --- defaults and rules ---
    #[error(
        "Several options sets exist, please use the 'pcs {command} set update' command and specify an option set ID"
    )]
    DefaultsSeveralSets { command: String },
    #[error("Defaults do not apply to resources which override them with their own defined values")]
    DefaultsMayBeOverridden,
    #[error("options set '{id}' does not exist")]
    OptionSetNotFound { id: String },
    #[error("'{id}' is not an options set")]
    NoOptionSet { id: String },
    #[error("meta_attributes '{id}' exists but does not belong to '{section}'")]
    OptionSetElsewhere { id: String, section: String },
    #[error("No rule expression was specified")]
    RuleMissing,
    #[error("'{rule}' is not a valid rule expression, parse error near or after line 1 column {column}\n  {rule}\n  {}^", "-".repeat(.column.saturating_sub(1)))]
    RuleParseError { rule: String, column: usize },
    #[error("Since '{since}' is not sooner than until '{until}'")]
    RuleRangeBackwards { since: String, until: String },
    #[error("Duplicate options in a single (sub)expression: {}", quoted(.names))]
    RuleDuplicateOptions { names: Vec<String> },
    #[error("Keyword{} {} cannot be used in a rule in this command", plural(.keywords.len(), "", "s"), keyword_list(.keywords))]
    RuleKeywordsNotAllowed { keywords: Vec<String> },

    // --- constraints ---
    #[error("Resource '{id}' does not exist")]
    ResourceNotFound { id: String, near: Option<String> },
    #[error("{id} is a {kind} resource, you should use the {kind} id: {whole} when adding constraints{}", if *.plain { ". Use --force to override." } else { "" })]
    ConstrainTheWhole { id: String, kind: String, whole: String, plain: bool },
    #[error("Validation for node existence in the cluster will be skipped")]
    NodeValidationSkipped,
    #[error("Node '{node}' does not seem to be in the cluster")]
    NodeNotInCluster { node: String, near: Option<String> },
    #[error("Only one of {} {} can be used", with_kind(.kind, "options"), quoted_with(.names, " and "))]
    MutuallyExclusive { names: Vec<String>, kind: String },
    #[error("invalid role value '{role}', allowed values are: {}", quoted(.allowed))]
    InvalidRole { role: String, allowed: Vec<String> },
    #[error("Unable to find constraints or constraint rules: {}", quoted(.ids))]
    ConstraintsNotFound { ids: Vec<String> },
    #[error("Unable to find location constraints: {}", quoted(.ids))]
    LocationConstraintsNotFound { ids: Vec<String> },
    #[error(
        "Unable to find colocation constraint with source resource '{who}' and target resource '{with}'"
    )]
    ColocationNotFound { who: String, with: String },
    #[error(
        "Removing colocation constraint with interchanged source resource id and target resource id. This behavior is deprecated and will be removed."
    )]
    ColocationSwapped,
    #[error("No matching resources found in ordering list")]
    OrderNotFound,
    #[error("value of '{name}' option is empty")]
    OptionValueEmpty { name: String },
    #[error("bad option '{name}'")]
    BadOption { name: String },
    #[error("invalid {name} value '{value}', allowed values are: {}", .allowed.join(", "))]
    OptionValueNotAllowed { name: String, value: String, allowed: Vec<String> },
    #[error("no matching ticket constraint found")]
    TicketConstraintNotFound,
    #[error(
        "booth ticket name '{ticket}' is not valid, use up to 63 alphanumeric characters or dash"
    )]
    InvalidTicketName { ticket: String },
    #[error(
        "the file system on {device} {mismatch} (if no host has it mounted, '{command}' adapts it)"
    )]
    FileSystemMismatch { device: String, mismatch: Mismatch, command: String },
    #[error("Cannot create an order constraint for resources in the same group")]
    OrderInOneGroup,
    #[error("Adding {first} {then} ({kind}) (Options: {})", .options.join(" "))]
    AddingOrder { first: String, then: String, kind: String, options: Vec<String> },
    #[error("duplicate constraint already exists{mark}\n{}", .constraints.join("\n"), mark = FORCE_MARK)]
    DuplicateConstraintListed { constraints: Vec<String> },
    #[error("Duplicate constraints:\n  {}", .constraints.join("\n  "))]
    DuplicateConstraints { constraints: Vec<String> },
    #[error("Duplicate {}", if *.several { "constraints already exist" } else { "constraint already exists" })]
    DuplicateConstraint { several: bool },

    // --- tags ---
    #[error("Ids to add must be unique, duplicate ids: {}", quoted(.ids))]
    TagDuplicateIds { ids: Vec<String> },
    #[error("Ids cannot be added and removed at the same time: {}", quoted(.ids))]
    TagAddAndRemove { ids: Vec<String> },
    #[error("Cannot add reference {} already in the tag '{tag}': {}", plural(.ids.len(), "id", "ids"), quoted(.ids))]
    TagAlreadyHas { tag: String, ids: Vec<String> },
    #[error("Tag cannot contain itself")]
    TagInItself,
    #[error("Cannot specify adjacent id '{id}' without ids to add")]
    TagAdjacentWithoutIds { id: String },
    #[error("Ids to remove must be unique, duplicate ids: {}", quoted(.ids))]
    TagDuplicateIdsToRemove { ids: Vec<String> },
    #[error("Tag '{tag}' does not contain {}: {}", plural(.ids.len(), "id", "ids"), quoted(.ids))]
    TagLacks { tag: String, ids: Vec<String> },
    #[error(
        "There would be no references left in the tag '{tag}', please remove the whole tag using the 'pcs tag remove {tag}' command"
    )]
    TagWouldBeEmpty { tag: String },
    #[error(
        "There is no reference id '{id}' in the tag '{tag}', cannot put reference ids next to it in the tag"
    )]
    TagAdjacentNotThere { id: String, tag: String },
    #[error("Cannot put id '{id}' next to itself.")]
    TagNextToItself { id: String },
    #[error("Cannot remove id '{id}' next to which ids are being added")]
    TagAdjacentRemoved { id: String },
    #[error("Tag '{tag}' cannot be removed because it is referenced in {} {}", plural(.constraints.len(), "constraint", "constraints"), quoted(.constraints))]
    TagInConstraints { tag: String, constraints: Vec<String> },

    // --- alerts ---
    #[error("Recipient '{value}' in alert '{alert}' already exists")]
    RecipientExists { value: String, alert: String },
    #[error("Recipient value '{value}' is not valid.")]
    RecipientInvalid { value: String },
    #[error("{option}: {reason}")]
    AlertValueInvalid { option: String, reason: String },

    // --- access control ---
    #[error("'{id}' is not an {kind}")]
    IdIsNotAn { id: String, kind: String },
    #[error("Role '{role}' is already assigned to '{who}'")]
    RoleAlreadyAssigned { role: String, who: String },
    #[error("Role '{role}' is not assigned to '{who}'")]
    RoleNotAssigned { role: String, who: String },

    // --- bundles ---
    #[error("Only one of {kind} options '{one}' and '{other}' can be used")]
    OnlyOneOption { kind: String, one: String, other: String },
    #[error("{kind} option '{one}' or '{other}' has to be specified")]
    OneOptionNeeded { kind: String, one: String, other: String },
    #[error("image cannot be empty, use image name")]
    ImageEmpty,
    #[error("there is no {kind} '{map}' in the bundle '{bundle}'")]
    BundleMapNotFound { kind: String, map: String, bundle: String },
    #[error("{element} '{map}' exists but does not belong to bundle '{bundle}'")]
    BundleMapOfOther { element: String, map: String, bundle: String },
    #[error(
        "Resource '{resource}' will not be accessible by the cluster inside bundle '{bundle}', at least one of bundle options 'control-port' or 'ip-range-start' has to be specified"
    )]
    BundleUnreachable { resource: String, bundle: String },
    #[error(
        "bundle '{bundle}' already contains resource '{resource}', a bundle may contain at most one resource"
    )]
    BundleFull { bundle: String, resource: String },

    // --- desired-state files (`pcs apply`) ---
    #[error(
        "the file must begin with <cib> or <configuration>, not with <{root}>; 'pcs export' \
         writes a valid file"
    )]
    NotADesiredFile { root: String },
    #[error("unknown {} of the configuration: {}, allowed are: {}", plural(.names.len(), "section", "sections"), quoted(.names), quoted(.known))]
    UnknownSections { names: Vec<String>, known: Vec<String> },

    // --- remote and guest nodes ---
    #[error(
        "Unable to check if there is a conflict with nodes set in corosync because the command does not run on a live cluster (e.g. -f was used)"
    )]
    ConflictsNotChecked,
    #[error("No addresses specified for host '{node}', using '{address}'")]
    AddressGuessed { node: String, address: String },
    #[error(
        "Distribution of '{what}' to {} was skipped because the command does not run on a live cluster (e.g. -f was used). Please, distribute the file(s) manually.",
        quoted(.nodes)
    )]
    DistributionSkipped { what: String, nodes: Vec<String> },
    #[error(
        "Removing '{what}' from {} was skipped because the command does not run on a live cluster (e.g. -f was used). Please, remove the file(s) manually.",
        quoted(.nodes)
    )]
    RemovalSkipped { what: String, nodes: Vec<String> },
    #[error("Running action(s) {} on {} was skipped because the command does not run on a live cluster (e.g. -f was used). Please, run the action(s) manually.", quoted(.actions), quoted(.nodes))]
    ActionsSkipped { actions: Vec<String>, nodes: Vec<String> },
    #[error(
        "Skipping removal of {} {} from pacemaker because the command does not run on a live cluster",
        plural(.nodes.len(), "node", "nodes"),
        quoted(.nodes)
    )]
    PurgeSkipped { nodes: Vec<String> },
    #[error("{kind} node '{node}' does not appear to exist in configuration")]
    NodeOfKindNotFound { node: String, kind: String },
    #[error("the resource '{id}' is already a guest node")]
    AlreadyGuest { id: String },
    #[error(
        "Cannot set name of the guest node to '{name}' because that ID already exists in the cluster configuration."
    )]
    GuestNameTaken { name: String },
    #[error("the promoted role of bundle '{bundle}' belongs to a replica, not to a host; name one of {}", quoted(.replicas))]
    ReplicaNeeded { bundle: String, replicas: Vec<String> },
    #[error(
        "Node address '{address}' is already used by existing nodes; please, use other address"
    )]
    NodeAddressTaken { address: String },
    #[error("more than one resource for '{node}' found: {}", quoted(.resources))]
    SeveralNodesMatch { node: String, resources: Vec<String> },
    #[error("Removing {}: {}", plural(.ids.len(), "resource", "resources"), quoted(.ids))]
    RemovingResources { ids: Vec<String> },

    // --- moving resources ---
    #[error("You must specify a node when moving/banning a stopped resource")]
    NodeNeededForStopped,
    #[error("when specifying --promoted you must use the promotable clone id{}", .clone.as_ref().map(|id| format!(" ({id})")).unwrap_or_default())]
    PromotableNeeded { clone: Option<String> },
    #[error("to move {kind} resources you must use the {kind} id ({clone})")]
    MoveTheClone { kind: String, clone: String },
    #[error(
        "Resources cannot be moved out of their bundles. If you want to move a bundle, use the bundle id ({bundle})"
    )]
    CannotMoveOutOfBundle { bundle: String },
    #[error(
        "Resource '{resource}' is in a bundle and cannot be banned. If you want to ban the bundle, use the bundle id ({bundle})"
    )]
    CannotBanInBundle { resource: String, bundle: String },
    #[error(
        "cannot clear resource '{resource}'\ncrm_resource: Node '{node}' not found\nError performing operation: No such object"
    )]
    CannotClear { resource: String, node: String },
    #[error("Creating location constraint '{id}' with a score of -INFINITY for resource {resource} on {node}.\n\tThis will prevent {resource} from {} on {node} until the constraint is removed.\n\tThis will be the case even if {node} is the last node in the cluster", if *.promoted { "being promoted" } else { "running" })]
    BanCreated { id: String, resource: String, node: String, promoted: bool },
    #[error("Migration will take effect until: {until}")]
    MigrationUntil { until: String },
    #[error(
        "A move constraint has been created and the resource '{resource}' may or may not move depending on other configuration"
    )]
    MoveConstraintCreated { resource: String },
    #[error(
        "cannot {verb} resource '{resource}'\nInvalid duration specified: {lifetime}\nPlease refer to https://en.wikipedia.org/wiki/ISO_8601#Durations for examples of valid durations"
    )]
    LifetimeInvalid { verb: String, resource: String, lifetime: String },

    // --- clusters as a whole; the texts are in cluster::message ---
    #[error(transparent)]
    #[serde(untagged)]
    Cluster(#[from] crate::cluster::ClusterMessage),
    #[error(transparent)]
    #[serde(untagged)]
    Booth(#[from] BoothMessage),
    #[error(transparent)]
    #[serde(untagged)]
    Rename(#[from] RenameMessage),
}

impl Message {
    /// Returns a hint, such as a spelling correction or a command to run next.
    pub fn hint(&self) -> Option<String> {
        match self {
            Self::IdNotFound { near: Some(near), .. }
            | Self::InvalidOptions { near: Some(near), .. }
            | Self::NodeNotFound { near: Some(near), .. }
            | Self::NodeNotInCluster { near: Some(near), .. }
            | Self::ResourceNotFound { near: Some(near), .. }
            | Self::UnableToFindResource { near: Some(near), .. }
            | Self::UnableToRelocate { near: Some(near), .. }
            | Self::CouldNotFindResource { near: Some(near), .. }
            | Self::UnableToFindGroupOrResource { near: Some(near), .. } => {
                Some(format!("did you mean {near}?"))
            }
            Self::AgentNameGuessNone { near, .. } | Self::UnableToGetAgentMetadata { near, .. }
                if !near.is_empty() =>
            {
                Some(format!("did you mean {}?", near.join(" or ")))
            }
            Self::AgentNameGuessNone { .. } => {
                Some("'pcs resource list' shows the agents that are installed".to_owned())
            }
            _ => None,
        }
    }
}
