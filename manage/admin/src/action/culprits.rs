//! Finds the values of a request that an error is about.

use pcs::Message;
use pcs::cluster::ClusterMessage;

use super::values::Value;

/// The length from which a value in a message is taken as a quotation and not as a coincidence.
const QUOTATION_MIN: usize = 3;

/// The part of a request that an error blames.
#[derive(Debug)]
pub(super) enum Culprit {
    /// The option or field with this name.
    Named(String),
    /// The field that has this value. Without an action to search, the named field is assumed.
    Valued { value: String, usual_field: &'static str },
    /// The option whose value or name this text of an agent quotes.
    QuotedOption(String),
    /// The field that holds this virtual address of a load balancer, or else the same real server.
    VirtualAddress(String),
}

impl Culprit {
    pub(super) fn named(name: &str) -> Self {
        Self::Named(name.to_owned())
    }

    pub(super) fn valued(usual_field: &'static str, value: &str) -> Self {
        Self::Valued { value: value.to_owned(), usual_field }
    }

    /// Returns the name of the field, and its value if it has one. `values` are those of the
    /// action, or `None` if the action is not known.
    pub(super) fn locate(&self, values: Option<&[Value]>) -> Option<(String, Option<String>)> {
        let all = || values.into_iter().flatten();
        let found = match self {
            Self::Named(name) => {
                let value = all().find(|one| one.field == *name);
                return Some((name.clone(), value.map(|one| one.text.clone())));
            }
            Self::Valued { value, usual_field } if values.is_none() => {
                return Some(((*usual_field).to_owned(), Some(value.clone())));
            }
            Self::Valued { value, usual_field } => all()
                .filter(|one| one.text == *value)
                .min_by_key(|one| (one.field != *usual_field, one.is_option)),
            Self::QuotedOption(text) => quoted(text, all().filter(|one| one.is_option)),
            Self::VirtualAddress(address) => all()
                .filter(|one| one.text.contains(address))
                .min_by_key(|one| !["addresses", "virtual"].contains(&one.field.as_str())),
        };
        found.map(|one| (one.field.clone(), Some(one.text.clone())))
    }
}

/// Returns the value that `text` quotes, preferring the longest. If there is none, returns the
/// value whose name it mentions.
fn quoted<'a>(text: &str, values: impl Iterator<Item = &'a Value> + Clone) -> Option<&'a Value> {
    let quotation = |value: &Value| {
        let parts = value.text.split(',').chain([value.text.as_str()]);
        parts.filter(|part| part.len() >= QUOTATION_MIN && has_word(text, part)).map(str::len).max()
    };
    let by_value = values.clone().filter_map(|one| Some((quotation(one)?, one)));
    let lowercase = text.to_lowercase();
    by_value.max_by_key(|(length, _)| *length).map(|(_, one)| one).or_else(|| {
        let is_named = |one: &&Value| has_word(&lowercase, &one.field.to_lowercase());
        values.filter(is_named).max_by_key(|one| one.field.len())
    })
}

fn has_word(text: &str, word: &str) -> bool {
    text.match_indices(word).any(|(at, _)| {
        !text[..at].ends_with(char::is_alphanumeric)
            && !text[at + word.len()..].starts_with(char::is_alphanumeric)
    })
}

