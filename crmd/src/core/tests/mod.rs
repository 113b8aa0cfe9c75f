//! Stories of the controller: what it does when events come in a certain order.

mod fencing;
mod left_running;
mod members;
mod plans;
mod waiting;
