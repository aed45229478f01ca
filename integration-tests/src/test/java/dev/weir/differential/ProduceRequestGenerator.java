// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;
import static dev.weir.differential.JsonTreeUtils.tree;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;

import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Generates writes by plain and idempotent producers, and reads each write back immediately.
final class ProduceRequestGenerator {

    private static final long HOUR_MS = 3_600_000;

    private final RequestSequence sequence;
    private final RandomChoices choices;
    private final SequenceTopicTracker topics;
    private final FetchRequestGenerator reads;
    private final Map<SequenceTopicTracker.Target, Integer> nextSequences = new HashMap<>();
    private final Map<SequenceTopicTracker.Target, List<GeneratedBatch>> written = new HashMap<>();
    private JsonNode producerId = tree(-1);
    private int producerEpoch = -1;

    ProduceRequestGenerator(RequestSequence sequence, SequenceTopicTracker topics) {
        this.sequence = sequence;
        this.choices = sequence.choices();
        this.topics = topics;
        this.reads = new FetchRequestGenerator(sequence, topics);
    }

    void run() {
        Map<String, String> configs =
                choices.flag()
                        ? Map.of()
                        : choices.oneOf(
                                Map.of("cleanup.policy", "compact"),
                                Map.of("max.message.bytes", "1000"),
                                Map.of("message.timestamp.type", "LogAppendTime"),
                                Map.of(
                                        "message.timestamp.before.max.ms",
                                        Long.toString(2 * HOUR_MS)),
                                Map.of("min.insync.replicas", "2"),
                                Map.of("compression.type", "producer"));
        topics.create("a", choices.between(1, 2), configs);
        boolean hasAppendTime = configs.containsKey("message.timestamp.type");
        if (choices.flag()) {
            initProducerId();
        }
        for (int i = 0; i < 30; i++) {
            switch (choices.between(0, 12)) {
                case 0, 1 -> reads.fetch();
                case 2, 3 -> reads.listOffsets(hasAppendTime);
                case 4 -> reads.offsetForLeaderEpoch();
                case 5 -> reads.deleteRecords();
                case 6 -> reads.describeProducers();
                case 7 -> reads.fetchInSession();
                default -> produce();
            }
            if (choices.percent(3)) {
                initProducerId();
            }
        }
        reads.closeSession();
    }

    private void initProducerId() {
        boolean isRenewal = choices.flag();
        var response =
                sequence.exchange(
                        ApiKeys.INIT_PRODUCER_ID,
                        object(
                                "transactional_id", choices.usually(null, ""),
                                "transaction_timeout_ms",
                                        choices.usually(60_000, 0, -1, Integer.MAX_VALUE),
                                "producer_id",
                                        choices.usually(
                                                isRenewal ? producerId : tree(-1),
                                                tree(0),
                                                tree(-1)),
                                "producer_epoch",
                                        choices.usually(
                                                isRenewal ? producerEpoch : -1, 0, -1, 32767)));
        if (response.path("error_code").asInt(-1) == 0) {
            producerId = response.get("producer_id");
            producerEpoch = response.get("producer_epoch").asInt();
            nextSequences.clear();
            written.clear();
        }
    }

