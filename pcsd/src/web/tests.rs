//! Tests of the routes that pcsd handles without a worker.
