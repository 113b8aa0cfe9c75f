//! Metric families, and their encoding as text.

use std::collections::BTreeMap;
use std::fmt;

use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, text};
use prometheus_client::metrics::MetricType;
use prometheus_client::registry::Registry;

type Labels = Vec<(&'static str, String)>;

/// The series of one metric.
#[derive(Debug)]
pub(crate) struct Family {
    name: &'static str,
    help: &'static str,
    kind: MetricType,
    series: BTreeMap<Labels, f64>,
}

impl Family {
    pub(crate) fn gauge(name: &'static str, help: &'static str) -> Self {
        Self { name, help, kind: MetricType::Gauge, series: BTreeMap::new() }
    }

    /// Creates a counter. `name` must end with `_total`.
    pub(crate) fn counter(name: &'static str, help: &'static str) -> Self {
        Self { kind: MetricType::Counter, ..Self::gauge(name, help) }
    }

    /// Adds a series. If its labels exist already, the higher value is kept, because Prometheus
    /// rejects duplicates.
    pub(crate) fn add(&mut self, labels: &[(&'static str, &str)], value: impl Into<f64>) {
        let value = value.into();
        let known = self.series.entry(owned(labels)).or_insert(value);
        *known = known.max(value);
    }

    /// Adds `amount` to a series, which begins at 0.
    pub(crate) fn count(&mut self, labels: &[(&'static str, &str)], amount: u32) {
        *self.series.entry(owned(labels)).or_default() += f64::from(amount);
    }

    pub(crate) fn with(mut self, labels: &[(&'static str, &str)], value: impl Into<f64>) -> Self {
        self.add(labels, value);
        self
    }
}

fn owned(labels: &[(&'static str, &str)]) -> Labels {
    labels.iter().map(|(name, value)| (*name, (*value).to_owned())).collect()
}

/// Formats a Boolean as the value of a label.
pub(crate) fn flag(value: bool) -> &'static str {
    if value { "true" } else { "false" }
}

impl Collector for Family {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let mut family = encoder.encode_descriptor(self.name, self.help, None, self.kind)?;
        // Counters are written like gauges, because `encode_counter` appends `_total` to the
        // samples only. That is OpenMetrics, which Zabbix and `promtool` do not read as a counter.
        for (labels, value) in &self.series {
            match labels.is_empty() {
                true => family.encode_gauge(value)?,
                false => family.encode_family(labels)?.encode_gauge(value)?,
            }
        }
        Ok(())
    }
}

/// Formats the families that have series.
pub(crate) fn encode(families: Vec<Family>) -> String {
    let mut registry = Registry::default();
    for family in families.into_iter().filter(|family| !family.series.is_empty()) {
        registry.register_collector(Box::new(family));
    }
    let mut output = String::new();
    let _infallible = text::encode_registry(&mut output, &registry);
    // Spell numbers as Prometheus does, for checks that compare text.
    output.replace(".0\n", "\n").replace(" inf\n", " +Inf\n").replace(" -inf\n", " -Inf\n")
}
