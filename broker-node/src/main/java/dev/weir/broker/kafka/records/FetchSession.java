// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.kafka.records.InFlightFetch.Stage;
import dev.weir.log.segment.LogSlice;
import dev.weir.mailbox.OutputCork;
import dev.weir.mailbox.SerialExecutor;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.time.Scheduler;

import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SequencedCollection;

/// Serves the `Fetch` requests of one fetch session (KIP-227), tracking the client's partitions and
/// fetch offsets. A sessionless fetch uses a temporary instance.
///
/// In a cached session, requests and responses carry only changes. An idle partition waits for data
/// at its replica and adds no cost to a fetch.
///
/// A fetch completes when `min_bytes` are available, a partition reaches its size limit, an error
/// or redirect must be reported, or `max_wait_ms` elapses.
///
/// Thread-safe: all state is accessed through a [SerialExecutor], which runs on the threads that
/// submit events.
final class FetchSession {

    /// The throttle time sent to the client when the node is overloaded.
    private static final int THROTTLE_MS = 100;

    /// The longest wait for memory before an empty response; below the request timeout of clients.
    private static final long MEMORY_WAIT_MS = 15_000;

    /// The dependencies shared by all sessions of a node.
    record Context(FetchReplicaResolver sources, Scheduler timers, RequestMeters meters) {}

    private final Context context;
    private final Runnable onEmpty;
    private final SerialExecutor serialExecutor = new SerialExecutor(Runnable::run);
    private final Map<CachedPartition.Key, CachedPartition> partitions = new LinkedHashMap<>();

    /// The partitions that the next fetch reads, in order. Those that just returned records go
    /// last, for fairness. All other partitions are waiting for data or being read.
    private final LinkedHashSet<CachedPartition> ready = new LinkedHashSet<>();

    private IsolationLevel isolation = IsolationLevel.READ_UNCOMMITTED;
    private boolean isCached;
    private volatile int partitionCount;
    private @Nullable InFlightFetch current;

    /// Creates an empty session.
    ///
    /// @param isCached whether the session outlives its first fetch
    /// @param onEmpty run when a fetch leaves the session without partitions
    FetchSession(Context context, boolean isCached, Runnable onEmpty) {
        this.onEmpty = onEmpty;
        this.context = context;
        this.isCached = isCached;
    }

    /// Applies a request's changes to the session and then serves the fetch.
    void handle(InFlightFetch next) {
        serialExecutor.run(
                () -> {
                    if (current != null) {
                        // The client has abandoned the previous fetch.
                        respond(current);
                    }
                    current = next;
                    setIsolation(next.isolation());
                    update(next.request());
                    partitionCount = partitions.size();
                    if (partitions.isEmpty()) {
                        // As in Kafka, a session ends when its last partition is removed.
                        next.response().setSessionId(0);
                        onEmpty.run();
                    }
                    if (next.isFull()) {
                        partitions.values().forEach(next::touch);
                    }
                    readNext(next, ready);
                });
        next.call().onStopping(() -> serialExecutor.run(() -> respond(next)));
    }

    /// Returns the number of partitions as of the start of the last fetch. Thread-safe.
    int partitionCount() {
        return partitionCount;
    }

    /// Discards the session's state once any in-flight fetch has completed.
    void close() {
        serialExecutor.run(
                () -> {
                    isCached = false;
                    if (current == null) {
                        clear();
                    }
                });
    }

    /// Restarts the waiting reads if the client changes its isolation level within the session.
    private void setIsolation(IsolationLevel requested) {
        if (requested != isolation) {
            isolation = requested;
            partitions.values().forEach(CachedPartition::cancel);
            ready.addAll(partitions.values());
        }
    }

    private void update(FetchRequestData request) {
        for (var topic : request.forgottenTopicsData()) {
            for (int partition : topic.partitions()) {
                var removed =
                        partitions.remove(
                                new CachedPartition.Key(topic.topic(), topic.topicId(), partition));
                if (removed != null) {
                    removed.cancel();
                    ready.remove(removed);
                }
            }
        }
        for (var topic : request.topics()) {
            for (var requested : topic.partitions()) {
                var name =
                        new CachedPartition.Key(
                                topic.topic(), topic.topicId(), requested.partition());
                var cached = partitions.computeIfAbsent(name, CachedPartition::new);
                cached.update(requested);
                ready.add(cached);
            }
        }
    }

