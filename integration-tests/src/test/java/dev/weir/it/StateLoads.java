// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.broker.api.TestApiClient.sequenced;
import static dev.weir.broker.api.TestApiClient.topic;
import static dev.weir.it.GreedyTenant.ACCEPTED;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.CommitOffsetsRequest;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.GroupOffset;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.InitProducerRequest;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.Subscribe;
import dev.weir.api.v1.TopicDescription;
import dev.weir.api.v1.TransactRequest;
import dev.weir.api.v1.TransactionServiceGrpc;
import dev.weir.api.v1.TransactionStart;
import dev.weir.broker.api.TestApiClient;
import dev.weir.broker.kafka.RawKafkaClient;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.it.GreedyTenant.Load;
import dev.weir.it.GreedyTenant.Worker;

import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Workloads that make nodes hold more and more state: topics, groups, transactional ids, producer
/// state, fetch sessions and subscriptions. They are run by a [GreedyTenant], a test client that
/// tries to exhaust a cluster's resources.
final class StateLoads {

    /// The number of partitions that the tenant's topic must have.
    static final int PARTITIONS = 48;

    private static final String METADATA = "m".repeat(4_000);
    private static final String ID_PADDING = "€".repeat(1_150);
    private static final int PIPELINED_PRODUCERS = 32;
    private static final long FIRST_INVENTED_ID = 1_000_000_000;
    private static final String NO_SESSION = "no session";

    private final TopicDescription topic;

    /// @param topic a topic with [#PARTITIONS] partitions that the tenant may read and write
    StateLoads(TopicDescription topic) {
        this.topic = topic;
    }

    /// Where the id of an idempotent producer comes from.
    enum ProducerIds {
        ASSIGNED,
        INVENTED
    }

    Load kafkaTopics() {
        return new Load(
                "topics, Kafka",
                1,
                128,
                Set.of("POLICY_VIOLATION"),
                (worker, partitions) -> {
                    var request = new CreateTopicsRequestData().setTimeoutMs(15_000);
                    request.topics()
                            .add(
                                    new CreatableTopic()
                                            .setName(worker.nextName())
                                            .setNumPartitions(partitions)
                                            .setReplicationFactor((short) 3));
                    var empty = new CreateTopicsResponseData();
                    var response = worker.kafka().call(KafkaApi.CREATE_TOPICS, 7, request, empty);
                    return outcome(response.topics().iterator().next().errorCode());
                });
    }

    Load grpcTopics() {
        return new Load(
                "topics, gRPC",
                1,
                128,
                Set.of("PARTITION_LIMIT"),
                (worker, partitions) -> {
                    var request =
                            CreateTopicRequest.newBuilder()
                                    .setName(worker.nextName())
                                    .setPartitions(partitions)
                                    .setReplicationFactor(3)
                                    .build();
                    worker.client().callOnce(AdminServiceGrpc.getCreateTopicMethod(), request);
                    return ACCEPTED;
                });
    }

    Load kafkaGroups() {
        return new Load(
                "groups, Kafka",
                1,
                PARTITIONS,
                Set.of("INVALID_COMMIT_OFFSET_SIZE"),
                (worker, partitions) -> {
                    var offsets = new OffsetCommitRequestTopic().setName(topic.getName());
                    for (int i = 0; i < partitions; i++) {
                        offsets.partitions()
                                .add(
                                        new OffsetCommitRequestPartition()
                                                .setPartitionIndex(i)
                                                .setCommittedMetadata(metadata(partitions)));
                    }
                    var request =
                            new OffsetCommitRequestData()
                                    .setGroupId(worker.nextName())
                                    .setTopics(List.of(offsets));
                    var empty = new OffsetCommitResponseData();
                    var response = worker.kafka().call(KafkaApi.OFFSET_COMMIT, 8, request, empty);
                    return outcome(
                            response.topics().getFirst().partitions().getFirst().errorCode());
                });
    }

