// SPDX-License-Identifier: Apache-2.0
/// The calculations of `benchmarks/compare`: metrics ([BenchmarkMetric]), their side-by-side
/// summary ([ComparisonResult]), latency histograms, and the parsing of process CPU times.
///
/// This package does no I/O and depends only on the JDK, so that the regular build can test it
/// without the rest of the harness, which needs Kafka's jars.
@NullMarked
package dev.weir.compare.metrics;

import org.jspecify.annotations.NullMarked;
