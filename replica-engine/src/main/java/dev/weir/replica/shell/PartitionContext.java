// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.error.LogException;
import dev.weir.replica.Clocks;
import dev.weir.replica.FlushScheduler;
import dev.weir.replica.PartitionDependencies;
import dev.weir.replica.core.partition.ReplicaIdentity;
import dev.weir.replica.core.partition.ReplicaLimits;

import java.util.function.Consumer;

/// The dependencies and limits shared by all partitions of one data directory. Partitions get even
/// their clocks and threads from here, so the same calls in the same order give the same results.
///
/// @param identity the node, process and directory of the replicas
/// @param threads the executors for work that must not run on the caller's thread
/// @param flushScheduler the directory's flush scheduler
/// @param ports the connections to other nodes
/// @param onLogFailure called, possibly more than once, when a log fails, which may also fail the
///   directory
/// @param onCommittedTruncation called when a replica truncates records that it knew to be
///   committed
/// @param mailboxCapacity the maximum number of queued events per partition
/// @param maxBatchBytes the maximum size of a batch from a client, regardless of topic settings
public record PartitionContext(
        ReplicaIdentity identity,
        PartitionExecutors threads,
        FlushScheduler flushScheduler,
        PartitionDependencies ports,
        Consumer<LogException> onLogFailure,
        Runnable onCommittedTruncation,
        Clocks clocks,
        ReplicaLimits limits,
        int mailboxCapacity,
        int maxBatchBytes) {

    /// The default maximum number of queued events per partition.
    public static final int MAILBOX_CAPACITY = 1_024;

    /// The highest batch size limit that a topic can have, and therefore the size that every
    /// follower accepts. It bounds the memory that a node needs for one batch.
    public static final int MAX_BATCH_BYTES = 32 << 20;
}