    Load grpcGroups() {
        return new Load(
                "groups, gRPC",
                1,
                PARTITIONS,
                Set.of("GROUP_FULL"),
                (worker, partitions) -> {
                    var request = CommitOffsetsRequest.newBuilder().setGroup(worker.nextName());
                    for (int i = 0; i < partitions; i++) {
                        request.addOffsets(
                                GroupOffset.newBuilder()
                                        .setTopic(topic(topic.getName()))
                                        .setPartition(i)
                                        .setMetadata(metadata(partitions)));
                    }
                    var method = GroupServiceGrpc.getCommitOffsetsMethod();
                    worker.client().callOnce(method, request.build());
                    return ACCEPTED;
                });
    }

    /// The smallest attempt has no metadata, so it is no larger than another user's group.
    private static String metadata(int partitions) {
        return partitions == 1 ? "" : METADATA;
    }

    Load kafkaTransactionalIds() {
        return new Load(
                "transactional ids, Kafka",
                8,
                2,
                Set.of("COORDINATOR_LOAD_IN_PROGRESS", "COORDINATOR_NOT_AVAILABLE"),
                (worker, size) -> {
                    var id = transactionalId(worker, size);
                    var request = new InitProducerIdRequestData().setTransactionalId(id);
                    return outcome(initProducer(worker, request).errorCode());
                });
    }

    Load grpcTransactionalIds() {
        return new Load(
                "transactional ids, gRPC",
                1,
                2,
                Set.of("NODE_OVERLOADED"),
                (worker, size) -> {
                    var start =
                            TransactionStart.newBuilder()
                                    .setTransactionalId(transactionalId(worker, size));
                    var request = TransactRequest.newBuilder().setStart(start).build();
                    worker.client().callOnce(TransactionServiceGrpc.getTransactMethod(), request);
                    return ACCEPTED;
                });
    }

    /// The larger of the two sizes takes the most memory that an id can.
    private static String transactionalId(Worker worker, int size) {
        return worker.nextName() + (size == 1 ? "" : ID_PADDING);
    }

    /// Each attempt writes with new producer ids to all partitions that the node leads.
    Load kafkaProducers(ProducerIds source) {
        return new Load(
                "producer state, Kafka, " + source,
                1,
                PIPELINED_PRODUCERS,
                Set.of("KAFKA_STORAGE_ERROR"),
                (worker, count) -> {
                    var kafka = worker.kafka();
                    List<Long> ids =
                            source == ProducerIds.INVENTED
                                    ? inventedIds(worker, count)
                                    : assignedIds(kafka, count);
                    var partitions = ledPartitions(worker);
                    var requests = ids.stream().map(id -> produce(id, partitions)).toList();
                    List<ProduceResponseData> responses =
                            kafka.callAll(KafkaApi.PRODUCE, 9, requests, ProduceResponseData::new);
                    return firstError(
                            responses.stream()
                                    .map(each -> each.responses().iterator().next())
                                    .flatMap(each -> each.partitionResponses().stream())
                                    .map(each -> outcome(each.errorCode())));
                });
    }

    private ProduceRequestData produce(long producerId, List<Integer> partitions) {
        var batch = sequenced(producerId, 0, 0, "x");
        var data = new TopicProduceData().setName(topic.getName());
        for (int partition : partitions) {
            var records = MemoryRecords.readableRecords(batch.duplicate());
            data.partitionData()
                    .add(new PartitionProduceData().setIndex(partition).setRecords(records));
        }
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(15_000);
        request.topicData().add(data);
        return request;
    }

    /// Like [#kafkaProducers], on a produce stream.
    Load grpcProducers(ProducerIds source) {
        return new Load(
                "producer state, gRPC, " + source,
                1,
                PIPELINED_PRODUCERS,
                Set.of("NODE_OVERLOADED"),
                (worker, count) -> {
                    var client = worker.client();
                    List<Long> ids =
                            source == ProducerIds.INVENTED
                                    ? inventedIds(worker, count)
                                    : assignedIds(client, count);
                    var requests = writes(ids, ledPartitions(worker));
                    var method = ProduceServiceGrpc.getProduceMethod();
                    try (var call = client.call(method, requests, requests.size())) {
                        return firstError(
                                call.await().stream()
                                        .filter(ProduceResponse::hasError)
                                        .map(each -> GreedyTenant.reason(each.getError())));
                    }
                });
    }