/// Returns the parts of a request that a message of `pcs` blames.
pub(super) fn of_message(message: &Message) -> Vec<Culprit> {
    let each =
        |field, values: &[String]| values.iter().map(|one| Culprit::valued(field, one)).collect();
    let one = match message {
        Message::InvalidOptions { names, .. }
        | Message::RequiredOptionsMissing { names, .. }
        | Message::RequiredOneOf { names, .. }
        | Message::ValuesNotUnique { names, .. }
        | Message::CannotRemoveProperty { names, .. }
        | Message::MutuallyExclusive { names, .. } => {
            return names.iter().map(|name| Culprit::named(name)).collect();
        }
        // pcs names some arguments in words, such as "container type".
        Message::InvalidOptionValue { name, value, .. } if name.contains(' ') => {
            Culprit::valued("value", value)
        }
        Message::InvalidOptionValue { name, .. }
        | Message::DeprecatedOption { name, .. }
        | Message::ParameterEmpty { name }
        | Message::ValueNotUnique { name, .. }
        | Message::UtilizationNotInteger { name, .. }
        | Message::OptionValueEmpty { name }
        | Message::BadOption { name }
        | Message::OptionValueNotAllowed { name, .. }
        | Message::OptionNeedsOther { other: name, .. }
        | Message::CloneOptionIncompatible { option: name, .. }
        | Message::AlertValueInvalid { option: name, .. }
        | Message::NodeAttributeNotFound { attribute: name, .. } => Culprit::named(name),
        Message::InvalidScore { .. } => Culprit::named("score"),
        Message::StonithDisabledByProperty { .. } => Culprit::named("stonith-enabled"),
        Message::UseClusterRename => Culprit::named("cluster-name"),
        Message::WatchdogTimeoutCannotBeUnset | Message::WatchdogTimeoutWithoutSbd => {
            Culprit::named("stonith-watchdog-timeout")
        }
        Message::OperationAlreadyWithInterval { .. }
        | Message::OperationIntervalDuplication { .. } => Culprit::named("interval"),
        Message::InvalidResourceAgentName { .. }
        | Message::InvalidStonithAgentName { .. }
        | Message::AgentNameGuessNone { .. }
        | Message::AgentNameGuessSeveral { .. }
        | Message::UnableToGetAgentMetadata { .. }
        | Message::UseStonithCreate => Culprit::named("agent"),
        Message::RuleMissing
        | Message::RuleParseError { .. }
        | Message::RuleRangeBackwards { .. }
        | Message::RuleDuplicateOptions { .. }
        | Message::RuleKeywordsNotAllowed { .. } => Culprit::named("rule"),
        Message::RecipientExists { .. } | Message::RecipientInvalid { .. } => {
            Culprit::named("value")
        }
        Message::NotADesiredFile { .. } | Message::UnknownSections { .. } => {
            Culprit::named("configuration")
        }
        Message::NodeNeededForStopped | Message::NodeNeededForSeveral { .. } => {
            Culprit::named("node")
        }
        Message::PromotableNeeded { .. } => Culprit::named("promoted"),
        Message::StonithResourcesMissing { .. } | Message::LevelNeedsFenceDevices => {
            Culprit::named("devices")
        }
        Message::TargetAttributeMissing { .. }
        | Message::TargetValueMissing { .. }
        | Message::InvalidTargetKind { .. } => Culprit::named("target"),
        Message::AgentValidation { output, .. } => Culprit::QuotedOption(output.join("\n")),
        Message::InvalidId { id, .. }
        | Message::IdAlreadyExists { id }
        | Message::IdExists { id }
        | Message::IdInUse { id }
        | Message::IdNotFound { id, .. }
        | Message::IdOfOtherKind { id, .. }
        | Message::IdIsNotAn { id, .. }
        | Message::CannotGroup { id, .. }
        | Message::CannotGroupOutOf { id, .. }
        | Message::UnableToFindResource { id, .. }
        | Message::UnableToFindGroupOrResource { id, .. }
        | Message::UnableToFindAResource { id }
        | Message::CouldNotFindResource { id, .. }
        | Message::ResourceNotFound { id, .. }
        | Message::ConstrainTheWhole { id, .. }
        | Message::AlreadyClone { id }
        | Message::NotAClone { id }
        | Message::UnableToRelocate { id, .. }
        | Message::NotForFenceDevice { id }
        | Message::ResourceNotInGroup { resource: id, .. } => Culprit::valued("resource", id),
        Message::GroupAlreadyHas { resources, .. }
        | Message::GroupDuplicates { resources }
        | Message::GroupLeftEmpty { resources, .. }
        | Message::TagDuplicateIds { ids: resources } => return each("resources", resources),
        Message::GroupNotFound { group } => Culprit::valued("group", group),
        Message::InvalidRole { role, .. } | Message::RoleAlreadyAssigned { role, .. } => {
            Culprit::valued("role", role)
        }
        Message::NodeNotFound { node, .. }
        | Message::NodeNotInCluster { node, .. }
        | Message::UnableToFindNode { node }
        | Message::UnableToSetNodeAttribute { node, .. }
        | Message::CannotClear { node, .. } => Culprit::valued("node", node),
        Message::Cluster(message) => return of_cluster_message(message),
        _ => return Vec::new(),
    };
    vec![one]
}

fn of_cluster_message(message: &ClusterMessage) -> Vec<Culprit> {
    vec![match message {
        ClusterMessage::ClusterNameInvalidForGfs2 { .. }
        | ClusterMessage::ClusterNameTooLong { .. }
        | ClusterMessage::ClusterNameEmpty { .. } => Culprit::named("name"),
        ClusterMessage::NoNodes
        | ClusterMessage::NamesNotUnique { .. }
        | ClusterMessage::TooManyNodes { .. } => Culprit::named("nodes"),
        ClusterMessage::NodeNotFound { node } | ClusterMessage::NodeExists { node } => {
            Culprit::valued("node", node)
        }
        ClusterMessage::AddressOfAnotherFamily { .. }
        | ClusterMessage::WrongAddressCount { .. }
        | ClusterMessage::AddressesNotUnique { .. }
        | ClusterMessage::UnresolvableAddresses { .. }
        | ClusterMessage::AddressInUse { .. } => Culprit::named("addresses"),
        ClusterMessage::SbdTooManyDevices { .. }
        | ClusterMessage::SbdDeviceNotAbsolute { .. }
        | ClusterMessage::SbdDeviceNotFound { .. }
        | ClusterMessage::SbdDeviceNotBlock { .. } => Culprit::named("devices"),
        ClusterMessage::WatchdogNotFound { .. } | ClusterMessage::WatchdogNotSupported { .. } => {
            Culprit::named("watchdog")
        }
        _ => return Vec::new(),
    }]
}
