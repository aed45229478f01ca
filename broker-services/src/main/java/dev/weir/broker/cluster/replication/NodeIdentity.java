// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import java.util.UUID;

/// Identifies this process in replication handshakes, by cluster id, node id and incarnation id.
///
/// @param incarnation a unique id that is new at each start
public record NodeIdentity(UUID clusterId, int nodeId, UUID incarnation) {}
