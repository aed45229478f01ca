// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;
import static dev.weir.differential.JsonTreeUtils.tree;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import org.apache.kafka.common.protocol.ApiKeys;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;

/// Generates requests that read or delete records and look up offsets. No fetch waits for more than
/// a few milliseconds.
final class FetchRequestGenerator {

    /// A request field that marks a fetch directly after a write with `acks` 0 or 1. The field is
    /// not sent.
    static final String BEFORE_FLUSH = "before_flush";

    /// A request field that marks a request after a deletion of records. The field is not sent.
    static final String AFTER_DELETION = "after_deletion";

    private static final int MEBIBYTE = 1 << 20;

    private final RequestSequence sequence;
    private final RandomChoices choices;
    private final SequenceTopicTracker topics;
    private final Map<SequenceTopicTracker.Target, Long> sessionOffsets = new LinkedHashMap<>();
    private final Map<SequenceTopicTracker.Target, Long> endOffsets = new HashMap<>();
    private boolean hasDeletedRecords;
    private JsonNode sessionId = tree(0);
    private int sessionEpoch;
    private int sessionVersion;

    FetchRequestGenerator(RequestSequence sequence, SequenceTopicTracker topics) {
        this.sequence = sequence;
        this.choices = sequence.choices();
        this.topics = topics;
    }

    /// Reads a partition right after a write, by ListOffsets or by Fetch.
    ///
    /// @param first sends the first request after the write and compares the responses
    /// @param isFlushed whether the write was acknowledged with `acks=-1`
    void readBack(
            SequenceTopicTracker.Target target,
            Function<GeneratedRequest, JsonNode> first,
            boolean isFlushed) {
        var latest =
                object(
                        "partition_index",
                        target.partition(),
                        "current_leader_epoch",
                        -1,
                        "timestamp",
                        -1);
        var listOffsets = listOffsets(list(SequenceTopicTracker.entry(target, list(latest))));
        var fetch =
                fetch(
                        list(
                                SequenceTopicTracker.entry(
                                        target,
                                        list(
                                                partition(
                                                        target,
                                                        choices.percent(20)
                                                                ? 0
                                                                : endOffsets.getOrDefault(
                                                                        target, 0L))))));
        if (choices.flag()) {
            var response =
                    first.apply(
                            new GeneratedRequest(
                                    ApiKeys.LIST_OFFSETS,
                                    sequence.version(ApiKeys.LIST_OFFSETS),
                                    listOffsets));
            endOffsets.put(target, Math.max(0, response.findPath("offset").asLong()));
            return;
        }
        var response =
                first.apply(
                        new GeneratedRequest(
                                ApiKeys.FETCH,
                                sequence.version(ApiKeys.FETCH),
                                fetch.deepCopy().put(BEFORE_FLUSH, !isFlushed)));
        endOffsets.put(target, Math.max(0, response.findPath("high_watermark").asLong()));
        if (!isFlushed) {
            // Once ListOffsets has shown the write, a fetch must return it too.
            sequence.exchange(ApiKeys.LIST_OFFSETS, listOffsets);
            sequence.exchange(ApiKeys.FETCH, fetch);
        }
    }

    private static ObjectNode partition(SequenceTopicTracker.Target target, long offset) {
        return object(
                "partition",
                target.partition(),
                "current_leader_epoch",
                -1,
                "fetch_offset",
                offset,
                "last_fetched_epoch",
                -1,
                "log_start_offset",
                -1,
                "partition_max_bytes",
                MEBIBYTE);
    }

    private ObjectNode fetch(JsonNode entries) {
        return object(
                "replica_id",
                -1,
                "min_bytes",
                1,
                "max_bytes",
                MEBIBYTE,
                "isolation_level",
                choices.between(0, 1),
                "session_epoch",
                -1,
                "topics",
                entries);
    }

    private long offset() {
        return choices.usually(
                (long) choices.oneOf(0, 0, 1, 2, 3, 5, 8),
                -1L,
                -2L,
                Long.MAX_VALUE,
                Long.MIN_VALUE);
    }

    private int currentLeaderEpoch() {
        return choices.usually(choices.oneOf(-1, 0), 1, -2, Integer.MAX_VALUE);
    }

    void fetch() {
        var target = topics.target();
        var partition = partition(target, offset());
        partition.setAll(
                object(
                        "current_leader_epoch", currentLeaderEpoch(),
                        "partition_max_bytes",
                                choices.usually(MEBIBYTE, 0, 1, 200, -1, Integer.MAX_VALUE)));
        var body = fetch(topics.select(target, partition));
        body.setAll(
                object(
                        "max_wait_ms", choices.usually(0, -1, 5),
                        "min_bytes", choices.usually(1, 0, -1, Integer.MAX_VALUE),
                        "max_bytes", choices.usually(MEBIBYTE, 0, 1, 200, -1, Integer.MAX_VALUE),
                        "rack_id", choices.usually("", "rack")));
        sequence.exchange(ApiKeys.FETCH, body);
    }

