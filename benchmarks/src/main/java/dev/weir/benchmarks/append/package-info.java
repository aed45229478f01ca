// SPDX-License-Identifier: Apache-2.0
/// Benchmarks the cost of appending to a partition's log for different write methods (file channel
/// or memory mapping) and different ways of preallocating the active segment.
///
/// [AppendBenchmark] runs one [AppendTrial] process for each [WriteStrategy], which
/// [WriteStrategyDisk] implements. The benchmark asserts nothing; its results are meant to be
/// compared side by side.
///
/// After `./mvnw -q -DskipTests package`, run `java --enable-native-access=ALL-UNNAMED -cp
/// 'benchmarks/target/classes:broker-node/target/lib/*' dev.weir.benchmarks.append.AppendBenchmark`
/// to list the options.
@NullMarked
package dev.weir.benchmarks.append;

import org.jspecify.annotations.NullMarked;
