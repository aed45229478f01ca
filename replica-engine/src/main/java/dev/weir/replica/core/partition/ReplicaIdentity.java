// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.partition;

import java.util.UUID;

/// Identifies the local replica of a partition by node, process and data directory.
///
/// @param nodeId this node's id
/// @param incarnation the id of this process, which is new after every start
/// @param directoryId the id of the data directory that holds the log
public record ReplicaIdentity(int nodeId, UUID incarnation, UUID directoryId) {}
