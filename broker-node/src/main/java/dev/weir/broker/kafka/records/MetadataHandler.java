// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.metadata.TopicMetadata;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.EntriesByKey;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.kafka.admin.AuthorizedOperations;
import dev.weir.broker.service.catalog.MetadataView;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;

import java.util.Comparator;
import java.util.List;
import java.util.Set;

/// Handles `Metadata`: returns the brokers, and the leader, replicas and ISR of each partition of
/// the requested topics.
///
/// librdkafka's admin client uses the brokers of its last response, so it can wait for a stopped
/// node that is still listed until it refreshes its metadata.
public final class MetadataHandler implements KafkaApiHandler<MetadataRequestData> {

    /// The first version in which a response may omit the name of an unknown topic.
    private static final int NO_NAME_VERSION = 12;

    private static final Comparator<MetadataRequestTopic> KEY_ORDER =
            Comparator.comparing(MetadataRequestTopic::topicId)
                    .thenComparing(
                            MetadataRequestTopic::name, Comparator.nullsFirst(String::compareTo));

    private final KafkaClusterView node;

    private final AutoTopicCreator topicCreator;
    private final LeaderElectionWaiter electionWaiter;

    /// Creates the handler.
    ///
    /// @param topicCreator creates requested topics that do not exist
    /// @param electionWaiter delays responses during leader elections
    public MetadataHandler(
            KafkaClusterView node,
            AutoTopicCreator topicCreator,
            LeaderElectionWaiter electionWaiter) {
        this.electionWaiter = electionWaiter;
        this.node = node;

        this.topicCreator = topicCreator;
    }

    @Override
    public void handle(MetadataRequestData request, KafkaCall call) {
        if (call.version() < NO_NAME_VERSION
                && request.topics() != null
                && request.topics().stream()
                        .anyMatch(
                                topic ->
                                        topic.name() == null
                                                || !Uuid.ZERO_UUID.equals(topic.topicId()))) {
            call.respond(rejectIds(request));
            return;
        }
        if (request.allowAutoTopicCreation() && request.topics() != null) {
            var names = request.topics().stream().map(MetadataRequestTopic::name).toList();
            topicCreator.create(
                    names,
                    node.metadata().view(call.caller()),
                    call,
                    notCreatable -> respondAfterElection(request, notCreatable, call));
        } else {
            respondAfterElection(request, Set.of(), call);
        }
    }

    /// Rejects a request that names topics by id. Versions 10 and 11 have the field, but Kafka
    /// accepts ids only from version 12.
    private static MetadataResponseData rejectIds(MetadataRequestData request) {
        var response = new MetadataResponseData();
        for (var topic : request.topics()) {
            response.topics()
                    .add(
                            new MetadataResponseTopic()
                                    .setName(topic.name() == null ? "" : topic.name())
                                    .setTopicId(topic.topicId())
                                    .setErrorCode(Errors.INVALID_REQUEST.code()));
        }
        return response;
    }

    /// @param notCreatable the missing topics that the caller may not create
    private void respondAfterElection(
            MetadataRequestData request, Set<String> notCreatable, KafkaCall call) {
        electionWaiter.awaitLeaders(request, call, () -> respond(request, notCreatable, call));
    }

    private void respond(MetadataRequestData request, Set<String> notCreatable, KafkaCall call) {
        var view = node.metadata().view(call.caller());
        var unfenced = KafkaClusterView.unfenced(view);
        var response =
                new MetadataResponseData()
                        .setClusterId(node.clusterId())
                        .setControllerId(node.controllerId());
        for (var broker : brokers(request, call)) {
            response.brokers()
                    .add(
                            new MetadataResponseBroker()
                                    .setNodeId(broker.id())
                                    .setHost(broker.endpoint().host())
                                    .setPort(broker.endpoint().port())
                                    .setRack(broker.rack().orElse(null)));
        }
        var requested = request.topics();
        if (requested == null || (requested.isEmpty() && call.version() == 0)) {
            view.topics().stream()
                    .map(topic -> describe(topic, unfenced))
                    .takeWhile(call::tryReserve)
                    .forEach(response.topics()::add);
        } else {
            // Remove duplicates, because each short name can expand to thousands of partitions.
            new EntriesByKey<>(requested, KEY_ORDER)
                    .distinct().stream()
                            .map(topic -> topic(view, topic, unfenced))
                            .takeWhile(call::tryReserve)
                            .forEach(response.topics()::add);
        }
        for (var topic : response.topics()) {
            if (topic.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()
                    && topic.name() != null
                    && notCreatable.contains(topic.name())) {
                topic.setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
            }
        }
        addAuthorizedOperations(request, response, view);
        call.respond(response);
    }

