// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import org.apache.kafka.common.protocol.ApiKeys;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// Generates transactional requests for the tests that compare Weir with Kafka. Several producers
/// write records and consumer offsets in overlapping transactions, and the data is read back at
/// every stage of a transaction. Meanwhile, producers reconnect, restart and time out, and leaders
/// and coordinators move to other nodes.
final class TransactionalRecordGenerator {

    /// A request field with the last stable offset of the partition. The field is not sent.
    static final String STABLE_OFFSET = "stable_offset";

    private static final int STEPS = 20;
    private static final int LONG_TIMEOUT_MS = 600_000;

    private final ClusterSequence cluster;
    private final RequestSequence sequence;
    private final RandomChoices choices;
    private final ReplicatedTopic topic;
    private final String group;

    TransactionalRecordGenerator(ClusterSequence cluster) {
        this.cluster = cluster;
        sequence = cluster.sequence();
        choices = sequence.choices();
        topic = new ReplicatedTopic(cluster, "a");
        group = sequence.name("group");
    }

    /// @param isLegacy the protocol of the first producer; the others choose theirs at random
    void run(boolean isLegacy) {
        var producers =
                new ArrayList<>(
                        List.of(
                                start(sequence.name("first"), isLegacy, LONG_TIMEOUT_MS),
                                start(sequence.name("second"), choices.flag(), LONG_TIMEOUT_MS)));
        int moveStep = choices.between(2, STEPS - 2);
        for (int step = 0; step < STEPS; step++) {
            if (step == moveStep) {
                cluster.moveCoordinators();
            }
            if (choices.percent(20)) {
                cluster.reconnect();
            }
            int index = choices.oneOf(0, 0, 1);
            var producer = producers.get(index);
            if (choices.percent(4)) {
                topic.moveLeaders();
            } else if (choices.percent(8)) {
                producers.set(index, restart(producer));
            } else {
                act(producer);
            }
            read();
        }
        int partition = topic.anyPartition();
        var stable =
                cluster.exchange(
                                topic.leader(partition),
                                ApiKeys.LIST_OFFSETS,
                                5,
                                topic.readRequest(partition, 0).put("isolation_level", 1))
                        .findPath("offset");
        cluster.exchange(
                topic.leader(partition),
                ApiKeys.DELETE_RECORDS,
                topic.readRequest(
                                partition,
                                choices.flag()
                                        ? -1
                                        : choices.between(0, topic.endOffset(partition)))
                        .set(STABLE_OFFSET, stable));
    }

    void runTimeout() {
        var producer =
                start(sequence.name("first"), choices.flag(), ClusterSequence.SHORT_TIMEOUT_MS);
        sequence.within(
                ClusterSequence.SHORT_TIMEOUT_MS,
                () -> {
                    producer.produce();
                    if (choices.flag()) {
                        producer.sendOffset(group);
                    }
                });
        boolean movesCoordinator = choices.flag();
        if (movesCoordinator) {
            cluster.moveCoordinators();
        }
        producer.awaitTimeout();
        if (movesCoordinator && topic.hasExtraOffsetsOnKafka()) {
            // The timeout expired during the move, and both coordinators wrote the marker.
            throw new RequestSequence.DivergedException();
        }
        readAll();
        act(producer);
        var next = restart(producer);
        next.produce();
        next.end(true);
        next.describe();
        readAll();
    }

    private TransactionalProducer start(String id, boolean isLegacy, int timeoutMs) {
        var producer = new TransactionalProducer(cluster, topic, id, isLegacy);
        producer.init(timeoutMs);
        return producer;
    }

    /// Starts a new instance, and lets the old one try to continue.
    private TransactionalProducer restart(TransactionalProducer old) {
        var producer = start(old.id(), choices.flag(), LONG_TIMEOUT_MS);
        old.onFenced();
        act(old);
        return producer;
    }

    private void act(TransactionalProducer producer) {
        if (producer.isOpen() && choices.percent(40)) {
            producer.end(choices.flag());
        } else if (choices.percent(30)) {
            producer.sendOffset(group);
        } else {
            producer.produce();
        }
    }

    private void read() {
        int partition = topic.anyPartition();
        switch (choices.between(0, 4)) {
            case 0, 1 -> topic.read(partition);
            case 2, 3 -> topic.fetchOffset(group);
            default ->
                    cluster.exchange(
                            topic.leader(partition),
                            ApiKeys.DESCRIBE_PRODUCERS,
                            topic.readRequest(partition, 0));
        }
    }

    private void readAll() {
        IntStream.range(0, ReplicatedTopic.PARTITIONS).forEach(topic::read);
        topic.fetchOffset(group);
    }
}
