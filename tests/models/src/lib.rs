//! Exhaustive checks of small clusters with the model checker stateright.

pub mod views;
pub mod voters;
