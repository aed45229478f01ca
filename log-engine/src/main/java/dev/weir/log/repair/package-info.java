// SPDX-License-Identifier: Apache-2.0
/// Detects corrupt records in an open log by scrubbing, and repairs them with copies from other
/// replicas. In the replica engine, `DirectoryScrubber` schedules this work and `RepairSource`
/// reads the copies. This package must not depend on `PartitionLog`.
@NullMarked
package dev.weir.log.repair;

import org.jspecify.annotations.NullMarked;
