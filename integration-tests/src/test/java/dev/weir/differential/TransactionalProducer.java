// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.firstError;
import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;
import static dev.weir.differential.JsonTreeUtils.tree;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import dev.weir.differential.ClusterSequence.Route;

import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.IntFunction;

/// One instance of a transactional producer, which runs against both the Kafka and the Weir cluster
/// of the differential test. Not thread-safe.
///
/// Transaction markers are written after the response to EndTxn, so this class waits for the
/// markers after each commit or abort.
final class TransactionalProducer {

    /// A request field that says why the producer may not continue: [#FENCED] or [#TIMED_OUT]. The
    /// field is not sent.
    static final String CONDITION = "condition";

    static final String FENCED = "fenced";
    static final String TIMED_OUT = "timed out";

    private final ClusterSequence cluster;
    private final RequestSequence sequence;
    private final RandomChoices choices;
    private final ReplicatedTopic topic;
    private final String id;
    private final boolean isLegacy;
    private final Route coordinator;
    private final Map<BrokerClient, Integer> epochs = new HashMap<>();
    private final Map<Integer, Integer> nextSequences = new HashMap<>();
    private final Set<Integer> written = new TreeSet<>();
    private JsonNode producerId = tree(-1);
    private boolean hasOffsets;
    private String condition = "";

    /// @param isLegacy whether it uses the request versions from before KIP-890 part 2
    TransactionalProducer(
            ClusterSequence cluster, ReplicatedTopic topic, String id, boolean isLegacy) {
        this.cluster = cluster;
        this.topic = topic;
        this.id = id;
        this.isLegacy = isLegacy;
        sequence = cluster.sequence();
        choices = sequence.choices();
        coordinator = ClusterSequence.transactionCoordinator(id);
    }

    String id() {
        return id;
    }

    boolean isOpen() {
        return hasOffsets || !written.isEmpty();
    }

    void init(int timeoutMs) {
        var request =
                new GeneratedRequest(
                        ApiKeys.INIT_PRODUCER_ID,
                        sequence.version(ApiKeys.INIT_PRODUCER_ID),
                        object(
                                "transactional_id",
                                id,
                                "transaction_timeout_ms",
                                timeoutMs,
                                "producer_id",
                                -1,
                                "producer_epoch",
                                -1));
        producerId =
                cluster.compare(
                                request,
                                broker ->
                                        adoptEpoch(
                                                broker,
                                                ClusterSequence.call(broker, coordinator, request)))
                        .path("producer_id");
    }

    /// Writes a batch, and sometimes repeats it as after a lost response.
    void produce() {
        int partition = topic.anyPartition();
        if (isLegacy && !written.contains(partition) && !addPartition(partition)) {
            return;
        }
        var records = topic.records();
        int base = nextSequences.getOrDefault(partition, 0);
        var codec = choices.oneOf("none", "lz4");
        if (exchangeWithRetry(
                topic.leader(partition),
                ApiKeys.PRODUCE,
                isLegacy ? choices.between(3, 11) : 12,
                epoch ->
                        topic.produceRequest(
                                partition,
                                new GeneratedBatch(
                                        codec,
                                        records,
                                        producerId,
                                        epoch,
                                        base,
                                        GeneratedBatch.Defect.TRANSACTIONAL)))) {
            written.add(partition);
            nextSequences.put(partition, base + records.size());
            topic.onAppended(partition, records.size());
        }
    }

    private boolean addPartition(int partition) {
        return exchangeWithRetry(
                coordinator,
                ApiKeys.ADD_PARTITIONS_TO_TXN,
                sequence.version(ApiKeys.ADD_PARTITIONS_TO_TXN),
                epoch ->
                        object(
                                "v3_and_below_transactional_id",
                                id,
                                "v3_and_below_producer_id",
                                producerId,
                                "v3_and_below_producer_epoch",
                                epoch,
                                "v3_and_below_topics",
                                list(object("name", topic.name(), "partitions", list(partition)))));
    }

