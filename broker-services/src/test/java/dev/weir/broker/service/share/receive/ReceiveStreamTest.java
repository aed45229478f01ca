// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.receive;

import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.ACCEPT;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.RENEW;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.cluster.routing.ManualScheduler;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.SilenceTimer;
import dev.weir.broker.foundation.limits.TestResources;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.AcquiredRange;
import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.broker.service.group.share.core.ShareDemand;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.group.share.core.ShareSessionId;
import dev.weir.broker.service.schema.decode.DecodedData;
import dev.weir.broker.service.schema.decode.InMemorySchemas;
import dev.weir.broker.service.share.model.ShareService;
import dev.weir.broker.service.share.model.ShareSession;
import dev.weir.common.TopicIdPartition;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;

/// Tests the flow control and memory of one stream. The test answers the stream's fetches, and acts
/// as its transport.
class ReceiveStreamTest {

    private static final TopicIdPartition PARTITION = new TopicIdPartition(new UUID(1, 1), 0);
    private static final int LARGE_BYTES = 4_000_000;

    private final RequestResources resources = TestResources.create();
    private final FetchMemoryLimiter responseMemory =
            resources.memory(TestCallers.ANONYMOUS).fetch();
    private final FetchMemoryLimiter batchMemory = new FetchMemoryLimiter(1 << 20);
    private final MemoryBudget subscriptions = new MemoryBudget(1 << 20);
    private final OpenStreamRegistry streams = new OpenStreamRegistry();
    private final ManualScheduler timers = new ManualScheduler();
    private final ScriptedSession session = new ScriptedSession();
    private final Transport transport = new Transport();
    private final InMemorySchemas schemas = new InMemorySchemas();
    private boolean decodes;
    private Optional<Resumption> resumption = Optional.empty();
    private ReceiveStream stream;

    @AfterEach
    void releasesEverything() {
        stream.cancel();
        await("the end of the stream")
                .until(
                        () -> {
                            session.current.respond();
                            return streams.count() == 0;
                        });
        assertThat(session.isClosed).isTrue();
        assertThat(
                        List.of(
                                responseMemory.usedBytes(),
                                batchMemory.usedBytes(),
                                subscriptions.usedBytes()))
                .containsOnly(0L);
    }

    @Test
    void acknowledgementsShareOneFetchWithTheNextDemand() throws Exception {
        start(5);
        next(session.fetches).deliver(4, 1, 3);
        var waiting = next(session.fetches);
        assertThat(waiting.request.demand().maxRecords()).isOne();

        acknowledge(ACCEPT, 4, 2, 1);
        waiting.respond();

        var fetch = next(session.fetches);
        assertThat(fetch.acknowledgements()).containsExactly("ACCEPT 0-1", "ACCEPT 3-3");
        assertThat(fetch.request.acknowledgements()).allMatch(each -> each.pollSequence() == 7);
        assertThat(fetch.request.demand().maxRecords()).isEqualTo(4);
        assertThat(fetch.request.maxWaitMs()).isZero();
        assertThat(transport.updates).allMatch(update -> update.outcomes().isEmpty());
    }

    @Test
    void renewedRecordIsNotAcknowledgedInOneRangeWithItsNeighbours() throws Exception {
        start(3);
        next(session.fetches).deliver(3, 1, 2);
        next(transport.updates);
        acknowledge(RENEW, 3);
        var renewal = next(session.fetches);

        acknowledge(ACCEPT, 1, 2, 3);
        renewal.respond();

        assertThat(next(session.fetches).acknowledgements())
                .containsExactly("ACCEPT 0-1", "ACCEPT 2-2");
    }

    @Test
    void lateAcknowledgementCannotFinishAnotherRecordAtTheSameOffset() throws Exception {
        start(2);
        next(session.fetches).deliver(1, 1, 0);
        var afterTruncation = next(session.fetches);

        acknowledge(ACCEPT, 1);
        afterTruncation.deliver(1, 1, 0);

        assertThat(next(session.fetches).request.acknowledgements())
                .singleElement()
                .satisfies(late -> assertThat(late.deliveryCount()).isGreaterThan(1));
    }

    @Test
    void reportsMissingRecordsAsGap() throws Exception {
        start(5);

        next(session.fetches).deliver(2, 1, 4);

        assertThat(next(session.fetches).acknowledgements()).containsExactly("GAP 2-4");
    }

