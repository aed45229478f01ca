// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.cluster.routing.ManualScheduler;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.SilenceTimer;
import dev.weir.broker.foundation.limits.TestResources;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.service.fetch.model.ResponseRecord;
import dev.weir.broker.service.group.core.AssignmentStrategy;
import dev.weir.broker.service.group.core.GroupSubscription;
import dev.weir.broker.service.schema.decode.InMemorySchemas;
import dev.weir.broker.service.transaction.session.ScriptedTransactions;
import dev.weir.client.TopicPartition;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/// Runs one stream of a real [ConsumeService] without a node, and acts as its client.
///
/// The stream runs on its own thread. A test calls [#awaitIdle] between its steps, so the order of
/// events does not depend on scheduling. Closing the fixture checks that the stream has released
/// all its resources.
final class ConsumeFixture implements AutoCloseable {

    static final TopicPartition P0 = new TopicPartition("t", 0);
    static final TopicPartition P1 = new TopicPartition("t", 1);
    static final int MEMORY_BYTES = 1 << 20;
    static final long SESSION_TIMEOUT_MS = 15_000;

    /// The encoded size that the responder reports for every delivery.
    static final int DELIVERY_BYTES = 1_000;

    final InMemoryConsumeBackend backend = new InMemoryConsumeBackend();
    final InMemorySchemas schemas = new InMemorySchemas();
    final ScriptedTransactions transactions = new ScriptedTransactions();
    final MemoryBudget readAheadMemory = new MemoryBudget(MEMORY_BYTES);
    final MemoryBudget filterMemory = new MemoryBudget(MEMORY_BYTES);
    final FetchMemoryLimiter largeBatches = new FetchMemoryLimiter(MEMORY_BYTES);
    final OpenStreamRegistry streams = new OpenStreamRegistry();
    final RequestResources resources = TestResources.create(TestResources.LIMITS, new Meters());

    /// Runs the liveness timeouts. Advance it only while the stream is idle.
    final ManualScheduler timers = new ManualScheduler();

    /// Each delivery as `id: partition [offsets]`.
    final List<String> deliveries = new CopyOnWriteArrayList<>();

    /// Each call of [ConsumeStream.Responder#end], as `OK` or `reason: message`.
    final List<String> ends = new CopyOnWriteArrayList<>();

    /// The number of requests that the stream has asked for.
    final AtomicInteger requested = new AtomicInteger();

    final List<String> countedErrors = new CopyOnWriteArrayList<>();
    final AtomicLong countedSkips = new AtomicLong();
    final AtomicInteger countedStreams = new AtomicInteger();

    volatile String groupFilter = "";
    volatile boolean isTransportReady = true;
    volatile boolean isClientReading = true;
    volatile boolean isReset;
    private volatile boolean isCancelled;
    private final CompletableFuture<Thread> thread = new CompletableFuture<>();
    private @Nullable ConsumeStream started;

    /// Returns the default options for group `g` and topic `t`.
    static ConsumeOptions.Builder options() {
        return ConsumeOptions.builder("g", subscription("", "t"));
    }

    static GroupSubscription subscription(String pattern, String... topics) {
        return new GroupSubscription(
                new TreeSet<>(List.of(topics)), pattern, AssignmentStrategy.STICKY, "");
    }

    ConsumeStream open(ConsumeOptions.Builder options) {
        var service =
                new ConsumeService(
                        _ -> {
                            thread.complete(Thread.currentThread());
                            return backend;
                        },
                        (_, _, _) -> transactions.newCommitter(),
                        _ -> groupFilter,
                        filterMemory,
                        readAheadMemory,
                        largeBatches,
                        resources,
                        streams,
                        backend,
                        SESSION_TIMEOUT_MS,
                        schemas.decoders());
        return service.openStream(
                TestCallers.ANONYMOUS,
                options.build(),
                new SilenceTimer(timers, timers, () -> false),
                new RecordingResponder());
    }

    /// Starts a stream that is assigned these partitions, and waits until it is idle.
    ConsumeStream start(ConsumeOptions.Builder options, TopicPartition... assigned) {
        List.of(assigned).forEach(backend::assign);
        var stream = open(options);
        started = stream;
        stream.start();
        awaitIdle();
        return stream;
    }

    /// Waits until the stream has ended, or is blocked in a poll with nothing left to do.
    void awaitIdle() {
        await("an idle stream").until(() -> backend.isPollBlocked() || !thread.join().isAlive());
    }

    /// Waits until the stream waits for its client outside a poll, which is its only timed wait.
    void awaitWaitingForClient() {
        await("a wait for the client")
                .until(() -> thread.join().getState() == Thread.State.TIMED_WAITING);
    }

    /// Waits until the stream has ended, and returns the outcome in the format of [#ends].
    String awaitEnd() {
        await("the end of the stream").until(() -> !thread.join().isAlive());
        assertThat(ends).hasSize(1);
        return ends.getFirst();
    }

    /// Lets `duration` pass on an idle stream, with a heartbeat every three seconds.
    void sendHeartbeats(ConsumeStream stream, Duration duration) {
        for (long elapsedMs = 0; elapsedMs < duration.toMillis(); elapsedMs += 3_000) {
            stream.onHeartbeat();
            timers.advance(3_000);
        }
        backend.advance(duration);
        awaitIdle();
    }

    /// Cancels the stream as a disconnecting client does, and waits until it has ended.
    void cancel() {
        isCancelled = true;
        if (started != null) {
            started.cancel();
            awaitIdle();
        }
    }

    @Override
    public void close() {
        cancel();
        assertThat(readAheadMemory.usedBytes()).isZero();
        assertThat(filterMemory.usedBytes()).isZero();
        assertThat(largeBatches.usedBytes()).isZero();
        assertThat(transactions.budget().usedBytes()).isZero();
        assertThat(streams.count()).isZero();
        assertThat(countedStreams).hasValue(0);
        assertThat(backend.hasLeft).isEqualTo(backend.hasJoined);
        assertThat(backend.isClosed).isEqualTo(thread.isDone());
    }

    private final class RecordingResponder implements ConsumeStream.Responder {

        @Override
        public boolean isReady() {
            return isTransportReady;
        }

        @Override
        public boolean isCancelled() {
            return isCancelled;
        }

        @Override
        public void requestNext() {
            requested.incrementAndGet();
        }

        @Override
        public void send(ConsumeDelivery delivery, LongConsumer chargeQuota) {
            chargeQuota.accept(DELIVERY_BYTES);
            if (!isClientReading) {
                isTransportReady = false;
            }
            var offsets = delivery.records().stream().map(ResponseRecord::offset).toList();
            deliveries.add(delivery.id() + ": " + delivery.partition() + " " + offsets);
        }

        @Override
        public void reset() {
            isReset = true;
        }

        @Override
        public void end(@Nullable ApiError error) {
            ends.add(error == null ? "OK" : error.reason() + ": " + error.message());
        }
    }

    private final class Meters implements RequestMeters {

        @Override
        public void skipped(long batches) {
            countedSkips.addAndGet(batches);
        }

        @Override
        public void rejected(String api, String reason) {
            countedErrors.add(reason);
        }

        @Override
        public void streams(String api, int change) {
            countedStreams.addAndGet(change);
        }
    }
}
