// SPDX-License-Identifier: Apache-2.0
/// JMH microbenchmarks of the hot path, and standalone benchmarks of a single node's startup time
/// and partition scalability. For cluster-wide load, use `weir bench`.
///
/// To run the JMH benchmarks, build with `./mvnw -q -DskipTests package` and then run `java -cp
/// 'benchmarks/target/benchmarks.jar:broker-node/target/lib/*:benchmarks/target/lib/*'
/// org.openjdk.jmh.Main`. The benchmarks assert nothing; their results are meant to be compared
/// side by side.
package dev.weir.benchmarks;
