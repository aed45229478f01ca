// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.LogException;
import dev.weir.replica.Clocks;
import dev.weir.replica.FlushScheduler;
import dev.weir.replica.PartitionPorts;
import dev.weir.replica.core.ReplicaIdentity;
import dev.weir.replica.core.ReplicaLimits;

import java.util.function.Consumer;

/// What all partitions of one data directory share. Everything that a partition does not decide
/// itself comes from here, time and threads included: the same calls in the same order do the same.
///
/// @param identity of the replicas
/// @param threads run what a caller's thread must not
/// @param flushScheduler of the directory
/// @param ports to other nodes
/// @param onLogFailure told, once or more, that a log failed, and with it the directory
/// @param onCommittedTruncation told that a replica gave up what it knew to be committed
/// @param mailboxCapacity events that may wait in front of one partition
/// @param maxBatchBytes largest batch taken from clients, whatever a topic says
public record PartitionContext(
        ReplicaIdentity identity,
        PartitionExecutors threads,
        FlushScheduler flushScheduler,
        PartitionPorts ports,
        Consumer<LogException> onLogFailure,
        Runnable onCommittedTruncation,
        Clocks clocks,
        ReplicaLimits limits,
        int mailboxCapacity,
        int maxBatchBytes) {

    /// Events in front of one partition, unless there is a reason.
    public static final int MAILBOX_CAPACITY = 1_024;

    /// Largest batch that any topic may be set to take, and so every follower takes.
    public static final int MAX_BATCH_BYTES = 32 << 20;
}
