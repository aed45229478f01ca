// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import java.util.List;

/// An immutable diagnostic snapshot of a replica: its role, its offsets and, on the leader, the
/// progress of all replicas.
///
/// @param logStartOffset the first readable offset, inclusive
/// @param highWatermark the end of the readable records, exclusive
/// @param logEndOffset the end of the log, exclusive
/// @param durability the level that the replica currently applies, which may lag the latest
///   metadata
/// @param isDiskFull whether the last append or flush failed for lack of space
/// @param replicas the progress of all replicas, this one first; empty unless this replica is the
///   leader
public record ReplicaDiagnostics(
        ReplicaRole role,
        long logStartOffset,
        long highWatermark,
        long logEndOffset,
        Durability durability,
        boolean isDiskFull,
        List<ReplicaProgress> replicas) {}
