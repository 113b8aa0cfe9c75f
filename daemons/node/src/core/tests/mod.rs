//! Scenario tests of whole clusters with a simulated network and disks.

mod arbitrator;
mod cluster;
mod doubted_members;
mod fencing;
mod full_disk;
mod given_up;
mod halves;
mod leaving;
mod liveness;
mod procedures;
mod remote_links;
mod remote_visits;
mod rest;
mod returning;
mod standstill;
mod storage_access;
mod versions;
mod watchdogs;
mod way_back;
mod wording;
