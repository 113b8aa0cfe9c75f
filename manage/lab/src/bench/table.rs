//! Collects and prints benchmark results.

use std::time::Duration;

use serde_json::{Map, Value, json};

use super::options::Options;
use crate::console::out;

/// The samples of one measurement, in the order in which they were taken.
#[derive(Clone, Debug, Default)]
pub struct Samples {
    all: Vec<f64>,
}

impl Samples {
    pub fn add_ms(&mut self, time: Duration) {
        self.all.push((time.as_secs_f64() * 100_000.0).round() / 100.0);
    }

    pub fn add(&mut self, figure: f64) {
        self.all.push(figure);
    }

    /// Returns the median and the mean, or `None` if there are no samples.
    pub(super) fn averages(&self) -> Option<(f64, f64)> {
        let (_, median, _) = self.summary()?;
        let count = f64::from(u32::try_from(self.all.len()).ok()?);
        Some((median, self.all.iter().sum::<f64>() / count))
    }

    /// Returns the minimum, median and maximum, or `None` if there are no samples.
    fn summary(&self) -> Option<(f64, f64, f64)> {
        let mut sorted = self.all.clone();
        sorted.sort_by(f64::total_cmp);
        let (first, last) = (*sorted.first()?, *sorted.last()?);
        let middle = sorted.len() / 2;
        let median = if sorted.len().is_multiple_of(2) {
            f64::midpoint(sorted[middle - 1], sorted[middle])
        } else {
            sorted[middle]
        };
        Some((first, median, last))
    }
}

/// A table of named measurements, in insertion order.
#[derive(Debug, Default)]
pub struct Table {
    rows: Vec<(String, Samples)>,
}

impl Table {
    pub fn row(&mut self, name: &str) -> &mut Samples {
        if let Some(at) = self.rows.iter().position(|(known, _)| known == name) {
            return &mut self.rows[at].1;
        }
        self.rows.push((name.to_owned(), Samples::default()));
        let last = self.rows.len() - 1;
        &mut self.rows[last].1
    }

    /// Adds a row with the ratio of the medians of two rows, if both have samples.
    pub(super) fn add_ratio(&mut self, name: &str, above: &str, below: &str) {
        if let Some((above, below)) = self.row(above).averages().zip(self.row(below).averages()) {
            self.row(name).add(above.0 / below.0);
        }
    }

    pub(super) fn print(&self, options: &Options) {
        if options.json {
            let mut object = Map::new();
            for (name, figures) in &self.rows {
                if let Some((min, median, max)) = figures.summary() {
                    let runs = &figures.all;
                    object.insert(
                        name.clone(),
                        json!({ "min": min, "median": median, "max": max, "runs": runs }),
                    );
                }
            }
            object.insert("nodes".to_owned(), json!(options.nodes));
            if let Some(resources) = options.resources {
                object.insert("resources".to_owned(), json!(resources));
                object.insert("monitors_s".to_owned(), json!(options.monitors_s));
            }
            object.insert("token_ms".to_owned(), options.token_ms.map_or(Value::Null, Value::from));
            let agents = if options.own_agents { "own" } else { "installed" };
            object.insert("agents".to_owned(), json!(agents));
            object.insert("fencing".to_owned(), json!(options.fencing));
            if let Some(algorithm) = options.device {
                object.insert("device".to_owned(), json!(algorithm.name()));
            }
            if options.remotes > 0 {
                object.insert("remotes".to_owned(), json!(options.remotes));
            }
            if options.tabs > 0 {
                object.insert("tabs".to_owned(), json!(options.tabs));
            }
            return out(&Value::Object(object).to_string());
        }
        let token = options
            .token_ms
            .map_or_else(|| "the default token".to_owned(), |ms| format!("token: {ms}"));
        let fencing = if options.fencing { ", with fencing" } else { "" };
        out(&format!("{}, {} nodes, {token}{fencing}", options.what, options.nodes));
        self.print_rows();
    }

    pub fn print_rows(&self) {
        out(&format!("  {:<28} {:>10} {:>10} {:>10}  runs", "", "min", "median", "max"));
        for (name, figures) in &self.rows {
            if let Some((min, median, max)) = figures.summary() {
                let runs = figures.all.len();
                out(&format!("  {name:<28} {min:>10.2} {median:>10.2} {max:>10.2}  {runs}"));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_are_summed_up_as_min_median_max() {
        let figures = Samples { all: vec![3.0, 1.0, 2.0, 10.0] };
        assert_eq!(figures.summary(), Some((1.0, 2.5, 10.0)));
        assert_eq!(figures.averages(), Some((2.5, 4.0)));
        assert_eq!(Samples::default().summary(), None);
    }
}
