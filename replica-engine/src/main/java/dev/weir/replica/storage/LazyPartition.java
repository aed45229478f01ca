// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.DiskHeadroom;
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
import dev.weir.replica.core.fetch.OffsetInspection;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.core.replication.LogTail;
import dev.weir.replica.core.status.ReplicaDiagnostics;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.shell.LocalPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Function;

/// A placeholder for a partition whose log is opened on first use, so that unused partitions do not
/// slow down startup or topic creation. The first request triggers the open; it and later requests
/// are queued and then forwarded in order.
///
/// Used only for partitions whose single replica is on this node. A replicated partition must be
/// open to respond to its other replicas.
///
/// The queue is bounded by the callers, like any other queue of a partition: by stream credit and
/// the budget for bytes in flight.
final class LazyPartition implements Partition {

    private enum State {
        UNOPENED,
        OPENING,
        OPEN
    }

    private final int nodeId;
    private final boolean hasFiles;
    private final Consumer<LazyPartition> opener;

    @GuardedBy("this")
    private final ArrayDeque<Consumer<Partition>> waiting = new ArrayDeque<>(0);

    @GuardedBy("this")
    private State state = State.UNOPENED;

    /// Completed while holding this object's monitor.
    private final CompletableFuture<Partition> delegate = new CompletableFuture<>();

    private volatile ReplicaAssignmentChange.Assigned assigned;

    /// @param hasFiles whether the partition had files at startup
    /// @param opener opens the partition on another thread and then calls [#onOpened]
    LazyPartition(
            ReplicaAssignmentChange.Assigned assigned,
            int nodeId,
            boolean hasFiles,
            Consumer<LazyPartition> opener) {
        this.assigned = assigned;
        this.nodeId = nodeId;
        this.hasFiles = hasFiles;
        this.opener = opener;
    }

    /// Returns whether a partition can stay unopened until its first request: this node has its
    /// only replica, and the controller is not waiting for a report of its log end. A log with
    /// `max.compaction.lag.ms` must be open, because only open logs are checked for that deadline.
    static boolean mayOpenLazily(ReplicaAssignmentChange.Assigned next, int nodeId) {
        var assignment = next.assignment();
        return assignment.replicas().size() == 1
                && assignment.isr().equals(List.of(nodeId))
                && !assignment.fsyncUnconfirmed()
                && !next.logConfig().compaction().hasMaxLag();
    }

    /// Returns the metadata with which the partition is opened.
    ReplicaAssignmentChange.Assigned assigned() {
        return assigned;
    }

    @Override
    public DiskHeadroom diskHeadroom() {
        return delegate.state() == Future.State.SUCCESS
                ? delegate.resultNow().diskHeadroom()
                : DiskHeadroom.UNLIMITED;
    }

    @Override
    public boolean isUnopened() {
        return (hasFiles || !assigned.assignment().remote().isEmpty()) && !delegate.isDone();
    }

    /// Applies new metadata, and opens the partition if the change requires it.
    void update(ReplicaAssignmentChange.Assigned next) {
        var mayOpenLazily =
                mayOpenLazily(next, nodeId)
                        && next.assignment().deletion().equals(assigned.assignment().deletion())
                        && next.assignment().remote().equals(assigned.assignment().remote());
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

    private static void applyImage(Partition partition, ReplicaAssignmentChange.Assigned next) {
        if (partition instanceof LocalPartition local) {
            local.applyImage(next.assignment(), next.config(), next.logConfig());
        }
    }

    /// Starts opening the partition without a request.
    ///
    /// @param onOpened runs once it is open or offline; must not block
    void open(Runnable onOpened) {
        forward(_ -> onOpened.run());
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
                // The thread that opens the partition forwards the queued calls.
            }
            case OPEN -> call.accept(delegate.join());
        }
    }

    /// Forwards the queued calls, and all later ones, to the opened partition, which may be an
    /// offline one.
    ///
    /// @param publish makes that partition visible to lookups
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

    /// Prevents the partition from being opened, unless that has already started.
    ///
    /// @return a future for the opened partition, or for an offline one if it was never opened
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
    public void listOffsets(
            OffsetQuery query,
            OptionalInt leaderEpoch,
            ResourceOwner owner,
            ListOffsetsListener listener) {
        forward(partition -> partition.listOffsets(query, leaderEpoch, owner, listener));
    }

    @Override
    public CompletableFuture<ReplicaDiagnostics> report() {
        return forwardAsync(Partition::report);
    }

    @Override
    public void onTransactionMessage(TransactionMessage.ToParticipant message) {
        forward(partition -> partition.onTransactionMessage(message));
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
    public CompletableFuture<OffsetInspection> contentAt(long offset, ResourceOwner owner) {
        return forwardAsync(partition -> partition.contentAt(offset, owner));
    }

    @Override
    public CompletableFuture<Optional<Usage>> usage() {
        return forwardAsync(Partition::usage);
    }

    @Override
    public CompletableFuture<Optional<LogTail>> tail() {
        return forwardAsync(Partition::tail);
    }

    @Override
    public CompletableFuture<Optional<List<SegmentInfo>>> segments() {
        return forwardAsync(Partition::segments);
    }

    @Override
    public long localStartOffset() {
        var current = delegate.getNow(null);
        return current == null ? 0 : current.localStartOffset();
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
                0,
                0,
                Optional.empty(),
                false,
                false,
                false);
    }

    @Override
    public Optional<PartitionStatus.Fault> fault() {
        var current = delegate.getNow(null);
        return current == null ? Optional.empty() : current.fault();
    }

    /// A fetch that can be cancelled before the partition is open.
    private static final class DeferredFetch implements PendingFetch {

        @GuardedBy("this")
        private boolean isCancelled;

        @GuardedBy("this")
        private @Nullable PendingFetch started;

        @GuardedBy("this")
        private boolean isStarting;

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
            // If the fetch is starting, the caller is its own listener, which is already running.
            if (isStarting || isCancelled) {
                return false;
            }
            isCancelled = true;
            return true;
        }
    }
}