    /// Opens or continues a fetch session (KIP-227) like a consumer that advances its offsets.
    void fetchInSession() {
        if (sessionEpoch == 0) {
            sessionVersion = sequence.version(ApiKeys.FETCH, 10);
        }
        var topic = choices.from(topics.existing());
        var target =
                new SequenceTopicTracker.Target(
                        topic.name(), topic.id(), choices.between(0, topic.partitions() - 1));
        boolean isRemoval = sessionEpoch > 0 && choices.percent(15);
        var body =
                fetch(
                        isRemoval
                                ? list()
                                : list(
                                        SequenceTopicTracker.entry(
                                                target,
                                                list(
                                                        partition(
                                                                target,
                                                                sessionOffsets.getOrDefault(
                                                                        target, 0L))))));
        body.setAll(
                object(
                        "session_id",
                                sessionEpoch == 0
                                        ? sessionId
                                        : choices.usually(sessionId, tree(-7)),
                        "session_epoch",
                                choices.usually(sessionEpoch, sessionEpoch + 1, Integer.MAX_VALUE),
                        "forgotten_topics_data",
                                isRemoval
                                        ? list(
                                                SequenceTopicTracker.entry(
                                                        target, list(target.partition())))
                                        : list()));
        var response = sequence.exchange(ApiKeys.FETCH, sessionVersion, body);
        if (response.path("error_code").asInt(-1) != 0) {
            return;
        }
        sessionId = response.get("session_id");
        sessionEpoch = sessionId.isTextual() ? sessionEpoch + 1 : 0;
        for (var partition : response.at("/responses/0/partitions")) {
            sessionOffsets.put(
                    new SequenceTopicTracker.Target(
                            topic.name(), topic.id(), partition.path("partition_index").asInt()),
                    Math.max(0, partition.path("high_watermark").asLong()));
        }
    }

    void closeSession() {
        if (sessionEpoch > 0) {
            sequence.exchange(
                    ApiKeys.FETCH, sessionVersion, fetch(list()).set("session_id", sessionId));
        }
    }

    private ObjectNode listOffsets(JsonNode entries) {
        return object(
                "replica_id",
                -1,
                "isolation_level",
                choices.between(0, 1),
                "topics",
                entries,
                "timeout_ms",
                SequenceTopicTracker.TIMEOUT_MS);
    }

    /// Sends a ListOffsets request with a random timestamp.
    ///
    /// @param hasAppendTime whether the topic uses `LogAppendTime`, so that the brokers' clocks
    ///   determine which record has the largest timestamp
    void listOffsets(boolean hasAppendTime) {
        var target = topics.target();
        long recordMs = sequence.startMs() - 3_600_000 + choices.between(0, 10);
        long usual = choices.oneOf(-1L, -2L, hasAppendTime ? -1L : -3L, recordMs, recordMs);
        var partition =
                object(
                        "partition_index", target.partition(),
                        "timestamp",
                                choices.usually(
                                        usual,
                                        0L,
                                        -4L,
                                        -5L,
                                        -6L,
                                        -7L,
                                        Long.MAX_VALUE,
                                        Long.MIN_VALUE),
                        "current_leader_epoch", currentLeaderEpoch());
        sequence.exchange(
                ApiKeys.LIST_OFFSETS,
                listOffsets(topics.select(target, partition))
                        .put(AFTER_DELETION, hasDeletedRecords));
    }

    void offsetForLeaderEpoch() {
        var target = topics.target();
        var partition =
                object(
                        "partition", target.partition(),
                        "current_leader_epoch", currentLeaderEpoch(),
                        "leader_epoch", choices.usually(0, -1, -2, 1, Integer.MAX_VALUE));
        sequence.exchange(
                ApiKeys.OFFSET_FOR_LEADER_EPOCH,
                object("replica_id", -1, "topics", topics.select(target, partition)));
    }

    void deleteRecords() {
        var target = topics.target();
        var partition = object("partition_index", target.partition(), "offset", offset());
        var response =
                sequence.exchange(
                        ApiKeys.DELETE_RECORDS,
                        object(
                                "topics",
                                topics.select(target, partition),
                                "timeout_ms",
                                SequenceTopicTracker.TIMEOUT_MS));
        hasDeletedRecords |=
                response.findValues("low_watermark").stream()
                        .anyMatch(offset -> offset.asLong() > 0);
    }

    void describeProducers() {
        var target = topics.target();
        sequence.exchange(
                ApiKeys.DESCRIBE_PRODUCERS,
                object("topics", topics.select(target, target.partition())));
    }
}
