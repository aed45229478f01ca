// SPDX-License-Identifier: Apache-2.0
/// A benchmark harness that runs the same workload alternately on Weir and Apache Kafka, or on Weir
/// and a minimal baseline server, and prints medians, ranges and ratios.
///
/// Each scenario is a subcommand that opens a [BenchmarkSession] and starts the clusters
/// ([SystemUnderTest]). [AlternatingRunner] runs them in turn and returns a `ComparisonResult`.
/// Start the harness with `benchmarks/compare/run`; docs/reference/performance.md describes the
/// method.
@NullMarked
package dev.weir.compare;

import org.jspecify.annotations.NullMarked;
