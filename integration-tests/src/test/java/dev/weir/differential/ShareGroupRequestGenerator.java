// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;
import static dev.weir.differential.JsonTreeUtils.tree;

import com.fasterxml.jackson.databind.node.ObjectNode;

import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.SimpleRecord;

import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/// Generates the life of a share group with one member: it joins, acquires and acknowledges
/// records, and leaves, and then its offsets are reset and deleted.
final class ShareGroupRequestGenerator {

    /// A request field that is not sent: the end offset, if the member has finished all records.
    static final String FINISHED_OFFSET = "finished_offset";

    private static final String MEMBER = "AAAAAAAAAAEAAAAAAAAAAg";
    private static final String MEMBER_EPOCH = "<share-member-epoch>";
    private static final int RECORDS = 6;
    private static final int ACCEPT = 1;
    private static final int RELEASE = 2;
    private static final int REJECT = 3;
    private static final int RENEW = 4;

    private final RequestSequence sequence;
    private final RandomChoices choices;
    private final SequenceTopicTracker topics;
    private final String group;
    private final String topic;

    /// The brokers' session epochs differ, because a fetch is repeated until it has records.
    private final Map<BrokerClient, Integer> sessionEpochs = new HashMap<>();

    private int finishedOffset = -1;

    ShareGroupRequestGenerator(RequestSequence sequence, SequenceTopicTracker topics) {
        this.sequence = sequence;
        this.choices = sequence.choices();
        this.topics = topics;
        group = sequence.name("queue");
        topic = sequence.name("a");
    }

    void run() {
        prepare();
        describe();
        describeOffsets(topic);
        deleteOffsets(topic);
        sequence.exchange(
                ApiKeys.SHARE_GROUP_HEARTBEAT, heartbeat(0).putNull("subscribed_topic_names"));
        sequence.exchange(ApiKeys.SHARE_GROUP_HEARTBEAT, heartbeat(-2));
        join();
        describe();
        sequence.exchange(ApiKeys.SHARE_GROUP_HEARTBEAT, heartbeat(1_000));
        sequence.exchange(ApiKeys.SHARE_GROUP_HEARTBEAT, heartbeat(1).put("member_id", "stranger"));
        consume();
        finishedOffset = RECORDS;
        describeOffsets(topic);
        describeOffsets(sequence.name("unknown"));
        finishedOffset = -1;
        alterOffsets(topic, 0);
        deleteOffsets(topic);
        deleteGroup();
        sequence.exchange(ApiKeys.SHARE_GROUP_HEARTBEAT, heartbeat(-1));
        describe();
        alterOffsets(sequence.name("unknown"), 0);
        alterOffsets(topic, 9);
        alterOffsets(topic, 0);
        describeOffsets(topic);
        deleteOffsets(sequence.name("unknown"));
        deleteOffsets(topic);
        describeOffsets(topic);
        deleteGroup();
        describe();
    }

    private void prepare() {
        var configs =
                list(
                        object("name", "share.auto.offset.reset", "value", "earliest"),
                        object("name", "share.assignment.interval.ms", "value", "0"));
        var resource = object("resource_type", 32, "resource_name", group, "configs", configs);
        sequence.exchange(ApiKeys.INCREMENTAL_ALTER_CONFIGS, object("resources", list(resource)));
        topics.create("a", 1, Map.of());
        var records =
                Collections.nCopies(RECORDS, new SimpleRecord(sequence.startMs() - 1, new byte[3]));
        var batch =
                new GeneratedBatch(
                        choices.oneOf("none", "gzip"),
                        records,
                        tree(-1),
                        -1,
                        -1,
                        GeneratedBatch.Defect.NONE);
        var data = object("name", topic, "partition_data", list(object("records", batch)));
        sequence.exchange(
                ApiKeys.PRODUCE,
                11,
                object("acks", -1, "timeout_ms", 30_000, "topic_data", list(data)));
    }

    /// Kafka assigns the partitions only after its share coordinator has initialized them.
    private void join() {
        var api = ApiKeys.SHARE_GROUP_HEARTBEAT;
        var request = new GeneratedRequest(api, 1, heartbeat(MEMBER_EPOCH));
        sequence.brokers().forEach(broker -> broker.symbols().set(MEMBER_EPOCH, tree(0)));
        compareFirst(
                request,
                "partitions",
                broker -> {
                    var response = broker.call(api, 1, request.body());
                    broker.symbols().set(MEMBER_EPOCH, response.path("member_epoch"));
                    return response;
                });
    }

    private ObjectNode heartbeat(Object epoch) {
        return object(
                "group_id",
                group,
                "member_id",
                MEMBER,
                "member_epoch",
                epoch,
                "subscribed_topic_names",
                list(topic));
    }

