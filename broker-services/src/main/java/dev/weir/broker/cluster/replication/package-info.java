// SPDX-License-Identifier: Apache-2.0

/// The gRPC streams that carry replication traffic between nodes.
///
/// ```
///   follower's node                                        leader's node
///   OutgoingLink (node, lane) ── Replicate, ToLeader ────▶ ReplicationService
///                             ◀── ToFollower, pushes ────
/// ```
///
/// There is one stream for each follower node, leader node and lane, on its own connection and
/// shared by all partitions. The two lanes separate in-sync replicas from those that are catching
/// up.
///
/// This package is only a transport and implements no replication rules. It may drop messages
/// whenever a limit is reached, because a broken link ends every replication session on it and the
/// sessions then restart.
///
/// It owns the streams, their outboxes and the bytes in them. It must not depend on logs, metadata
/// images or the `weir.v1` services.
@NullMarked
package dev.weir.broker.cluster.replication;

import org.jspecify.annotations.NullMarked;
