//! The actions that create and delete constraints.

mod location;
mod relations;
mod sets;

pub(crate) use location::join_rule;
pub use location::{Location, LocationDelete, LocationRule, LocationScores, parse_subject};
pub use relations::{
    Colocation, ColocationDelete, Order, OrderDelete, TicketDependency, TicketDependencyDelete,
};
pub use sets::{ColocationSet, OrderSet, ResourceSet, TicketSet};

use crate::prelude::*;

pub(crate) const TABLES: &[&[Command]] =
    &[location::COMMANDS, relations::COMMANDS, sets::COMMANDS, COMMANDS];

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("constraint", "delete|remove", parse_delete, "<constraint id>...", "Delete constraints").also("-f"),
];

/// Deletes the constraints with these ids.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ConstraintDelete {
    pub id: Names,
}

fn parse_delete(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    words::reject_duplicates(input.some(words)?)?;
    Ok(ConstraintDelete { id: words.into() }.into())
}

impl Definition for ConstraintDelete {
    fn title(&self) -> String {
        format!("Delete {}", title::the("constraint", &self.id))
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("constraint delete").distinct_names("id", &self.id)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        pcs::constraint::delete(env, &self.id)
    }
}