    private void consume() {
        for (int epoch = -1; epoch <= 1; epoch++) {
            outOfSession(epoch);
        }
        acquire();
        outOfSession(100_000);
        acknowledge(batch(2, 1, ACCEPT));
        acknowledge(batch(0, 2, ACCEPT, ACCEPT));
        acknowledge(batch(0, 0, choices.oneOf(-1, RENEW, 5)));
        var renewal = sessionBody(batch(0, RECORDS - 1, RENEW)).put("is_renew_ack", true);
        inSession(new GeneratedRequest(anySessionApi(), 2, renewal));
        acknowledge(batch(1, 2, ACCEPT, choices.oneOf(ACCEPT, REJECT)));
        acknowledge(batch(1, 1, RELEASE));
        describeOffsets(topic);
        acknowledge(batch(0, 0, ACCEPT), batch(3, 3, RELEASE));
        acquire();
        sessionEpochs.replaceAll((_, _) -> -1);
        acknowledge(batch(3, RECORDS - 1, ACCEPT));
    }

    private void outOfSession(int epoch) {
        var api = anySessionApi();
        var body = sessionBody(batch(0, 0, ACCEPT)).put("share_session_epoch", epoch);
        var request = new GeneratedRequest(api, sequence.version(api), body);
        sequence.compare(request, broker -> broker.call(api, request.version(), body));
    }

    private void acquire() {
        var body =
                sessionBody()
                        .put("max_records", 100)
                        .put("batch_size", 100)
                        .put("max_bytes", 1 << 20)
                        .put("max_wait_ms", 100)
                        .put("share_acquire_mode", choices.between(0, 1));
        var request =
                new GeneratedRequest(
                        ApiKeys.SHARE_FETCH, sequence.version(ApiKeys.SHARE_FETCH), body);
        compareFirst(request, "acquired_records", broker -> callInSession(broker, request));
    }

    /// Repeats a request, and compares the first responses in which a list is not empty.
    private void compareFirst(
            GeneratedRequest request, String field, Function<BrokerClient, ObjectNode> call) {
        sequence.compare(
                request,
                broker ->
                        broker.poll(
                                field,
                                () -> call.apply(broker),
                                response -> !response.findPath(field).isEmpty()));
    }

    private void acknowledge(Object... batches) {
        var api = anySessionApi();
        inSession(new GeneratedRequest(api, sequence.version(api), sessionBody(batches)));
    }

    private ApiKeys anySessionApi() {
        return choices.oneOf(ApiKeys.SHARE_FETCH, ApiKeys.SHARE_ACKNOWLEDGE);
    }

    private void inSession(GeneratedRequest request) {
        sequence.compare(request, broker -> callInSession(broker, request));
    }

    private ObjectNode callInSession(BrokerClient broker, GeneratedRequest request) {
        int epoch = sessionEpochs.merge(broker, 1, Integer::sum) - 1;
        return broker.call(
                request.api(), request.version(), request.body().put("share_session_epoch", epoch));
    }

    private ObjectNode sessionBody(Object... batches) {
        var partition = object("acknowledgement_batches", list(batches));
        var entry =
                object(
                        "topic_id",
                        topics.existing().getFirst().id(),
                        "partitions",
                        list(partition));
        return object("group_id", group, "member_id", MEMBER, "topics", list(entry));
    }

    private static ObjectNode batch(int first, int last, Object... types) {
        return object("first_offset", first, "last_offset", last, "acknowledge_types", list(types));
    }

    private void describe() {
        var body =
                object("group_ids", list(group), "groups", list(group))
                        .put("include_authorized_operations", choices.flag());
        sequence.exchange(ApiKeys.SHARE_GROUP_DESCRIBE, body);
        sequence.exchange(ApiKeys.CONSUMER_GROUP_DESCRIBE, body);
        sequence.exchange(ApiKeys.DESCRIBE_GROUPS, body);
        sequence.exchange(ApiKeys.LIST_GROUPS, object());
    }

    private void describeOffsets(String name) {
        var selected =
                choices.flag() ? null : list(object("topic_name", name, "partitions", list(0)));
        sequence.exchange(
                ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
                object("groups", list(object("group_id", group, "topics", selected)))
                        .put(FINISHED_OFFSET, finishedOffset));
    }

    private void alterOffsets(String name, int partition) {
        var offset =
                object("partition_index", partition, "start_offset", choices.between(0, RECORDS));
        var entry = object("topic_name", name, "partitions", list(offset));
        sequence.exchange(
                ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
                object("group_id", group, "topics", list(entry)));
    }

    private void deleteOffsets(String name) {
        sequence.exchange(
                ApiKeys.DELETE_SHARE_GROUP_OFFSETS,
                object("group_id", group, "topics", list(object("topic_name", name))));
    }

    private void deleteGroup() {
        sequence.exchange(ApiKeys.DELETE_GROUPS, object("groups_names", list(group)));
    }
}