    private void produce() {
        var target = topics.target();
        var batch = batch(target);
        int acks = choices.usually(choices.between(-1, 1), 2, -2);
        int version =
                choices.boundary()
                        ? choices.between(0, 6)
                        : sequence.version(ApiKeys.PRODUCE, batch.codec().equals("zstd") ? 7 : 3);
        var partitions = list(object("index", target.partition(), "records", batch));
        var topic =
                object(
                        "name",
                        target.name(),
                        "topic_id",
                        target.id(),
                        "partition_data",
                        choices.usually(partitions, list()));
        var body =
                object(
                        "acks",
                        acks,
                        "timeout_ms",
                        SequenceTopicTracker.TIMEOUT_MS,
                        "topic_data",
                        choices.usually(list(topic), list()));
        if (acks != 0
                && batch.defect() == GeneratedBatch.Defect.NONE
                && !body.path("topic_data").isEmpty()
                && !topic.path("partition_data").isEmpty()
                && choices.percent(15)) {
            // A partition that fails must not affect the other one.
            partitions.add(object("index", 99, "records", batch));
        }
        var request = new GeneratedRequest(ApiKeys.PRODUCE, version, body);
        // An invalid request without a response would hide which broker rejected it, and why.
        if (acks == 0 && (batch.defect() != GeneratedBatch.Defect.NONE || producerEpoch >= 0)) {
            body.set("acks", tree(1));
        } else if (acks == 0) {
            reads.readBack(target, next -> sequence.exchangeAfter(request, next), false);
            return;
        }
        var response = sequence.exchange(request.api(), version, body);
        if (!JsonTreeUtils.hasSuccess(response.path("responses"))) {
            return;
        }
        var connection = choices.oneOf(RequestSequence.MAIN_CONNECTION, "reader");
        reads.readBack(
                target,
                next -> sequence.compare(List.of(sequence.send(connection, next))).getFirst(),
                body.path("acks").asInt() == -1);
        var history = written.computeIfAbsent(target, _ -> new ArrayList<>());
        if (producerEpoch >= 0 && !history.contains(batch)) {
            if (batch.producerEpoch() > producerEpoch) {
                producerEpoch = batch.producerEpoch();
                nextSequences.clear();
            }
            history.add(batch);
            nextSequences.put(
                    target, (batch.baseSequence() + batch.records().size()) & Integer.MAX_VALUE);
        }
    }

    private GeneratedBatch batch(SequenceTopicTracker.Target target) {
        var history = written.getOrDefault(target, List.of());
        if (!history.isEmpty() && choices.percent(15)) {
            return choices.from(history);
        }
        int epoch = producerEpoch;
        int baseSequence = -1;
        if (producerEpoch >= 0) {
            int next = nextSequences.getOrDefault(target, 0);
            baseSequence =
                    history.isEmpty() && choices.percent(80)
                            ? next
                            : choices.usually(
                                    next,
                                    next + 1,
                                    Math.max(0, next - 1),
                                    0,
                                    -1,
                                    Integer.MAX_VALUE);
            epoch =
                    choices.usually(
                            epoch,
                            epoch + 1,
                            epoch + 1,
                            epoch > 0 || choices.percent(25) ? epoch - 1 : epoch);
            if (epoch > producerEpoch && choices.flag()) {
                baseSequence = 0;
            }
        }
        var defect =
                choices.boundary()
                        ? choices.oneOf(GeneratedBatch.Defect.values())
                        : GeneratedBatch.Defect.NONE;
        var records = Stream.generate(this::record).limit(choices.between(1, 3)).toList();
        return new GeneratedBatch(
                choices.oneOf("none", "none", "gzip", "snappy", "lz4", "zstd"),
                records,
                producerId,
                epoch,
                baseSequence,
                defect);
    }

    /// Timestamps stay within `segment.ms` of each other, because a fetch from Kafka ends at a
    /// segment boundary.
    private SimpleRecord record() {
        long usualMs = sequence.startMs() - HOUR_MS + choices.between(0, 9);
        long timestampMs =
                choices.percent(30)
                        ? choices.usually(
                                usualMs,
                                -1L,
                                usualMs - 24 * HOUR_MS,
                                usualMs + 24 * HOUR_MS,
                                Long.MAX_VALUE)
                        : usualMs;
        var key =
                choices.percent(60)
                        ? "key" + choices.between(0, 3)
                        : choices.usually("key", null, null, "");
        var value =
                choices.percent(85)
                        ? "value" + choices.between(0, 999)
                        : choices.oneOf(null, "", "v".repeat(2000));
        Header[] headers =
                choices.percent(80)
                        ? new Header[0]
                        : new Header[] {
                            new RecordHeader("a", bytes("1")),
                            new RecordHeader("a", (byte[]) null),
                            new RecordHeader("", bytes(""))
                        };
        return new SimpleRecord(timestampMs, bytes(key), bytes(value), headers);
    }

    private static byte @Nullable [] bytes(@Nullable String text) {
        return text == null ? null : text.getBytes(UTF_8);
    }
}