    private void clear() {
        partitions.values().forEach(CachedPartition::cancel);
        partitions.clear();
        ready.clear();
    }

    /// Reads the partitions one at a time, so that each is limited to the bytes that the earlier
    /// ones left.
    private void readNext(InFlightFetch inFlight, SequencedCollection<CachedPartition> queue) {
        int remainingBytes = inFlight.remainingBytes();
        while (!queue.isEmpty() && remainingBytes > 0) {
            var cached = queue.removeFirst();
            inFlight.touch(cached);
            if (!context.sources.resolve(cached, inFlight)) {
                inFlight.requireResponse();
            } else if (cached.refreshAndCheckForData()) {
                int fetchId = cached.nextFetchId();
                cached.read(
                        remainingBytes,
                        inFlight.receivedNs(),
                        outcome ->
                                serialExecutor.run(
                                        () -> onRead(inFlight, queue, cached, fetchId, outcome)));
                return;
            }
        }
        if (inFlight.isFull() && inFlight.stage() == Stage.READING) {
            describeUnread(inFlight, queue);
        }
        if (inFlight.stage() == Stage.READING_AGAIN
                || inFlight.isSatisfied()
                || inFlight.request().maxWaitMs() <= 0
                || partitions.isEmpty()) {
            respond(inFlight);
        } else {
            await(inFlight);
        }
    }

    /// Fills in the partitions for which no bytes are left, because a full response lists every
    /// partition. They report their offsets or their error, and the next fetch reads them first.
    private void describeUnread(
            InFlightFetch inFlight, SequencedCollection<CachedPartition> unread) {
        for (var cached : unread) {
            if (context.sources.resolve(cached, inFlight)) {
                var _ = cached.refreshAndCheckForData();
            } else {
                inFlight.requireResponse();
            }
        }
    }

    private void onRead(
            InFlightFetch inFlight,
            SequencedCollection<CachedPartition> queue,
            CachedPartition cached,
            int fetchId,
            FetchOutcome outcome) {
        if (!inFlight.equals(current) || !cached.isCurrent(fetchId)) {
            release(outcome);
            return;
        }
        if (outcome instanceof FetchOutcome.Data data) {
            cached.setBounds(data);
            if (inFlight.holdsRecords() && !inFlight.fits(cached, data.slice())) {
                // Only the first batch of a response may exceed the size limits (KIP-74).
                data.slice().release();
                queue.addFirst(cached);
                inFlight.markSizeLimitReached();
            } else if (!inFlight.tryHold(cached, data)) {
                queue.addFirst(cached);
                awaitMemory(inFlight, queue, data.slice());
                return;
            }
        } else {
            reject(inFlight, cached, outcome);
        }
        readNext(inFlight, queue);
    }

    /// Discards a slice for which there is no memory. If the fetch already holds records, it
    /// completes now; otherwise it reads again when memory is available.
    private void awaitMemory(
            InFlightFetch inFlight, SequencedCollection<CachedPartition> queue, LogSlice slice) {
        int memoryBytes = slice.memoryBytes();
        slice.release();
        if (inFlight.holdsRecords()) {
            respond(inFlight);
            return;
        }
        inFlight.setTimer(
                context.timers.schedule(
                        MEMORY_WAIT_MS, () -> serialExecutor.run(() -> respond(inFlight))));
        inFlight.awaitMemory(memoryBytes, () -> serialExecutor.run(() -> resume(inFlight, queue)));
    }

    private void resume(InFlightFetch inFlight, SequencedCollection<CachedPartition> queue) {
        if (inFlight.equals(current)) {
            inFlight.transitionTo(inFlight.stage());
            readNext(inFlight, queue);
        }
    }

    private void await(InFlightFetch inFlight) {
        inFlight.transitionTo(Stage.WAITING);
        inFlight.setTimer(
                context.timers.schedule(
                        inFlight.request().maxWaitMs(),
                        () -> serialExecutor.run(() -> readAgain(inFlight))));
        inFlight.releaseRecords();
        List.copyOf(inFlight.touched()).forEach(this::await);
    }

    /// Makes a partition wait for data at its replica. The wait continues between fetches.
    private void await(CachedPartition cached) {
        int fetchId = cached.nextFetchId();
        cached.await(
                outcome -> serialExecutor.run(() -> onDataAvailable(cached, fetchId, outcome)));
    }

