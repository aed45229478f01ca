// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

import java.util.Map;

/// Generates the requests of one transaction for the tests that compare Weir's responses with
/// Kafka's. It randomly uses either the original transaction protocol or that of KIP-890 part 2.
///
/// The transaction writes no records. Kafka writes transaction markers asynchronously after it
/// responds to EndTxn, so the result of reading such records would depend on timing.
final class TransactionRequestGenerator {
    /// The first version of EndTxn and TxnOffsetCommit with KIP-890 part 2.
    private static final int FIRST_WITHOUT_ADD_REQUESTS = 5;

    private final RequestSequence sequence;
    private final RandomChoices choices;
    private final SequenceTopicTracker topics;
    private final String id;

    TransactionRequestGenerator(RequestSequence sequence, SequenceTopicTracker topics) {
        this.sequence = sequence;
        this.choices = sequence.choices();
        this.topics = topics;
        this.id = sequence.name("transactional-id");
    }

    void run() {
        topics.create("transactions", 1, Map.of());
        for (var broker : sequence.brokers()) {
            var ids = object("transactional_ids", list(id));
            broker.await(
                    "the transaction coordinator",
                    () ->
                            broker.call(ApiKeys.DESCRIBE_TRANSACTIONS, 0, ids)
                                            .at("/transaction_states/0/error_code")
                                            .asInt()
                                    == Errors.TRANSACTIONAL_ID_NOT_FOUND.code());
        }
        init(choices.oneOf(0, -1, Integer.MAX_VALUE));
        var producerId = init(60_000).path("producer_id");
        sequence.exchange(ApiKeys.DESCRIBE_TRANSACTIONS, object("transactional_ids", list(id)));
        int endVersion =
                choices.flag() ? FIRST_WITHOUT_ADD_REQUESTS : sequence.version(ApiKeys.END_TXN);
        if (endVersion < FIRST_WITHOUT_ADD_REQUESTS) {
            addPartitions(producerId, choices.oneOf(0, 1), list(0, 1));
            addPartitions(producerId, 1, list(0));
            addPartitions(producerId, 0, list(0));
            addOffsets(producerId, 1);
            addOffsets(producerId, 0);
            commitOffsets(producerId, choices.between(0, FIRST_WITHOUT_ADD_REQUESTS - 1));
        } else if (choices.flag()) {
            commitOffsets(producerId, FIRST_WITHOUT_ADD_REQUESTS);
        }
        boolean isCommit = choices.flag();
        sequence.exchange(
                ApiKeys.END_TXN, endVersion, request(producerId, 7).put("committed", isCommit));
        sequence.exchange(
                ApiKeys.END_TXN, endVersion, request(producerId, 0).put("committed", isCommit));
        sequence.exchange(ApiKeys.WRITE_TXN_MARKERS, object("markers", list()));
    }

    private JsonNode init(int timeoutMs) {
        return sequence.exchange(
                ApiKeys.INIT_PRODUCER_ID,
                object(
                        "transactional_id",
                        id,
                        "transaction_timeout_ms",
                        timeoutMs,
                        "producer_id",
                        -1,
                        "producer_epoch",
                        -1));
    }

    private void addPartitions(JsonNode producerId, int epoch, JsonNode partitions) {
        sequence.exchange(
                ApiKeys.ADD_PARTITIONS_TO_TXN,
                object(
                        "v3_and_below_transactional_id", id,
                        "v3_and_below_producer_id", producerId,
                        "v3_and_below_producer_epoch", epoch,
                        "v3_and_below_topics",
                                list(
                                        object(
                                                "name",
                                                sequence.name("transactions"),
                                                "partitions",
                                                partitions))));
    }

    private void addOffsets(JsonNode producerId, int epoch) {
        sequence.exchange(
                ApiKeys.ADD_OFFSETS_TO_TXN,
                request(producerId, epoch).put("group_id", sequence.name("group")));
    }

    private void commitOffsets(JsonNode producerId, int version) {
        var offset =
                object("partition_index", 0, "committed_offset", 1, "committed_leader_epoch", -1);
        var body =
                request(producerId, 0)
                        .put("group_id", sequence.name("group"))
                        .put("generation_id_or_member_epoch", -1);
        body.set(
                "topics",
                list(object("name", sequence.name("transactions"), "partitions", list(offset))));
        sequence.exchange(ApiKeys.TXN_OFFSET_COMMIT, version, body);
    }

    private ObjectNode request(JsonNode producerId, int epoch) {
        return object("transactional_id", id, "producer_id", producerId, "producer_epoch", epoch);
    }
}
