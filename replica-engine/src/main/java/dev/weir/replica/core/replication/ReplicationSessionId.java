// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.replication;

import java.util.UUID;

/// Identifies one replication session between a follower and the leader of its partition.
///
/// @param incarnation the id of the follower's process
/// @param number increases over the life of that process; the leader uses only the highest that it
///   has seen
public record ReplicationSessionId(UUID incarnation, long number) {}