    void sendOffset(String group) {
        if (isLegacy
                && !exchangeWithRetry(
                        coordinator,
                        ApiKeys.ADD_OFFSETS_TO_TXN,
                        sequence.version(ApiKeys.ADD_OFFSETS_TO_TXN),
                        _ -> object("group_id", group))) {
            return;
        }
        var offset = topic.offsetToCommit();
        hasOffsets |=
                exchangeWithRetry(
                        ClusterSequence.groupCoordinator(group),
                        ApiKeys.TXN_OFFSET_COMMIT,
                        isLegacy ? choices.between(0, 4) : 5,
                        _ ->
                                object(
                                        "group_id",
                                        group,
                                        "generation_id_or_member_epoch",
                                        -1,
                                        "topics",
                                        offset));
    }

    void end(boolean isCommit) {
        exchangeWithRetry(
                coordinator,
                ApiKeys.END_TXN,
                isLegacy ? choices.between(0, 4) : 5,
                _ -> object("committed", isCommit));
        if (condition.isEmpty()) {
            awaitMarkers();
            written.clear();
            hasOffsets = false;
            if (!isLegacy) {
                nextSequences.clear();
            }
        }
    }

    /// Waits for the abort by a new instance, of which this instance knows nothing.
    void onFenced() {
        if (condition.isEmpty()) {
            awaitMarkers();
        }
        condition = FENCED;
    }

    /// Waits until the transaction has timed out, of which this instance knows nothing.
    void awaitTimeout() {
        awaitState("CompleteAbort");
        awaitMarkers();
        condition = TIMED_OUT;
    }

    /// Compares the coordinators' descriptions of the id.
    void describe() {
        cluster.exchange(
                coordinator, ApiKeys.DESCRIBE_TRANSACTIONS, object("transactional_ids", list(id)));
    }

    private void awaitMarkers() {
        written.forEach(partition -> topic.onAppended(partition, 1));
        topic.awaitEndOffsets();
    }

    private void awaitState(String pattern) {
        var request =
                new GeneratedRequest(
                        ApiKeys.DESCRIBE_TRANSACTIONS, 0, object("transactional_ids", list(id)));
        for (var broker : sequence.brokers()) {
            int node = coordinator.node(broker);
            broker.poll(
                    id + " in state " + pattern,
                    () -> broker.call(node, request.api(), 0, request.body()),
                    response -> response.findPath("transaction_state").asText().matches(pattern));
        }
    }

    /// Compares a request, and sometimes also its retry on a new connection.
    ///
    /// @param body returns the request's own fields for an epoch
    /// @return whether it succeeded on Kafka
    private boolean exchangeWithRetry(
            Route route, ApiKeys api, int version, IntFunction<ObjectNode> body) {
        var sentEpochs = Map.copyOf(epochs);
        Function<BrokerClient, GeneratedRequest> request =
                broker -> {
                    int epoch = sentEpochs.getOrDefault(broker, -1);
                    var fields =
                            object(
                                    "transactional_id",
                                    id,
                                    "producer_id",
                                    producerId,
                                    "producer_epoch",
                                    epoch,
                                    CONDITION,
                                    condition);
                    fields.setAll(body.apply(epoch));
                    return new GeneratedRequest(api, version, fields);
                };
        while (true) {
            var response =
                    cluster.compare(
                            request.apply(sequence.kafka()),
                            broker ->
                                    adoptEpoch(
                                            broker,
                                            ClusterSequence.call(
                                                    broker, route, request.apply(broker))));
            if (firstError(response) != Errors.NONE) {
                assertThat(condition).as("the reason for %s", response).isNotEmpty();
                return false;
            }
            if (api == ApiKeys.END_TXN && condition.isEmpty()) {
                awaitState("Complete.*");
            }
            if (!choices.percent(15)) {
                return true;
            }
            cluster.reconnect();
        }
    }

    private ObjectNode adoptEpoch(BrokerClient broker, ObjectNode response) {
        if (firstError(response) == Errors.NONE && response.path("producer_epoch").asInt(-1) >= 0) {
            epochs.put(broker, response.path("producer_epoch").asInt());
        }
        return response;
    }
}