    /// A node that has shut down stays listed for producers and consumers, which name their topics
    /// and may still regard it as their coordinator. Admin clients name no topic when they look up
    /// the brokers.
    ///
    /// Kafka's Java clients never get a fenced node. They find a new coordinator without it, and
    /// their share consumer keeps fetching from a former leader for as long as it is listed.
    private List<KafkaClusterView.Broker> brokers(MetadataRequestData request, KafkaCall call) {
        var brokers = call.isJavaClient() ? node.brokers() : node.brokersWithRecentlyFenced();
        boolean namesTopics = request.topics() != null && !request.topics().isEmpty();
        return namesTopics ? brokers : node.withoutShutDown(brokers);
    }

    /// Adds the authorized operations that the request asks for (KIP-430). As in Kafka, they are
    /// also reported for a topic that is requested by name and does not exist.
    private static void addAuthorizedOperations(
            MetadataRequestData request, MetadataResponseData response, MetadataView view) {
        if (request.includeClusterAuthorizedOperations()) {
            response.setClusterAuthorizedOperations(AuthorizedOperations.ofCluster(view));
        }
        if (request.includeTopicAuthorizedOperations()) {
            for (var topic : response.topics()) {
                var error = Errors.forCode(topic.errorCode());
                if (topic.name() != null
                        && error != Errors.UNKNOWN_TOPIC_ID
                        && error != Errors.TOPIC_AUTHORIZATION_FAILED) {
                    topic.setTopicAuthorizedOperations(
                            AuthorizedOperations.ofTopic(view, topic.name()));
                }
            }
        }
    }

    private MetadataResponseTopic topic(
            MetadataView view, MetadataRequestTopic requested, Set<Integer> unfenced) {
        var name = requested.name();
        boolean isById = !Uuid.ZERO_UUID.equals(requested.topicId());
        try {
            var key =
                    isById
                            ? new RequestedTopic.ById(KafkaUuids.toJava(requested.topicId()))
                            : new RequestedTopic.ByName(name == null ? "" : name);
            return describe(view.topic(key), unfenced);
        } catch (ApiException e) {
            // A request by id carries the default name "". Echoing it would make the Java client
            // take "" for the name of the topic.
            return new MetadataResponseTopic()
                    .setErrorCode(KafkaErrors.of(e.error().reason()).code())
                    .setName(isById || name == null ? null : name)
                    .setTopicId(requested.topicId());
        }
    }

    private MetadataResponseTopic describe(TopicMetadata topic, Set<Integer> unfenced) {
        var response =
                new MetadataResponseTopic()
                        .setName(topic.name())
                        .setTopicId(KafkaUuids.toKafka(topic.topicId()))
                        .setIsInternal(topic.isInternal());
        for (int i = 0; i < topic.partitions().size(); i++) {
            var state = node.partition(topic.partitions().get(i), unfenced);
            response.partitions().add(partition(i, state));
        }
        return response;
    }

    private static MetadataResponsePartition partition(int index, KafkaClusterView.Partition view) {
        return new MetadataResponsePartition()
                .setErrorCode(view.error().code())
                .setPartitionIndex(index)
                .setLeaderId(view.leader())
                .setLeaderEpoch(view.leaderEpoch())
                .setReplicaNodes(view.replicas())
                .setIsrNodes(view.isr())
                .setOfflineReplicas(view.offline());
    }
}
