// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;

import com.fasterxml.jackson.databind.node.ObjectNode;

import org.apache.kafka.common.protocol.ApiKeys;

/// Generates requests for the tests that compare Weir with Kafka on a cluster of several nodes. It
/// sends requests for a partition to its leader, its followers and nodes without a replica, while
/// leadership moves. It also sends requests that trigger automatic topic creation.
final class ReplicaRequestGenerator {

    /// A request field that marks a read from a node without a replica. The field is not sent.
    static final String AT_NON_REPLICA = "at_non_replica";

    /// A request field that marks the request that creates a topic. The field is not sent.
    static final String CREATES_TOPIC = "creates_topic";

    private static final int FIRST_FETCH_FROM_FOLLOWER = 11;

    private final ClusterSequence cluster;
    private final RequestSequence sequence;
    private final RandomChoices choices;

    ReplicaRequestGenerator(ClusterSequence cluster) {
        this.cluster = cluster;
        sequence = cluster.sequence();
        choices = sequence.choices();
    }

    void run() {
        var topic = new ReplicatedTopic(cluster, "a");
        var producerId =
                cluster.exchange(
                                cluster.anyNode(),
                                ApiKeys.INIT_PRODUCER_ID,
                                object("producer_id", -1, "producer_epoch", -1))
                        .path("producer_id");
        for (int round = 0; round < 4; round++) {
            int partition = topic.anyPartition();
            var batch =
                    new GeneratedBatch(
                            "none",
                            topic.records(),
                            producerId,
                            0,
                            topic.endOffset(partition),
                            GeneratedBatch.Defect.NONE);
            var produce = topic.produceRequest(partition, batch);
            int version = sequence.version(ApiKeys.PRODUCE, 3);
            cluster.exchange(topic.leader(partition), ApiKeys.PRODUCE, version, produce);
            topic.onAppended(partition, batch.records().size());
            if (choices.percent(30)) {
                topic.moveLeaders();
            }
            if (choices.flag()) {
                cluster.reconnect();
            }
            // The producer has missed the response, and may have stale metadata.
            cluster.exchangeOnce(
                    choices.oneOf(topic.follower(partition), topic.nonReplica(partition)),
                    ApiKeys.PRODUCE,
                    version,
                    produce);
            cluster.exchange(topic.leader(partition), ApiKeys.PRODUCE, version, produce);
            topic.read(partition);
            readFromAnyNode(topic, partition);
            readFromAnyNode(topic, partition);
            cluster.exchange(
                    cluster.anyNode(),
                    ApiKeys.METADATA,
                    PartitionLeaders.metadataRequest(topic.name()));
        }
    }

    private void readFromAnyNode(ReplicatedTopic topic, int partition) {
        var body = topic.readRequest(partition, 0).put("rack_id", "rack");
        for (var broker : sequence.brokers()) {
            broker.poll(
                    "the follower's high watermark",
                    () ->
                            broker.call(
                                    topic.follower(partition).node(broker),
                                    ApiKeys.FETCH,
                                    FIRST_FETCH_FROM_FOLLOWER,
                                    body),
                    response ->
                            response.findPath("high_watermark").asLong()
                                    >= topic.endOffset(partition));
        }
        ((ObjectNode) body.at("/topics/0/partitions/0"))
                .put("current_leader_epoch", choices.oneOf(-1, -1, 0, 1));
        var api =
                choices.oneOf(ApiKeys.FETCH, ApiKeys.LIST_OFFSETS, ApiKeys.OFFSET_FOR_LEADER_EPOCH);
        var node = cluster.anyNode();
        body.put("rack_id", choices.oneOf("", "rack"));

        body.put(
                AT_NON_REPLICA,
                node.node(sequence.kafka()) == topic.nonReplica(partition).node(sequence.kafka()));
        cluster.exchangeOnce(node, api, sequence.version(api), body);
    }

    void runAutomaticCreation() {
        var name = cluster.topicName("automatic");
        var body = PartitionLeaders.metadataRequest(name);
        // Neither of these requests creates the topic.
        cluster.exchange(
                cluster.anyNode(),
                ApiKeys.LIST_OFFSETS,
                object(
                        "replica_id",
                        -1,
                        "topics",
                        list(object("name", name, "partitions", list(object("timestamp", -1))))));
        cluster.exchange(
                cluster.anyNode(), ApiKeys.METADATA, sequence.version(ApiKeys.METADATA, 4), body);
        var invalid = choices.oneOf("", "..", sequence.name("a b"), sequence.name(250));
        cluster.exchange(
                cluster.anyNode(),
                ApiKeys.METADATA,
                PartitionLeaders.metadataRequest(invalid).put("allow_auto_topic_creation", true));

        cluster.exchange(
                cluster.anyNode(),
                ApiKeys.METADATA,
                body.deepCopy().put("allow_auto_topic_creation", true).put(CREATES_TOPIC, true));
        sequence.brokers().forEach(broker -> PartitionLeaders.await(broker, name));
        var node = cluster.anyNode();
        // Versions with topic ids are left out, because only Weir may have returned the id already.
        var request = new GeneratedRequest(ApiKeys.METADATA, choices.between(0, 9), body);
        cluster.compare(
                request, broker -> withoutPlacement(ClusterSequence.call(broker, node, request)));
    }

    private static ObjectNode withoutPlacement(ObjectNode metadata) {
        for (var partition : metadata.findParents("leader_id")) {
            ((ObjectNode) partition)
                    .put(
                            "leader_id",
                            partition.path("leader_id").equals(partition.at("/replica_nodes/0")))
                    .put("replica_nodes", partition.path("replica_nodes").size())
                    .put("isr_nodes", partition.path("isr_nodes").size());
        }
        return metadata;
    }
}
