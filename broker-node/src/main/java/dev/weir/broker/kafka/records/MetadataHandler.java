// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.Ids;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.kafka.NodeView;
import dev.weir.broker.kafka.admin.Permissions;
import dev.weir.broker.security.Access;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.TopicKey;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.name.TopicName;
import dev.weir.metadata.record.PartitionState;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/// Who serves which partition.
public final class MetadataHandler implements Handler<MetadataRequestData> {

    /// The first version whose answers may leave out the name of a topic that is not known.
    private static final int NO_NAME_VERSION = 12;

    private final NodeView node;
    private final Access access;
    private final MissingTopics missing;
    private final LeaderWait leaders;

    /// @param missing makes topics that are asked for
    /// @param leaders lets questions wait for new ones
    public MetadataHandler(
            NodeView node, Access access, MissingTopics missing, LeaderWait leaders) {
        this.leaders = leaders;
        this.node = node;
        this.access = access;
        this.missing = missing;
    }

    @Override
    public void handle(MetadataRequestData request, Call call) {
        if (call.version() < NO_NAME_VERSION
                && request.topics() != null
                && request.topics().stream()
                        .anyMatch(
                                topic ->
                                        topic.name() == null
                                                || !Uuid.ZERO_UUID.equals(topic.topicId()))) {
            call.answer(rejectIds(request));
            return;
        }
        if (request.allowAutoTopicCreation() && request.topics() != null) {
            var names = request.topics().stream().map(MetadataRequestTopic::name).toList();
            missing.make(names, node.image(), call, () -> whenLed(request, call));
        } else {
            whenLed(request, call);
        }
    }

    /// Versions 10 and 11 have a field for topic ids, but Kafka accepts ids only from version 12.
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

    private void whenLed(MetadataRequestData request, Call call) {
        leaders.pass(request, call, () -> answer(request, call));
    }

    private void answer(MetadataRequestData request, Call call) {
        var image = node.image();
        var answer =
                new MetadataResponseData()
                        .setClusterId(node.clusterId())
                        // Any live node takes what is the controller's, and passes it on.
                        .setControllerId(node.shown(node.nodeId()));
        for (var broker : node.brokers()) {
            answer.brokers()
                    .add(
                            new MetadataResponseBroker()
                                    .setNodeId(broker.id())
                                    .setHost(broker.endpoint().host())
                                    .setPort(broker.endpoint().port())
                                    .setRack(broker.rack().orElse(null)));
        }
        var asked = request.topics();
        if (asked == null || (asked.isEmpty() && call.version() == 0)) {
            image.topics().all().stream()
                    .filter(topic -> access.mayDescribeTopic(call.caller(), topic.name()))
                    .map(this::known)
                    .takeWhile(call::tryReserve)
                    .forEach(answer.topics()::add);
        } else {
            // Each once: a name of three letters may stand for thousands of partitions.
            asked.stream()
                    .distinct()
                    .map(topic -> topic(image, topic, call))
                    .takeWhile(call::tryReserve)
                    .forEach(answer.topics()::add);
        }
        addAuthorizedOperations(request, answer, call);
        call.answer(answer);
    }

    /// Adds the authorized operations that the request asks for (KIP-430). As in Kafka, they are
    /// also reported for a topic that is requested by name and does not exist.
    private void addAuthorizedOperations(
            MetadataRequestData request, MetadataResponseData response, Call call) {
        if (request.includeClusterAuthorizedOperations()) {
            response.setClusterAuthorizedOperations(Permissions.ofCluster(access, call.caller()));
        }
        if (request.includeTopicAuthorizedOperations()) {
            for (var topic : response.topics()) {
                var error = Errors.forCode(topic.errorCode());
                if (topic.name() != null
                        && error != Errors.UNKNOWN_TOPIC_ID
                        && error != Errors.TOPIC_AUTHORIZATION_FAILED) {
                    topic.setTopicAuthorizedOperations(
                            Permissions.ofTopic(access, call.caller(), topic.name()));
                }
            }
        }
    }

    private MetadataResponseTopic topic(ClusterImage image, MetadataRequestTopic asked, Call call) {
        var name = asked.name();
        boolean isById = !Uuid.ZERO_UUID.equals(asked.topicId());
        try {
            var key =
                    isById
                            ? new TopicKey.ById(Ids.uuid(asked.topicId()))
                            : new TopicKey.ByName(name == null ? "" : name);
            return known(access.topic(image, key, call.caller(), Operation.DESCRIBE));
        } catch (ApiException e) {
            // A request by id carries the default name "". Echoing it would make the Java client
            // take "" for the name of the topic.
            return new MetadataResponseTopic()
                    .setErrorCode(KafkaErrors.of(e.error().reason()).code())
                    .setName(isById || name == null ? null : name)
                    .setTopicId(asked.topicId());
        }
    }

    private MetadataResponseTopic known(TopicImage topic) {
        var answer =
                new MetadataResponseTopic()
                        .setName(topic.name())
                        .setTopicId(Ids.kafka(topic.topicId()))
                        .setIsInternal(TopicName.isInternal(topic.name()));
        for (int i = 0; i < topic.partitions().size(); i++) {
            answer.partitions().add(partition(i, topic.partitions().get(i)));
        }
        return answer;
    }

    private MetadataResponsePartition partition(int number, PartitionState state) {
        var view = node.partition(state);
        return new MetadataResponsePartition()
                .setErrorCode(view.error().code())
                .setPartitionIndex(number)
                .setLeaderId(view.leader())
                .setLeaderEpoch(view.leaderEpoch())
                .setReplicaNodes(view.replicas())
                .setIsrNodes(view.isr())
                .setOfflineReplicas(view.offline());
    }
}
