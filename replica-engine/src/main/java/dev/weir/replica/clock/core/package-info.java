// SPDX-License-Identifier: Apache-2.0
/// The logic that detects an unreliable wall clock. `ClockAnomalyDetector` compares clock readings
/// and reports a `ClockAnomaly`. This package must not use clocks, threads or I/O.
@NullMarked
package dev.weir.replica.clock.core;

import org.jspecify.annotations.NullMarked;