    private void onDataAvailable(CachedPartition cached, int fetchId, FetchOutcome outcome) {
        if (!cached.isCurrent(fetchId)) {
            release(outcome);
            return;
        }
        cached.clearPending();
        var inFlight = current;
        if (inFlight == null || inFlight.stage() != Stage.WAITING) {
            release(outcome);
            ready.add(cached);
            return;
        }
        inFlight.touch(cached);
        // The wait may have begun in an earlier fetch, whose authorization does not cover this one.
        // An authenticated user may also have lost a permission while this fetch was waiting.
        boolean isAuthorized =
                cached.isResolved()
                        && inFlight.call().caller().principal().equals(Principal.ANONYMOUS);
        if (!isAuthorized && !context.sources.resolve(cached, inFlight)) {
            release(outcome);
            inFlight.requireResponse();
        } else if (outcome instanceof FetchOutcome.Data data) {
            cached.setBounds(data);
            boolean canHold = cached.isFresh() && inFlight.accepts(cached, data.slice());
            if (!canHold || !inFlight.tryHold(cached, data)) {
                cached.observe(data.slice());
            }
        } else if (cached.isFresh()) {
            reject(inFlight, cached, outcome);
        } else {
            // The error is for a later offset. The client would discard the records before it.
            inFlight.requireResponse();
        }
        if (inFlight.isSatisfied()) {
            // The records of partitions that are committed together share one response.
            OutputCork.runOrDefer(() -> serialExecutor.run(() -> readAgain(inFlight)));
        } else {
            await(cached);
        }
    }

    /// Reads the records that were observed but not kept, and then responds.
    private void readAgain(InFlightFetch inFlight) {
        if (!inFlight.equals(current) || inFlight.stage() != Stage.WAITING) {
            return;
        }
        inFlight.transitionTo(Stage.READING_AGAIN);
        var stale = new ArrayDeque<CachedPartition>();
        for (var cached : inFlight.touched()) {
            if (cached.isStale()) {
                cached.cancel();
                stale.add(cached);
            }
        }
        readNext(inFlight, stale);
    }

    private void reject(InFlightFetch inFlight, CachedPartition cached, FetchOutcome outcome) {
        if (outcome instanceof FetchOutcome.Overloaded) {
            inFlight.response().setThrottleTimeMs(THROTTLE_MS);
        }
        var error = FetchErrorMapper.of(outcome, inFlight.call().version());
        if (error != Errors.NONE) {
            countFailure(cached, outcome);
            cached.clearBounds();
            cached.responseData().setErrorCode(error.code()).setAbortedTransactions(null);
        }
        inFlight.requireResponse();
    }

    private void countFailure(CachedPartition cached, FetchOutcome outcome) {
        var id = cached.replica().id();
        var errors = new PartitionErrors(cached.key().topic(), id.partition(), OptionalInt.empty());
        context.meters.topicFailed(id.topicId(), "fetch", errors.of(outcome).reason().name());
    }

    private void respond(InFlightFetch inFlight) {
        if (!inFlight.equals(current)) {
            return;
        }
        current = null;
        inFlight.transitionTo(Stage.COMPLETED);
        if (partitions.size() > 1
                && !inFlight.call().caller().isForwarded()
                && inFlight.reportsLeaderChange()) {
            // If the partitions now have different leaders, @platformatic/kafka repeats the fetch
            // at this node, and its consumer stops unless it gets a response.
            inFlight.call().expectRetry();
        }
        inFlight.respond();
        context.meters.fetched(inFlight.sentBytes());
        if (!isCached) {
            clear();
            return;
        }
        for (var cached : inFlight.touched()) {
            boolean isQueuedOrParked =
                    ready.contains(cached) || (cached.isWaiting() && cached.isFresh());
            if (!isQueuedOrParked) {
                cached.cancel();
                if (cached.isAtEnd()) {
                    await(cached);
                } else {
                    // Queue it behind the partitions that have not been served yet.
                    ready.add(cached);
                }
            }
            cached.finishResponse();
        }
    }

    private static void release(FetchOutcome outcome) {
        if (outcome instanceof FetchOutcome.Data data) {
            data.slice().release();
        }
    }
}
