// SPDX-License-Identifier: Apache-2.0
/// The pure part of `benchmarks/compare`: figures, how they are summed up side by side, and how a
/// process's CPU is read. No I/O and nothing but the JDK, so that the build tests it although it
/// does not build the program around it, which brings Kafka's jars.
@NullMarked
package dev.weir.compare.metrics;

import org.jspecify.annotations.NullMarked;
