// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.producer.ActiveProducer;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.replica.FetchCommand;
import dev.weir.replica.FetchListener;
import dev.weir.replica.ListOffsetsListener;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.PendingFetch;
import dev.weir.replica.ProduceCommand;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.core.OffsetContent;
import dev.weir.replica.core.OffsetQuestion;
import dev.weir.replica.core.ReplicaReport;
import dev.weir.replica.shell.LocalPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/// A partition that nobody has used since the node started or it was made. It has no open log, so
/// it costs neither a start nor a creation anything. The first call has the log opened; that one
/// and those that come meanwhile are passed on in their order.
///
/// Only of partitions whose one copy is here: others wait for replicas, not for calls.
///
/// **Bound:** what waits is bounded by who calls, as for any queue of a partition: by the credit of
/// streams and the budget of bytes in flight.
final class RestingPartition implements Partition {

    private enum State {
        RESTING,
        OPENING,
        OPEN
    }

    private final int nodeId;
    private final boolean hasFiles;
    private final Consumer<RestingPartition> opener;
    private final ArrayDeque<Consumer<Partition>> waiting = new ArrayDeque<>(0); // guarded by this
    private State state = State.RESTING; // guarded by this

    /// Done by who holds this.
    private final CompletableFuture<Partition> became = new CompletableFuture<>();

    private volatile ReplicaChange.Assigned assigned;

    /// @param hasFiles whether it held records at the start
    /// @param opener has it opened by another thread, and then calls [#opened]
    RestingPartition(
            ReplicaChange.Assigned assigned,
            int nodeId,
            boolean hasFiles,
            Consumer<RestingPartition> opener) {
        this.assigned = assigned;
        this.nodeId = nodeId;
        this.hasFiles = hasFiles;
        this.opener = opener;
    }

    /// Whether a partition has nothing to do before somebody calls: this node has its only copy,
    /// and nobody waits to hear how far that reaches. A log with `max.compaction.lag.ms` must be
    /// open, because only open logs are checked for that deadline.
    static boolean mayRest(ReplicaChange.Assigned next, int nodeId) {
        var assignment = next.assignment();
        return assignment.replicaIds().equals(List.of(nodeId))
                && assignment.isr().equals(List.of(nodeId))
                && !assignment.fsyncUnproven()
                && !next.logConfig().compaction().hasMaxLag();
    }

    /// What it is opened with.
    ReplicaChange.Assigned assigned() {
        return assigned;
    }

    boolean hasFiles() {
        return hasFiles;
    }

    @Override
    public boolean isResting() {
        return hasFiles && !became.isDone();
    }

    /// Takes another state of the metadata.
    void change(ReplicaChange.Assigned next) {
        var mayRest =
                mayRest(next, nodeId)
                        && next.assignment().deletion().equals(assigned.assignment().deletion());
        synchronized (this) {
            if (state == State.RESTING) {
                assigned = next;
                if (mayRest) {
                    return;
                }
            }
        }
        pass(partition -> follow(partition, next));
    }

    private static void follow(Partition partition, ReplicaChange.Assigned next) {
        if (partition instanceof LocalPartition local) {
            local.applyImage(next.assignment(), next.config(), next.logConfig());
        }
    }

    /// Has it opened, though nobody calls.
    void wake() {
        pass(_ -> {});
    }

    private void pass(Consumer<Partition> call) {
        State before;
        synchronized (this) {
            before = state;
            if (before != State.OPEN) {
                waiting.add(call);
                state = State.OPENING;
            }
        }
        switch (before) {
            case RESTING -> opener.accept(this);
            case OPENING -> {
                // Whoever opens it passes on what waits.
            }
            case OPEN -> call.accept(became.join());
        }
    }

    /// It is open, or cannot be opened: what waits goes there, and after it all else.
    ///
    /// @param publish lets others find that one
    void opened(Partition partition, Runnable publish) {
        while (true) {
            Consumer<Partition> next;
            synchronized (this) {
                next = waiting.poll();
                if (next == null) {
                    state = State.OPEN;
                    publish.run();
                    became.complete(partition);
                    return;
                }
            }
            next.accept(partition);
        }
    }

    /// Lets it rest for good.
    ///
    /// @return once it is not being opened: what it became, an offline one if it was not opened
    CompletableFuture<Partition> end() {
        synchronized (this) {
            if (state == State.RESTING) {
                state = State.OPEN;
                became.complete(
                        new OfflinePartition(
                                id(), assigned.assignment(), "the partition is closed"));
            }
        }
        return became;
    }

    @Override
    public TopicIdPartition id() {
        return assigned.id();
    }

    @Override
    public void produce(ProduceCommand command, ProduceListener listener) {
        pass(partition -> partition.produce(command, listener));
    }

    @Override
    public PendingFetch fetch(FetchCommand command, FetchListener listener) {
        var late = new LateFetch();
        pass(partition -> late.begin(partition, command, listener));
        return late;
    }

    @Override
    public void listOffsets(
            OffsetQuestion question, OptionalInt leaderEpoch, ListOffsetsListener listener) {
        pass(partition -> partition.listOffsets(question, leaderEpoch, listener));
    }

    @Override
    public CompletableFuture<ReplicaReport> report() {
        return passed(Partition::report);
    }

    @Override
    public CompletableFuture<List<ActiveProducer>> producers() {
        return passed(Partition::producers);
    }

    @Override
    public CompletableFuture<OffsetContent> contentAt(long offset) {
        return passed(partition -> partition.contentAt(offset));
    }

    @Override
    public CompletableFuture<Optional<Usage>> usage() {
        return passed(Partition::usage);
    }

    @Override
    public CompletableFuture<Optional<List<SegmentInfo>>> segments() {
        return passed(Partition::segments);
    }

    private <T> CompletableFuture<T> passed(Function<Partition, CompletableFuture<T>> call) {
        var found = new CompletableFuture<Partition>();
        pass(found::complete);
        return found.thenCompose(call);
    }

    @Override
    public PartitionStatus status() {
        var there = became.getNow(null);
        if (there != null) {
            return there.status();
        }
        var assignment = assigned.assignment();
        return new PartitionStatus(
                id(),
                assignment.leaderId(),
                assignment.leaderEpoch(),
                assignment.partitionEpoch(),
                assignment.replicaIds(),
                assignment.isr(),
                assignment.leaderId() == nodeId,
                0,
                0,
                0,
                0,
                Optional.empty(),
                false,
                false,
                false);
    }

    /// A fetch that may be withdrawn before it has begun.
    private static final class LateFetch implements PendingFetch {

        private boolean isCancelled; // guarded by this
        private @Nullable PendingFetch begun; // guarded by this
        private boolean isBeginning; // guarded by this

        synchronized void begin(Partition partition, FetchCommand command, FetchListener listener) {
            if (!isCancelled) {
                isBeginning = true;
                begun = partition.fetch(command, listener);
            }
        }

        @Override
        public synchronized boolean cancel() {
            if (begun != null) {
                return begun.cancel();
            }
            // By its own listener, which is being called.
            if (isBeginning || isCancelled) {
                return false;
            }
            isCancelled = true;
            return true;
        }
    }
}
