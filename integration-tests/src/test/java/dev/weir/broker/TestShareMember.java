// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static dev.weir.broker.TestTransactionalProducer.CALLER;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.broker.service.group.share.core.ShareDemand;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.share.model.ShareService;
import dev.weir.broker.service.share.model.ShareServices;
import dev.weir.broker.service.share.model.ShareSession;
import dev.weir.common.TopicIdPartition;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordReader;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// A member of a share group that calls one node's [ShareService] without a protocol adapter. It
/// sends no heartbeats after joining. Not thread-safe.
public final class TestShareMember implements AutoCloseable {

    /// One delivery of a record.
    public record Received(TopicIdPartition partition, long offset, int count, String value) {

        public Acknowledgement as(Acknowledgement.Type type) {
            return new Acknowledgement(partition, offset, offset, type, count, 0, "");
        }
    }

    private final ShareService service;
    private final String group;
    private final String topic;
    private final String memberId = UUID.randomUUID().toString();
    private final UUID topicId;
    private final ShareSession session;

    /// Joins a group, with the defaults of a gRPC worker.
    public TestShareMember(BrokerNode node, String group, String topic) {
        this.service = node.shares().members();
        this.group = group;
        this.topic = topic;
        topicId = heartbeat(0).assignment().getFirst().id();
        session = service.openSession(group, memberId, false, CALLER);
    }

    /// Returns a node's services.
    public static ShareServices servicesOf(BrokerNode node) {
        return node.shares();
    }

    private ShareResult.Membership heartbeat(int epoch) {
        var event =
                new ShareEvent.Heartbeat(
                        memberId, epoch, "test", "", "", Optional.of(new TreeSet<>(Set.of(topic))));
        return await("a heartbeat")
                .ignoreExceptions()
                .until(() -> service.heartbeat(group, event, CALLER).get(), _ -> true);
    }

    public ShareSession session() {
        return session;
    }

    /// Starts one fetch.
    public CompletableFuture<ShareSession.Response> fetch(
            List<Acknowledgement> acknowledgements, int maxRecords, int maxWaitMs) {
        return fetch(
                acknowledgements,
                maxRecords,
                maxWaitMs,
                new FetchMemoryLimiter(1 << 30).lease(CALLER.owner()));
    }

    /// Starts one fetch, whose batches are counted in `memory`.
    public CompletableFuture<ShareSession.Response> fetch(
            List<Acknowledgement> acknowledgements,
            int maxRecords,
            int maxWaitMs,
            FetchMemoryLimiter.Lease memory) {
        var demand =
                new ShareDemand(
                        new TreeSet<>(Set.of(topicId)),
                        new TreeSet<>(),
                        maxRecords,
                        1 << 20,
                        false);
        var request =
                new ShareSession.Request(acknowledgements, new TreeSet<>(), demand, maxWaitMs);
        return session.fetch(request, CALLER, memory);
    }

    /// Waits until it has acquired exactly `count` records.
    public List<Received> receive(int count) {
        var received = new ArrayList<Received>();
        await(count + " records in group " + group)
                .until(
                        () -> {
                            received.addAll(
                                    recordsOf(
                                            fetch(List.of(), count - received.size(), 1_000)
                                                    .get()));
                            return received.size() >= count;
                        });
        assertThat(received).hasSize(count);
        return received;
    }

    /// Returns the acquired records of a response.
    public static List<Received> recordsOf(ShareSession.Response response) {
        var received = new ArrayList<Received>();
        for (var delivery : response.deliveries()) {
            var values = new HashMap<Long, String>();
            for (var batch : delivery.batches()) {
                try (var reader = RecordReader.open(RecordBatch.at(batch, 0))) {
                    reader.forEachRemaining(
                            record ->
                                    values.put(
                                            record.offset(),
                                            new String(
                                                    record.valueBytes(), StandardCharsets.UTF_8)));
                }
            }
            for (var range : delivery.ranges()) {
                for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
                    received.add(
                            new Received(
                                    delivery.partition(),
                                    offset,
                                    range.deliveryCount(),
                                    values.getOrDefault(offset, "missing")));
                }
            }
        }
        return received;
    }

    /// Acknowledges records, and returns the reasons of the errors.
    public List<ErrorReason> acknowledge(Acknowledgement.Type type, List<Received> records) {
        var response = fetch(records.stream().map(each -> each.as(type)).toList(), 0, 0).join();
        return response.acknowledgementErrors().values().stream().map(ApiError::reason).toList();
    }

    /// Ends the session and leaves the group.
    @Override
    public void close() {
        session.close(SessionEnd.FAILED).join();
        var _ = heartbeat(-1);
    }
}
