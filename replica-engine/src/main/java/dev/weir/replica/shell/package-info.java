// SPDX-License-Identifier: Apache-2.0

/// One partition on this node: runs [dev.weir.replica.core.ReplicaStateMachine] over a
/// [dev.weir.mailbox.Mailbox], a [dev.weir.log.PartitionLog] and flush threads, and carries out
/// what it decides.
///
/// A partition's state belongs to the thread that drains its mailbox; everyone else sees published
/// snapshots.
@NullMarked
package dev.weir.replica.shell;

import org.jspecify.annotations.NullMarked;
