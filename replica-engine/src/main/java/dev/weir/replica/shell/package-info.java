// SPDX-License-Identifier: Apache-2.0

/// Runs partition replicas on this node. `LocalPartition` feeds events from a
/// [dev.weir.mailbox.Mailbox] to a [dev.weir.replica.core.ReplicaStateMachine] and executes the
/// resulting effects on a [dev.weir.log.PartitionLog], the flush threads and the network.
///
/// A partition's state is confined to the thread that is draining its mailbox; one such run is
/// called a turn. Other threads read published snapshots.
@NullMarked
package dev.weir.replica.shell;

import org.jspecify.annotations.NullMarked;
