// SPDX-License-Identifier: Apache-2.0

/// Rebuilds a partition's log whose files are missing or corrupt from the records that are still
/// intact (ADR 0026).
///
/// [SalvageableLog] scans one replica's files and produces a [IntactOffsetsSummary]. [SalvagePlan]
/// combines the summaries of all replicas, and [LogRebuilder] executes the plan.
/// [DeletedSegmentRestorer] restores a deleted segment from its open file descriptor.
@NullMarked
package dev.weir.log.salvage;

import org.jspecify.annotations.NullMarked;
