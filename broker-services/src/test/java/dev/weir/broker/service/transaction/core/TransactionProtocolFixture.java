// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.metadata.record.TopicDeleted;
import dev.weir.replica.core.transaction.OutcomeRun;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionParticipant;
import dev.weir.replica.core.transaction.TransactionRejection;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.function.LongFunction;

/// A test fixture that connects a transaction coordinator ([TransactionShard]) to the production
/// code that handles transactions in partitions. Their messages pass through a queue, from which a
/// test can deliver, drop or replay them. Every log append is committed immediately.
final class TransactionProtocolFixture {
    static final String ID = "billing";
    static final int TIMEOUT_MS = 10_000;
    static final long EXPIRATION_MS = 100_000;
    static final short MAX_EPOCH = 5;

    private static final UUID TOPIC_ID = new UUID(7, 7);

    final List<TransactionRecord> log = new ArrayList<>();
    final ArrayDeque<TransactionMessage> network = new ArrayDeque<>();
    final List<TransactionMessage> delivered = new ArrayList<>();
    final Leader first = new Leader(0);
    final Leader second = new Leader(1);
    private final List<Leader> leaders = new ArrayList<>(List.of(first, second));

    /// Whether the legacy client is known to repeat a refused request.
    boolean canRetry = true;

    private final TransactionSettings settings;
    private final Map<Long, TransactionResult> responses = new HashMap<>();
    private TransactionShard shard;
    private ClusterImage image;
    private long nowMs = 1_000;
    private long lastCallId;

    /// The leader of a partition whose log is a list of strings.
    final class Leader implements TransactionParticipant.Host<Leader.Write> {
        record Write(ProducerIdentity identity, String value) {}

        final TopicIdPartition partition;

        /// The values, and `commit` or `abort` for a marker.
        final List<String> entries = new ArrayList<>();

        final Map<String, TransactionRejection> rejections = new HashMap<>();
        final Map<Long, ProducerIdentity> open = new HashMap<>();
        TransactionParticipant<Write> participant;
        boolean isReachable = true;
        boolean mayHaveLostRecords;
        private int leaderEpoch;

        private Leader(int index) {
            partition = new TopicIdPartition(TOPIC_ID, index);
            participant = new TransactionParticipant<>(partition, leaderEpoch, this);
        }

        void offer(ProducerIdentity identity, String value) {
            participant.onWrite(new Write(identity, value), ID, identity, nowMs);
        }

        /// Offers a write and delivers all messages.
        void produce(ProducerIdentity identity, String value) {
            offer(identity, value);
            deliverAll();
        }

        void elect() {
            participant = new TransactionParticipant<>(partition, ++leaderEpoch, this);
            participant.recover(List.copyOf(open.values()), nowMs);
        }

        @Override
        public boolean write(Write write) {
            open.put(write.identity().producerId(), write.identity());
            return entries.add(write.value());
        }

        @Override
        public void reject(Write write, TransactionRejection reason) {
            rejections.put(write.value(), reason);
        }

        @Override
        public void end(ProducerIdentity next, boolean isCommitted) {
            open.remove(next.producerId());
            entries.add(isCommitted ? "commit" : "abort");
        }

        @Override
        public void send(TransactionMessage.Query query) {
            network.add(query);
        }

        @Override
        public void sendWhenCommitted(
                TransactionMessage.Acknowledgement acknowledgement, List<OutcomeRun> runs) {
            network.add(mayHaveLostRecords ? acknowledgement.asProvisional() : acknowledgement);
        }
    }

    TransactionProtocolFixture(long maxShardBytes) {
        settings = new TransactionSettings(EXPIRATION_MS, MAX_EPOCH, maxShardBytes);
        var state =
                PartitionState.builder(List.of(1), List.of(new UUID(0, 1)))
                        .isr(List.of(1))
                        .leader(OptionalInt.of(1))
                        .build();
        image =
                ClusterImage.EMPTY.with(
                        List.of(
                                new TopicCreated(TOPIC_ID, "bills"),
                                new PartitionCreated(TOPIC_ID, 0, state),
                                new PartitionCreated(TOPIC_ID, 1, state)));
        shard = new TransactionShard(3, settings);
        failOver();
    }

    /// Replaces the coordinator by one that has replayed the log.
    void failOver() {
        shard = new TransactionShard(3, settings);
        log.forEach(shard::replay);
        shard.onLoaded(image, time());
        drain();
    }