    private List<ProduceRequest> writes(List<Long> producerIds, List<Integer> partitions) {
        var requests = new ArrayList<ProduceRequest>();
        for (long id : producerIds) {
            var batch = sequenced(id, 0, 0, "x");
            for (int partition : partitions) {
                var request =
                        TestApiClient.request(requests.size() + 1L, topic(topic.getName()), batch);
                requests.add(request.toBuilder().setPartition(partition).build());
            }
        }
        return requests;
    }

    private static List<Long> inventedIds(Worker worker, int count) {
        return Stream.generate(() -> FIRST_INVENTED_ID + worker.nextNumber()).limit(count).toList();
    }

    private static List<Long> assignedIds(RawKafkaClient kafka, int count) {
        var request = new InitProducerIdRequestData().setTransactionalId(null);
        List<InitProducerIdResponseData> responses =
                kafka.callAll(
                        KafkaApi.INIT_PRODUCER_ID,
                        4,
                        Collections.nCopies(count, request),
                        InitProducerIdResponseData::new);
        return responses.stream().map(each -> each.producerId()).toList();
    }

    private static List<Long> assignedIds(RawClient client, int count) {
        var method = ProduceServiceGrpc.getInitProducerMethod();
        var request = InitProducerRequest.getDefaultInstance();
        return Stream.generate(() -> client.callOnce(method, request).getProducerId())
                .limit(count)
                .toList();
    }

    /// A session also holds the partitions that the topic does not have.
    Load fetchSessions() {
        return new Load(
                "fetch sessions",
                1,
                1_024,
                Set.of(NO_SESSION),
                (worker, partitions) -> {
                    var fetched = new FetchTopic().setTopic(topic.getName());
                    for (int i = 0; i < partitions; i++) {
                        fetched.partitions().add(new FetchPartition().setPartition(i));
                    }
                    var request =
                            new FetchRequestData()
                                    .setSessionEpoch(0)
                                    .setMaxBytes(1)
                                    .setTopics(List.of(fetched));
                    var empty = new FetchResponseData();
                    var response = worker.kafka().call(KafkaApi.FETCH, 12, request, empty);
                    return response.sessionId() == 0 ? NO_SESSION : ACCEPTED;
                });
    }

    /// The subscriptions wait at the end of the partitions that the node leads.
    Load subscriptions() {
        return new Load(
                "subscriptions",
                1,
                512,
                Set.of("SUBSCRIPTION_LIMIT", "NODE_OVERLOADED"),
                (worker, count) -> {
                    var partitions = ledPartitions(worker);
                    var requests =
                            IntStream.range(0, count)
                                    .mapToObj(
                                            i ->
                                                    subscribe(
                                                            i,
                                                            partitions.get(i % partitions.size())))
                                    .toList();
                    var call =
                            worker.client()
                                    .call(FetchServiceGrpc.getFetchMethod(), requests, count);
                    var errors = call.await().stream().filter(FetchResponse::hasError).toList();
                    if (errors.size() == count) {
                        call.close();
                    }
                    return firstError(
                            errors.stream().map(each -> GreedyTenant.reason(each.getError())));
                });
    }

    private FetchRequest subscribe(int id, int partition) {
        return FetchRequest.newBuilder()
                .setSubscribe(
                        Subscribe.newBuilder()
                                .setSubscriptionId(id)
                                .setTopic(topic(topic.getName()))
                                .setPartition(partition)
                                .setStart(StartPosition.newBuilder().setLatest(true)))
                .build();
    }

    /// Returns the partitions whose preferred leader is the worker's node.
    private List<Integer> ledPartitions(Worker worker) {
        return IntStream.range(0, topic.getPartitionsCount())
                .filter(i -> topic.getPartitions(i).getReplicas(0) == worker.nodeId())
                .boxed()
                .toList();
    }

    private static InitProducerIdResponseData initProducer(
            Worker worker, InitProducerIdRequestData request) throws IOException {
        request.setTransactionTimeoutMs(60_000);
        return worker.kafka()
                .call(KafkaApi.INIT_PRODUCER_ID, 4, request, new InitProducerIdResponseData());
    }

    private static String outcome(short errorCode) {
        return errorCode == 0 ? ACCEPTED : Errors.forCode(errorCode).name();
    }

    private static String firstError(Stream<String> outcomes) {
        return outcomes.filter(each -> !each.equals(ACCEPTED)).findFirst().orElse(ACCEPTED);
    }
}