    @Test
    void clientThatDoesNotReadHoldsOneCountedResponseEvenAfterTheEnd() throws Exception {
        transport.isReading = false;
        start(100);

        next(session.fetches).deliver(3, LARGE_BYTES, 2);

        var fetch = next(session.fetches);
        assertThat(fetch.acknowledgements()).containsExactly("UNDELIVERED 1-2");
        assertThat(fetch.request.demand()).isEqualTo(ShareDemand.NONE);
        fetch.respond();
        stream.halfClose();
        assertThat(next(transport.ends)).isEmpty();
        assertThat(responseMemory.usedBytes()).isBetween(4_000_000L, 4_100_000L);
    }

    @Test
    void returnsRecordsWhileThereIsNoMemoryForTheirResponse() throws Exception {
        try (var other = responseMemory.lease(TestCallers.ANONYMOUS.owner())) {
            other.add(64 << 20);
            start(2);
            next(session.fetches).deliver(1, LARGE_BYTES, 0);

            var fetch = next(session.fetches);
            assertThat(fetch.acknowledgements()).containsExactly("UNDELIVERED 0-0");
            assertThat(fetch.request.demand()).isEqualTo(ShareDemand.NONE);
            assertThat(transport.updates).isEmpty();
            fetch.respond();
        }

        next(session.fetches).deliver(1, LARGE_BYTES, 0);
        assertThat(next(transport.updates).deliveries()).hasSize(1);
    }

    @Test
    void limitsUnreadFailuresAndTheMemoryOfStreams() throws Exception {
        transport.isReading = false;
        start(1);
        next(session.fetches).deliver(1, 1, 0);
        next(transport.updates);

        assertThatThrownBy(() -> acknowledge(ACCEPT, LongStream.range(2, 200).toArray()))
                .hasMessageContaining("too many");
        assertThatThrownBy(() -> start(10_000)).hasMessageContaining("no memory");
    }

    @Test
    void cancellationSubmitsReceivedAcknowledgementsAndReturnsUnsentRecords() throws Exception {
        start(2);
        next(session.fetches).deliver(1, 1, 0);
        var waiting = next(session.fetches);

        acknowledge(ACCEPT, 1);
        stream.cancel();
        waiting.respond(delivery(2, 1, new AcquiredRange(1, 1, 1)));

        assertThat(next(session.fetches).acknowledgements())
                .containsExactly("ACCEPT 0-0", "UNDELIVERED 1-1");
        assertThat(session.isClosed).isFalse();
    }

    @Test
    void heartbeatsContinueWhileAFetchBlocksTheStream() throws Exception {
        session.blocks = true;
        session.heartbeatIntervalMs = 5;
        start(1);
        next(session.fetches).deliver(1, 1, 0);
        next(transport.updates);
        acknowledge(ACCEPT, 1);
        assertThat(next(session.fetches).request.maxWaitMs()).isZero();

        int earlier = session.heartbeats.get();

        await("further heartbeats").until(() -> session.heartbeats.get() >= earlier + 3);
    }

    @Test
    @Tag("long")
    void unavailableRegistryUsesUpNoDeliveryAttempt() throws Exception {
        schemas.register(1, "t-value", InMemorySchemas.NUMBER);
        schemas.isAvailable = false;
        decodes = true;
        var batch = InMemorySchemas.batch(InMemorySchemas.number(1, 7));
        var fetched =
                new ShareSession.Delivery(
                        "t", PARTITION, List.of(batch), List.of(new AcquiredRange(0, 0, 1)), 7);
        start(1);

        next(session.fetches).respond(fetched);
        var returning = next(session.fetches);
        assertThat(returning.acknowledgements()).containsExactly("UNDELIVERED 0-0");
        assertThat(returning.request.demand().maxRecords()).isZero();
        returning.respond();
        assertThat(next(transport.unavailable).message()).isEqualTo("registry is down");

        schemas.isAvailable = true;
        next(session.fetches).respond(fetched);
        var record = next(transport.updates).deliveries().getFirst().record();
        assertThat(record.decoded().value()).extracting(DecodedData::json).isEqualTo("{\"n\":7}");
    }

    private void start(int maxUnacknowledged) {
        var service =
                new ReceiveService(
                        session,
                        subscriptions,
                        batchMemory,
                        resources,
                        streams,
                        Clock.SYSTEM,
                        15_000,
                        schemas.decoders());
        var options =
                new ReceiveOptions(
                        "g", List.of("t"), maxUnacknowledged, "", 0, decodes, resumption);
        stream =
                service.start(
                        TestCallers.ANONYMOUS,
                        options,
                        new SilenceTimer(timers, timers, () -> false),
                        transport);
    }