    /// Adds partitions to the topic, and returns the leaders of all.
    List<Leader> expandTopicTo(int count) {
        var state = image.topics().partition(first.partition).orElseThrow();
        var records = new ArrayList<MetadataRecord>();
        for (int i = leaders.size(); i < count; i++) {
            leaders.add(new Leader(i));
            records.add(new PartitionCreated(TOPIC_ID, i, state));
        }
        image = image.with(records);
        shard.onMetadataChanged(image, time());
        drain();
        return List.copyOf(leaders);
    }

    void deleteTopic() {
        image = image.with(List.of(new TopicDeleted(TOPIC_ID)));
        shard.onMetadataChanged(image, time());
        drain();
    }

    /// Submits a request without delivering messages, and returns its call id.
    long submit(LongFunction<TransactionEvent> request) {
        shard.handle(request.apply(++lastCallId), time());
        drain();
        return lastCallId;
    }

    Optional<TransactionResult> response(long callId) {
        return Optional.ofNullable(responses.get(callId));
    }

    /// Submits a request, delivers all messages, and returns the response.
    TransactionResult call(LongFunction<TransactionEvent> request) {
        long callId = submit(request);
        deliverAll();
        return response(callId).orElseThrow();
    }

    static LongFunction<TransactionEvent> initRequest(
            String id, Optional<ProducerIdentity> previous) {
        return callId ->
                new TransactionEvent.Init(
                        callId, id, TIMEOUT_MS, previous, Optional.empty(), "test");
    }

    static LongFunction<TransactionEvent> endRequest(ProducerIdentity identity, boolean isCommit) {
        return callId ->
                new TransactionEvent.End(
                        callId, ID, identity, isCommit, true, ProducerConnection.NONE);
    }

    ProducerIdentity init() {
        return ((TransactionResult.Initialized) call(initRequest(ID, Optional.empty()))).identity();
    }

    /// Ends a transaction and returns the next identity.
    ProducerIdentity end(ProducerIdentity identity, boolean isCommit) {
        return ((TransactionResult.Ended) call(endRequest(identity, isCommit))).next();
    }

    TransactionResult add(ProducerIdentity identity, long connection, Leader leader) {
        return call(
                callId ->
                        new TransactionEvent.AddParticipants(
                                callId,
                                ID,
                                identity,
                                new ProducerConnection(connection, canRetry),
                                List.of(leader.partition)));
    }

    TransactionResult endLegacy(ProducerIdentity identity, long connection, boolean isCommit) {
        return call(
                callId ->
                        new TransactionEvent.End(
                                callId,
                                ID,
                                identity,
                                isCommit,
                                false,
                                new ProducerConnection(connection, canRetry)));
    }

    TransactionSnapshot snapshot() {
        return shard.snapshots().getFirst();
    }

    int idCount() {
        return shard.snapshots().size();
    }

    /// Advances the time in steps of 100 ms, and delivers all messages after each.
    void advance(long durationMs) {
        for (long endMs = nowMs + durationMs; nowMs < endMs; ) {
            nowMs += 100;
            shard.tick(time());
            drain();
            leaders.forEach(leader -> leader.participant.tick(nowMs));
            deliverAll();
        }
    }

    void deliverAll() {
        while (!network.isEmpty()) {
            deliver(network.poll());
        }
    }

    void deliver(TransactionMessage message) {
        var leader = leaders.get(message.participant().partition());
        if (!leader.isReachable) {
            return;
        }
        delivered.add(message);
        switch (message) {
            case TransactionMessage.ToParticipant next -> leader.participant.onMessage(next, nowMs);
            case TransactionMessage.ToCoordinator next -> {
                shard.handle(new TransactionEvent.MessageReceived(next), time());
                drain();
            }
        }
    }

    /// Delivers a late copy of every message so far.
    void replayAllMessages() {
        network.addAll(List.copyOf(delivered));
        deliverAll();
    }

    private void drain() {
        var result = shard.drain(time());
        log.addAll(result.records());
        for (var effect : result.onCommitted(time())) {
            switch (effect) {
                case TransactionEffect.Response(long callId, var response) ->
                        responses.put(callId, response);
                case TransactionEffect.Send(var message) -> network.add(message);
                case TransactionEffect.Decided _ -> {}
            }
        }
    }

    private CoordinatorTimestamp time() {
        return new CoordinatorTimestamp(nowMs, nowMs);
    }
}
