// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.kafka.records.FetchPoll.Stage;
import dev.weir.broker.kafka.records.Reading.Name;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.log.LogSlice;
import dev.weir.replica.FetchOutcome;
import dev.weir.turns.SerialTurns;
import dev.weir.turns.StreamTimers;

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
/// **Threading:** all state is touched in [SerialTurns] only; whoever brings an event runs it.
final class FetchSession {

    /// How long a client is to leave a busy node alone.
    private static final int BUSY_MS = 100;

    /// The longest wait for memory before an empty response; below the request timeout of clients.
    private static final long MEMORY_WAIT_MS = 15_000;

    /// What all sessions of a node have.
    record Context(FetchSources sources, StreamTimers timers, RequestMeters meters) {}

    private final Context context;
    private final Runnable onEmpty;
    private final SerialTurns turns = new SerialTurns(Runnable::run);
    private final Map<Name, Reading> partitions = new LinkedHashMap<>();

    /// To be looked at by the next fetch, in this order: those that have given records come last.
    /// The others wait for news, or are being looked at.
    private final LinkedHashSet<Reading> ready = new LinkedHashSet<>();

    private boolean isKept;
    private volatile int partitionCount;
    private @Nullable FetchPoll poll;

    /// @param isKept whether it outlives its first fetch
    /// @param onEmpty run when a fetch leaves the session without partitions
    FetchSession(Context context, boolean isKept, Runnable onEmpty) {
        this.onEmpty = onEmpty;
        this.context = context;
        this.isKept = isKept;
    }

