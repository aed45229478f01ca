// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.producer.ActiveProducer;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.replica.FetchListener;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsListener;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.PendingFetch;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.OffsetInspection;
import dev.weir.replica.core.OffsetQuery;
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
final class LazyPartition implements Partition {

    private enum State {
        UNOPENED,
        OPENING,
        OPEN
    }

    private final int nodeId;
    private final boolean hasFiles;
    private final Consumer<LazyPartition> opener;
    private final ArrayDeque<Consumer<Partition>> waiting = new ArrayDeque<>(0); // guarded by this
    private State state = State.UNOPENED; // guarded by this

    /// Done by who holds this.
    private final CompletableFuture<Partition> delegate = new CompletableFuture<>();

    private volatile ReplicaChange.Assigned assigned;

    /// @param hasFiles whether it held records at the start
    /// @param opener has it opened by another thread, and then calls [#onOpened]
    LazyPartition(
            ReplicaChange.Assigned assigned,
            int nodeId,
            boolean hasFiles,
            Consumer<LazyPartition> opener) {
        this.assigned = assigned;
        this.nodeId = nodeId;
        this.hasFiles = hasFiles;
        this.opener = opener;
    }

    /// Whether a partition has nothing to do before somebody calls: this node has its only copy,
    /// and nobody waits to hear how far that reaches. A log with `max.compaction.lag.ms` must be
    /// open, because only open logs are checked for that deadline.
    static boolean mayOpenLazily(ReplicaChange.Assigned next, int nodeId) {
        var assignment = next.assignment();
        return assignment.replicaIds().equals(List.of(nodeId))
                && assignment.isr().equals(List.of(nodeId))
                && !assignment.fsyncUnconfirmed()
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
    public boolean isUnopened() {
        return hasFiles && !delegate.isDone();
    }

    /// Takes another state of the metadata.
    void update(ReplicaChange.Assigned next) {
        var mayOpenLazily =
                mayOpenLazily(next, nodeId)
                        && next.assignment().deletion().equals(assigned.assignment().deletion());
        synchronized (this) {
            if (state == State.UNOPENED) {
                assigned = next;
                if (mayOpenLazily) {
                    return;
                }
            }
        }
        forward(partition -> applyImage(partition, next));
    }

    private static void applyImage(Partition partition, ReplicaChange.Assigned next) {
        if (partition instanceof LocalPartition local) {
            local.applyImage(next.assignment(), next.config(), next.logConfig());
        }
    }

    /// Has it opened, though nobody calls.
    void open() {
        forward(_ -> {});
    }

    private void forward(Consumer<Partition> call) {
        State before;
        synchronized (this) {
            before = state;
            if (before != State.OPEN) {
                waiting.add(call);
                state = State.OPENING;
            }
        }
        switch (before) {
            case UNOPENED -> opener.accept(this);
            case OPENING -> {
                // Whoever opens it passes on what waits.
            }
            case OPEN -> call.accept(delegate.join());
        }
    }

    /// It is open, or cannot be opened: what waits goes there, and after it all else.
    ///
    /// @param publish lets others find that one
    void onOpened(Partition partition, Runnable publish) {
        while (true) {
            Consumer<Partition> next;
            synchronized (this) {
                next = waiting.poll();
                if (next == null) {
                    state = State.OPEN;
                    publish.run();
                    delegate.complete(partition);
                    return;
                }
            }
            next.accept(partition);
        }
    }

    /// Lets it rest for good.
    ///
    /// @return once it is not being opened: what it became, an offline one if it was not opened
    CompletableFuture<Partition> close() {
        synchronized (this) {
            if (state == State.UNOPENED) {
                state = State.OPEN;
                delegate.complete(
                        new OfflinePartition(
                                id(), assigned.assignment(), "the partition is closed"));
            }
        }
        return delegate;
    }

    @Override
    public TopicIdPartition id() {
        return assigned.id();
    }

    @Override
    public void produce(ProduceParams command, ProduceListener listener) {
        forward(partition -> partition.produce(command, listener));
    }

    @Override
    public PendingFetch fetch(FetchParams command, FetchListener listener) {
        var deferred = new DeferredFetch();
        forward(partition -> deferred.begin(partition, command, listener));
        return deferred;
    }

    @Override
    public void listOffsets(
            OffsetQuery query, OptionalInt leaderEpoch, ListOffsetsListener listener) {
        forward(partition -> partition.listOffsets(query, leaderEpoch, listener));
    }

    @Override
    public CompletableFuture<ReplicaReport> report() {
        return forwardAsync(Partition::report);
    }

    @Override
    public CompletableFuture<List<ActiveProducer>> producers() {
        return forwardAsync(Partition::producers);
    }

    @Override
    public CompletableFuture<OffsetInspection> contentAt(long offset) {
        return forwardAsync(partition -> partition.contentAt(offset));
    }

    @Override
    public CompletableFuture<Optional<Usage>> usage() {
        return forwardAsync(Partition::usage);
    }

    @Override
    public CompletableFuture<Optional<List<SegmentInfo>>> segments() {
        return forwardAsync(Partition::segments);
    }

    private <T> CompletableFuture<T> forwardAsync(Function<Partition, CompletableFuture<T>> call) {
        var found = new CompletableFuture<Partition>();
        forward(found::complete);
        return found.thenCompose(call);
    }

    @Override
    public PartitionStatus status() {
        var current = delegate.getNow(null);
        if (current != null) {
            return current.status();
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
    private static final class DeferredFetch implements PendingFetch {

        private boolean isCancelled; // guarded by this
        private @Nullable PendingFetch started; // guarded by this
        private boolean isStarting; // guarded by this

        synchronized void begin(Partition partition, FetchParams command, FetchListener listener) {
            if (!isCancelled) {
                isStarting = true;
                started = partition.fetch(command, listener);
            }
        }

        @Override
        public synchronized boolean cancel() {
            if (started != null) {
                return started.cancel();
            }
            // By its own listener, which is being called.
            if (isStarting || isCancelled) {
                return false;
            }
            isCancelled = true;
            return true;
        }
    }
}
