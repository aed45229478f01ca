// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.metadata.TopicMetadata;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.kafka.EntriesByKey;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.kafka.MutationThrottle;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.service.admin.AdminServices;
import dev.weir.broker.service.admin.EffectiveConfigValue;
import dev.weir.broker.service.admin.TopicAdminService.NewTopic;

import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.protocol.Errors;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

/// Handles Kafka's CreateTopics request.
record CreateTopicsHandler(AdminServices adminServices, KafkaClusterView node)
        implements KafkaApiHandler<CreateTopicsRequestData> {

    /// The partition count or replication factor that requests the cluster's default.
    private static final int USE_DEFAULT = -1;

    private static final String METADATA_TOPIC = "__cluster_metadata";

    @Override
    public void handle(CreateTopicsRequestData request, KafkaCall call) {
        var entries =
                new EntriesByKey<>(request.topics(), Comparator.comparing(CreatableTopic::name));
        new AdminBatch<CreatableTopic, CreatableTopicResult>(
                        topic -> create(topic, entries.isRepeated(topic), request, call),
                        CreateTopicsHandler::errorResult)
                .executeAndRespond(
                        call,
                        entries.distinct(),
                        results -> {
                            var response = new CreateTopicsResponseData();
                            response.topics().addAll(results);
                            return response;
                        });
    }

    private CompletionStage<CreatableTopicResult> create(
            CreatableTopic topic,
            boolean isRepeated,
            CreateTopicsRequestData request,
            KafkaCall call) {
        if (isRepeated) {
            throw KafkaAdminError.invalid("the topic appears more than once in the request");
        }
        if (topic.name().equals(METADATA_TOPIC)) {
            throw KafkaAdminError.invalid(
                    "the name " + METADATA_TOPIC + " is reserved for the metadata log");
        }
        var configs = new TreeMap<String, String>();
        for (var config : topic.configs()) {
            if (config.value() == null) {
                throw new ApiException(
                        ApiError.of(ErrorReason.INVALID_CONFIG, config.name() + " has no value"));
            }
            configs.put(config.name(), KafkaConfigType.canonical(config.name(), config.value()));
        }
        var caller = AdminBatch.caller(call, request.timeoutMs());
        var malformed = findAssignmentError(topic);
        if (malformed.isPresent()) {
            // Kafka reports an invalid or existing name and an invalid configuration first.
            var probe =
                    new NewTopic(topic.name(), OptionalInt.of(1), OptionalInt.of(1), configs, true);
            return adminServices
                    .topics()
                    .create(probe, caller)
                    .thenApply(_ -> errorResult(topic, malformed.get()));
        }
        return adminServices
                .topics()
                .rejectingOverQuota(MutationThrottle.mayReject(KafkaApi.CREATE_TOPICS, call))
                .create(newTopic(topic, configs, request.validateOnly()), caller)
                .thenApply(created -> result(created.topic(), configs, caller));
    }

    /// Checks the parts of an assignment that exist only in Kafka's request format.
    private static Optional<KafkaAdminError> findAssignmentError(CreatableTopic topic) {
        var assignments = sortedAssignments(topic);
        if (assignments.isEmpty()) {
            return Optional.empty();
        }
        if (topic.numPartitions() != USE_DEFAULT || topic.replicationFactor() != USE_DEFAULT) {
            return Optional.of(
                    new KafkaAdminError(
                            Errors.INVALID_REQUEST,
                            "with a replica assignment, the number of partitions and the"
                                    + " replication factor must be -1"));
        }
        return IntStream.range(0, assignments.size())
                        .allMatch(i -> assignments.get(i).partitionIndex() == i)
                ? Optional.empty()
                : Optional.of(
                        new KafkaAdminError(
                                Errors.INVALID_REPLICA_ASSIGNMENT,
                                "the replica assignment must list each of the partitions 0 to %d once"
                                        .formatted(assignments.size() - 1)));
    }

    private static List<CreatableReplicaAssignment> sortedAssignments(CreatableTopic topic) {
        return topic.assignments().stream()
                .sorted(Comparator.comparingInt(CreatableReplicaAssignment::partitionIndex))
                .toList();
    }

    private NewTopic newTopic(
            CreatableTopic topic, Map<String, String> configs, boolean validateOnly) {
        var assignment =
                sortedAssignments(topic).stream()
                        .map(CreatableReplicaAssignment::brokerIds)
                        .toList();
        return new NewTopic(
                topic.name(),
                assignment.isEmpty()
                        ? optionalValue(topic.numPartitions())
                        : OptionalInt.of(assignment.size()),
                optionalValue(topic.replicationFactor()),
                configs,
                validateOnly,
                assignment.stream().allMatch(node::isWholeCluster) ? List.of() : assignment);
    }

    private static OptionalInt optionalValue(int requested) {
        return requested == USE_DEFAULT ? OptionalInt.empty() : OptionalInt.of(requested);
    }

    private CreatableTopicResult result(
            TopicMetadata topic, Map<String, String> overrides, RequestContext caller) {
        int replicas = topic.replicationFactor();
        var result =
                new CreatableTopicResult()
                        .setName(topic.name())
                        .setTopicId(KafkaUuids.toKafka(topic.topicId()))
                        .setErrorMessage(null);
        var values =
                adminServices.configs().describeNewTopic(topic.name(), overrides, replicas, caller);
        return values.isEmpty()
                ? result.setTopicConfigErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code())
                : result.setNumPartitions(topic.partitions().size())
                        .setReplicationFactor((short) replicas)
                        .setConfigs(configs(values.get()));
    }

    private static List<CreatableTopicConfigs> configs(List<EffectiveConfigValue> values) {
        return DescribeConfigsHandler.ofTopic(values).stream()
                .map(
                        config ->
                                new CreatableTopicConfigs()
                                        .setName(config.name())
                                        .setValue(config.value())
                                        .setConfigSource(config.configSource()))
                .toList();
    }

    private static CreatableTopicResult errorResult(CreatableTopic topic, KafkaAdminError error) {
        return new CreatableTopicResult()
                .setName(topic.name())
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }
}
