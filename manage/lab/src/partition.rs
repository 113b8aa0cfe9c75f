//! Network partitions between groups of hosts.

use std::net::Ipv4Addr;

use crate::error::LabError;
use crate::hosts::run;

/// A packet filter on the lab's bridges that drops all traffic between two groups of addresses.
///
/// Both groups still reach every other host. The filter begins and ends in one step for all hosts,
/// and outlasts their reboots.
#[derive(Debug)]
#[must_use = "a partition lasts until `end` is called"]
pub struct Partition {
    table: String,
}

impl Partition {
    /// Separates the two groups. Partitions that overlap in time need different names.
    ///
    /// # Errors
    /// Returns an error if `nft` is missing or fails.
    pub fn begin(name: &str, one: &[Ipv4Addr], other: &[Ipv4Addr]) -> Result<Self, LabError> {
        let set = |group: &[Ipv4Addr]| {
            group.iter().map(Ipv4Addr::to_string).collect::<Vec<_>>().join(", ")
        };
        let (one, other, table) = (set(one), set(other), format!("bridge {name}"));
        let script = format!(
            "add table {table}; \
             add chain {table} between {{ type filter hook forward priority 0; }}; \
             add rule {table} between ip saddr {{ {one} }} ip daddr {{ {other} }} drop; \
             add rule {table} between ip saddr {{ {other} }} ip daddr {{ {one} }} drop"
        );
        run("nft", &[script])?;
        Ok(Self { table })
    }

    /// Lets the groups reach each other again.
    ///
    /// # Errors
    /// Returns an error if `nft` fails.
    pub fn end(&self) -> Result<(), LabError> {
        run("nft", &[format!("delete table {}", self.table)]).map(drop)
    }
}