    /// Answers a fetch, after it has taken what that changes.
    void poll(FetchPoll next) {
        turns.run(
                () -> {
                    if (poll != null) {
                        // Its client has gone elsewhere.
                        answer(poll);
                    }
                    poll = next;
                    change(next.request());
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
        next.call().onStopping(() -> turns.run(() -> answer(next)));
    }

    /// The number of partitions after the last fetch began. Thread-safe.
    int partitionCount() {
        return partitionCount;
    }

    /// Forgets all of it, after a fetch that is under way.
    void end() {
        turns.run(
                () -> {
                    isKept = false;
                    if (poll == null) {
                        forgetAll();
                    }
                });
    }

    private void change(FetchRequestData request) {
        for (var topic : request.forgottenTopicsData()) {
            for (int partition : topic.partitions()) {
                var gone = partitions.remove(new Name(topic.topic(), topic.topicId(), partition));
                if (gone != null) {
                    gone.cancel();
                    ready.remove(gone);
                }
            }
        }
        for (var topic : request.topics()) {
            for (var asked : topic.partitions()) {
                var name = new Name(topic.topic(), topic.topicId(), asked.partition());
                var reading = partitions.computeIfAbsent(name, Reading::new);
                reading.move(asked);
                ready.add(reading);
            }
        }
    }

    private void forgetAll() {
        partitions.values().forEach(Reading::cancel);
        partitions.clear();
        ready.clear();
    }

    /// Reads one partition after the other, so that each gets what those before it left.
    private void readNext(FetchPoll now, SequencedCollection<Reading> wanted) {
        int leftBytes = now.leftBytes();
        while (!wanted.isEmpty() && leftBytes > 0) {
            var reading = wanted.removeFirst();
            now.touch(reading);
            if (!context.sources.find(reading, now)) {
                now.tell();
            } else if (reading.isWorthReading()) {
                int fetch = reading.nextFetch();
                reading.read(
                        leftBytes,
                        outcome -> turns.run(() -> took(now, wanted, reading, fetch, outcome)));
                return;
            }
        }
        if (now.isFull() && now.stage() == Stage.READING) {
            describeUnread(now, wanted);
        }
        if (now.stage() == Stage.READING_AGAIN
                || now.isEnough()
                || now.request().maxWaitMs() <= 0
                || partitions.isEmpty()) {
            answer(now);
        } else {
            await(now);
        }
    }

    /// A full response lists every partition. Those for which no bytes are left still report their
    /// offsets or their error, and are read first by the next fetch.
    private void describeUnread(FetchPoll now, SequencedCollection<Reading> unread) {
        for (var reading : unread) {
            if (context.sources.find(reading, now)) {
                var _ = reading.isWorthReading();
            } else {
                now.tell();
            }
        }
    }

    private void took(
            FetchPoll now,
            SequencedCollection<Reading> wanted,
            Reading reading,
            int fetch,
            FetchOutcome outcome) {
        if (!now.equals(poll) || !reading.isCurrent(fetch)) {
            release(outcome);
            return;
        }
        if (outcome instanceof FetchOutcome.Data data) {
            reading.bounds(data.highWatermark(), data.logStartOffset());
            if (!now.tryHold(reading, data.slice())) {
                wanted.addFirst(reading);
                awaitMemory(now, wanted, data.slice());
                return;
            }
        } else {
            refuse(now, reading, outcome);
        }
        readNext(now, wanted);
    }

    /// Discards a slice for which there is no memory. A fetch that has other records is answered;
    /// one that has none reads again when memory is free.
    private void awaitMemory(FetchPoll now, SequencedCollection<Reading> wanted, LogSlice slice) {
        int memoryBytes = slice.memoryBytes();
        slice.release();
        if (now.holdsRecords()) {
            answer(now);
            return;
        }
        now.timer(context.timers.after(MEMORY_WAIT_MS, () -> turns.run(() -> answer(now))));
        now.awaitMemory(memoryBytes, () -> turns.run(() -> resume(now, wanted)));
    }

    private void resume(FetchPoll now, SequencedCollection<Reading> wanted) {
        if (now.equals(poll)) {
            now.enter(now.stage());
            readNext(now, wanted);
        }
    }

    private void await(FetchPoll now) {
        now.enter(Stage.WAITING);
        now.timer(
                context.timers.after(
                        now.request().maxWaitMs(), () -> turns.run(() -> readAgain(now))));
        now.releaseRecords();
        List.copyOf(now.touched()).forEach(this::await);
    }

    /// It waits at its replica, whether or not a fetch does.
    private void await(Reading reading) {
        int fetch = reading.nextFetch();
        reading.await(outcome -> turns.run(() -> woke(reading, fetch, outcome)));
    }

    private void woke(Reading reading, int fetch, FetchOutcome outcome) {
        if (!reading.isCurrent(fetch)) {
            release(outcome);
            return;
        }
        reading.woken();
        var now = poll;
        if (now == null || now.stage() != Stage.WAITING) {
            release(outcome);
            ready.add(reading);
            return;
        }
        now.touch(reading);
        if (outcome instanceof FetchOutcome.Data data) {
            reading.bounds(data.highWatermark(), data.logStartOffset());
            boolean isEnough = reading.isFresh() && data.slice().sizeBytes() >= now.bytesMin();
            if (!isEnough || !now.tryHold(reading, data.slice())) {
                reading.see(data.slice());
            }
        } else {
            refuse(now, reading, outcome);
        }
        if (now.isEnough()) {
            readAgain(now);
        } else {
            await(reading);
        }
    }

    /// Reads what was only looked at, and answers.
    private void readAgain(FetchPoll now) {
        if (!now.equals(poll) || now.stage() != Stage.WAITING) {
            return;
        }
        now.enter(Stage.READING_AGAIN);
        var stale = new ArrayDeque<Reading>();
        for (var reading : now.touched()) {
            if (reading.isStale()) {
                reading.cancel();
                stale.add(reading);
            }
        }
        readNext(now, stale);
    }

    private void refuse(FetchPoll now, Reading reading, FetchOutcome outcome) {
        if (outcome instanceof FetchOutcome.Overloaded) {
            now.response().setThrottleTimeMs(BUSY_MS);
        }
        var error = FetchErrors.of(outcome, now.call().version());
        if (error != Errors.NONE) {
            reading.bounds(-1, -1);
            reading.place().setErrorCode(error.code()).setAbortedTransactions(null);
        }
        now.tell();
    }

    private void answer(FetchPoll now) {
        if (!now.equals(poll)) {
            return;
        }
        poll = null;
        now.enter(Stage.ANSWERED);
        now.answer();
        context.meters.fetched(now.sentBytes());
        if (!isKept) {
            forgetAll();
            return;
        }
        for (var reading : now.touched()) {
            boolean isInPlace =
                    ready.contains(reading) || (reading.isWaiting() && reading.isFresh());
            if (!isInPlace) {
                reading.cancel();
                if (reading.isAtEnd()) {
                    await(reading);
                } else {
                    // Behind those that have given nothing yet.
                    ready.add(reading);
                }
            }
            reading.end();
        }
    }

    private static void release(FetchOutcome outcome) {
        if (outcome instanceof FetchOutcome.Data data) {
            data.slice().release();
        }
    }
}