    private void acknowledge(Acknowledgement.Type type, long... ids) {
        for (long id : ids) {
            stream.acknowledge(DeliveryAcknowledgement.of(id, type));
        }
        stream.onRequestEnd();
    }

    private static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
        return Objects.requireNonNull(queue.poll(1, TimeUnit.MINUTES), "nothing arrived");
    }

    private static ShareSession.Delivery delivery(
            int records, int valueBytes, AcquiredRange range) {
        var builder = new RecordBatchBuilder(Compression.ZSTD, 32 << 20);
        for (int i = 0; i < records; i++) {
            builder.tryAppend(0, (byte[]) null, new byte[valueBytes], List.of());
        }
        return new ShareSession.Delivery(
                "t", PARTITION, List.of(builder.build()), List.of(range), 7);
    }

    private record Fetch(
            ShareSession.Request request, CompletableFuture<ShareSession.Response> response) {

        /// Responds with one compressed batch, and locks from offset 0 to `lastOffset`.
        void deliver(int records, int valueBytes, long lastOffset) {
            respond(delivery(records, valueBytes, new AcquiredRange(0, lastOffset, 1)));
        }

        void respond(ShareSession.Delivery... deliveries) {
            response.complete(
                    new ShareSession.Response(
                            new TreeMap<>(),
                            new TreeMap<>(),
                            List.of(deliveries),
                            30_000,
                            Optional.empty()));
        }

        List<String> acknowledgements() {
            return request.acknowledgements().stream()
                    .map(each -> each.type() + " " + each.firstOffset() + "-" + each.lastOffset())
                    .toList();
        }
    }

    private static final class ScriptedSession implements ShareService, ShareSession {
        final BlockingQueue<Fetch> fetches = new LinkedBlockingQueue<>();
        final AtomicInteger heartbeats = new AtomicInteger();
        volatile int heartbeatIntervalMs = 600_000;
        volatile boolean blocks;
        volatile Fetch current;
        volatile boolean isClosed;
        volatile SessionEnd closeCause;

        @Override
        public CompletableFuture<ShareResult.Membership> heartbeat(
                String group, ShareEvent.Heartbeat heartbeat, RequestContext caller) {
            heartbeats.incrementAndGet();
            var topic = new ShareResult.AssignedTopic("t", PARTITION.topicId(), 1);
            return CompletableFuture.completedFuture(
                    new ShareResult.Membership(1, heartbeatIntervalMs, List.of(topic)));
        }

        @Override
        public void requireAccess(String group, RequestContext caller) {}

        @Override
        public ShareSession openSession(
                String group, String memberId, boolean isKafka, RequestContext caller) {
            return this;
        }

        @Override
        public CompletableFuture<Response> fetch(
                Request request, RequestContext caller, FetchMemoryLimiter.Lease memory) {
            memory.add(100);
            current = new Fetch(request, new CompletableFuture<>());
            fetches.add(current);
            return current.response;
        }

        @Override
        public CompletableFuture<Response> fetchBlocking(
                Request request, RequestContext caller, FetchMemoryLimiter.Lease memory) {
            var response = fetch(request, caller, memory);
            return blocks ? CompletableFuture.completedFuture(response.join()) : response;
        }

        @Override
        public void wakeUp() {}

        @Override
        public ShareSessionId id() {
            return new ShareSessionId(PARTITION.topicId(), 1, false);
        }

        @Override
        public CompletableFuture<Void> close(SessionEnd cause) {
            closeCause = cause;
            isClosed = true;
            return CompletableFuture.completedFuture(null);
        }
    }

    private static final class Transport implements ReceiveStream.Responder {
        final BlockingQueue<ReceiveUpdate> updates = new LinkedBlockingQueue<>();
        final BlockingQueue<Optional<ApiError>> ends = new LinkedBlockingQueue<>();
        final BlockingQueue<ApiError> unavailable = new LinkedBlockingQueue<>();
        volatile boolean isReading = true;
        volatile boolean hasStarted;
        private volatile boolean isReady = true;

        @Override
        public boolean isReady() {
            return isReady;
        }

        @Override
        public void sendStarted(String memberId, int heartbeatIntervalMs, ShareSessionId session) {
            hasStarted = true;
        }

        @Override
        public void send(ReceiveUpdate update, LongConsumer charge) {
            charge.accept(100);
            isReady = isReading;
            updates.add(update);
        }

        @Override
        public void sendDrained() {}

        @Override
        public void sendUnavailable(ApiError cause) {
            unavailable.add(cause);
        }

        @Override
        public void reset() {}

        @Override
        public void end(@Nullable ApiError error) {
            ends.add(Optional.ofNullable(error));
        }
    }
}
