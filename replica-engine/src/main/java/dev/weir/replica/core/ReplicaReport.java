// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import java.util.List;

/// What a replica knows of its partition at one moment, for whoever asks why it is as it is.
/// Immutable.
///
/// @param logStartOffset inclusive
/// @param highWatermark exclusive end of what may be read
/// @param logEndOffset exclusive
/// @param durability what it goes by, which may be older than the newest image's
/// @param isDiskFull the last append or flush found no room on the disk
/// @param replicas all of them, this one first; empty unless it leads
public record ReplicaReport(
        ReplicaRole role,
        long logStartOffset,
        long highWatermark,
        long logEndOffset,
        Durability durability,
        boolean isDiskFull,
        List<ReplicaProgress> replicas) {}
