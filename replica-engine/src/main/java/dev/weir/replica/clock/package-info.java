// SPDX-License-Identifier: Apache-2.0
/// Suspends time-based deletion while the node's wall clock appears to be wrong. `ClockMonitor` is
/// the thread-safe entry point; the detection logic is in the subpackage `core`.
@NullMarked
package dev.weir.replica.clock;

import org.jspecify.annotations.NullMarked;
