// SPDX-License-Identifier: Apache-2.0
/// The command `weir bench`, which measures the throughput, latency and rebalance time of a running
/// cluster.
@NullMarked
package dev.weir.cli.bench;

import org.jspecify.annotations.NullMarked;
