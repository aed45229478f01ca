// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.kafka.records.InFlightFetch.Stage;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.log.LogSlice;
import dev.weir.mailbox.SerialExecutor;
import dev.weir.mailbox.StreamTimer;
import dev.weir.replica.FetchOutcome;

import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedCollection;

/// The partitions that a client reads, with its positions. A session that is kept (KIP-227) is told
/// only what changes, and tells only what is new: a partition without news waits at its replica and
/// costs a fetch nothing.
///
/// A fetch is answered once there is as much as the client wants, or a partition has all that it
/// may give, or something is to be said, or the client's time is up.
///
/// **Threading:** all state is touched in [SerialExecutor] only; whoever brings an event runs it.
final class FetchSession {

    /// How long a client is to leave a busy node alone.
    private static final int THROTTLE_MS = 100;

    /// The longest wait for memory before an empty response; below the request timeout of clients.
    private static final long MEMORY_WAIT_MS = 15_000;

    /// What all sessions of a node have.
    record Context(FetchReplicaResolver sources, StreamTimer timers, RequestMeters meters) {}

    private final Context context;
    private final Runnable onEmpty;
    private final SerialExecutor serialExecutor = new SerialExecutor(Runnable::run);
    private final Map<CachedPartition.Key, CachedPartition> partitions = new LinkedHashMap<>();

    /// To be looked at by the next fetch, in this order: those that have given records come last.
    /// The others wait for news, or are being looked at.
    private final LinkedHashSet<CachedPartition> ready = new LinkedHashSet<>();

    private boolean isCached;
    private volatile int partitionCount;
    private @Nullable InFlightFetch current;

    /// @param isCached whether it outlives its first fetch
    /// @param onEmpty run when a fetch leaves the session without partitions
    FetchSession(Context context, boolean isCached, Runnable onEmpty) {
        this.onEmpty = onEmpty;
        this.context = context;
        this.isCached = isCached;
    }

    /// Answers a fetch, after it has taken what that changes.
    void handle(InFlightFetch next) {
        serialExecutor.run(
                () -> {
                    if (current != null) {
                        // Its client has gone elsewhere.
                        respond(current);
                    }
                    current = next;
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

    /// The number of partitions after the last fetch began. Thread-safe.
    int partitionCount() {
        return partitionCount;
    }

    /// Forgets all of it, after a fetch that is under way.
    void close() {
        serialExecutor.run(
                () -> {
                    isCached = false;
                    if (current == null) {
                        clear();
                    }
                });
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

    /// Reads one partition after the other, so that each gets what those before it left.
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

    /// A full response lists every partition. Those for which no bytes are left still report their
    /// offsets or their error, and are read first by the next fetch.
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
            cached.setBounds(data.highWatermark(), data.logStartOffset());
            if (!inFlight.tryHold(cached, data.slice())) {
                queue.addFirst(cached);
                awaitMemory(inFlight, queue, data.slice());
                return;
            }
        } else {
            reject(inFlight, cached, outcome);
        }
        readNext(inFlight, queue);
    }

    /// Discards a slice for which there is no memory. A fetch that has other records is answered;
    /// one that has none reads again when memory is free.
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

    /// It waits at its replica, whether or not a fetch does.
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
        if (outcome instanceof FetchOutcome.Data data) {
            cached.setBounds(data.highWatermark(), data.logStartOffset());
            boolean isSatisfied =
                    cached.isFresh() && data.slice().sizeBytes() >= inFlight.minBytes();
            if (!isSatisfied || !inFlight.tryHold(cached, data.slice())) {
                cached.observe(data.slice());
            }
        } else {
            reject(inFlight, cached, outcome);
        }
        if (inFlight.isSatisfied()) {
            readAgain(inFlight);
        } else {
            await(cached);
        }
    }

    /// Reads what was only looked at, and answers.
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
            cached.setBounds(-1, -1);
            cached.responseData().setErrorCode(error.code()).setAbortedTransactions(null);
        }
        inFlight.requireResponse();
    }

    private void respond(InFlightFetch inFlight) {
        if (!inFlight.equals(current)) {
            return;
        }
        current = null;
        inFlight.transitionTo(Stage.COMPLETED);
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
                    // Behind those that have given nothing yet.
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
