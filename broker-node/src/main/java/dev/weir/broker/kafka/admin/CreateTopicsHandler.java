// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.admin.AdminServices;
import dev.weir.broker.admin.CommittedCommandResult;
import dev.weir.broker.admin.TopicAdminService.NewTopic;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.metadata.controller.core.CommandResult.TopicCreatedOrAltered;

import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Handles Kafka's CreateTopics request. Manual replica assignments are rejected.
public final class CreateTopicsHandler implements KafkaApiHandler<CreateTopicsRequestData> {

    /// The partition count or replication factor that requests the cluster's default.
    private static final int USE_DEFAULT = -1;

    private static final String METADATA_TOPIC = "__cluster_metadata";

    private final AdminServices adminServices;

    public CreateTopicsHandler(AdminServices adminServices) {
        this.adminServices = adminServices;
    }

    @Override
    public void handle(CreateTopicsRequestData request, KafkaCall call) {
        new AdminBatch<CreatableTopic, CreatableTopicResult>(
                        topic -> create(topic, request, call), CreateTopicsHandler::errorResult)
                .executeAndRespond(
                        call,
                        request.topics().stream()
                                .map(topic -> request.topics().find(topic.name()))
                                .distinct()
                                .toList(),
                        results -> {
                            var response = new CreateTopicsResponseData();
                            response.topics().addAll(results);
                            return response;
                        });
    }

    private CompletionStage<CreatableTopicResult> create(
            CreatableTopic topic, CreateTopicsRequestData request, KafkaCall call) {
        if (request.topics().findAll(topic.name()).size() > 1) {
            return reject(topic, "the topic appears more than once in the request");
        }
        if (topic.name().equals(METADATA_TOPIC)) {
            return reject(
                    topic, "the name " + METADATA_TOPIC + " is reserved for the metadata log");
        }
        if (!topic.assignments().isEmpty()) {
            return reject(
                    topic,
                    "manual replica assignment is not supported; specify the number of partitions"
                            + " and the replication factor instead");
        }
        var configs = new TreeMap<String, String>();
        for (var config : topic.configs()) {
            if (config.value() == null) {
                return CompletableFuture.completedStage(
                        errorResult(
                                topic,
                                new KafkaAdminError(
                                        Errors.INVALID_CONFIG, config.name() + " has no value")));
            }
            configs.put(config.name(), KafkaConfigType.canonical(config.name(), config.value()));
        }
        var requested =
                new NewTopic(
                        topic.name(),
                        optionalValue(topic.numPartitions()),
                        optionalValue(topic.replicationFactor()),
                        configs,
                        request.validateOnly());
        return adminServices
                .topics()
                .create(requested, AdminBatch.caller(call, request.timeoutMs()))
                .thenApply(created -> result(created, configs));
    }

    private static OptionalInt optionalValue(int requested) {
        return requested == USE_DEFAULT ? OptionalInt.empty() : OptionalInt.of(requested);
    }

    private CreatableTopicResult result(
            CommittedCommandResult<TopicCreatedOrAltered> created, Map<String, String> overrides) {
        var partitions = created.result().partitions();
        int replicas = partitions.getFirst().replicationFactor();
        return new CreatableTopicResult()
                .setName(created.result().name())
                .setTopicId(KafkaUuids.toKafka(created.result().topicId()))
                .setErrorMessage(null)
                .setNumPartitions(partitions.size())
                .setReplicationFactor((short) replicas)
                .setConfigs(configs(overrides, replicas));
    }

    private List<CreatableTopicConfigs> configs(Map<String, String> overrides, int replicas) {
        return DescribeConfigsHandler.ofTopic(
                        adminServices.configs().describeNewTopic(overrides, replicas))
                .stream()
                .map(
                        config ->
                                new CreatableTopicConfigs()
                                        .setName(config.name())
                                        .setValue(config.value())
                                        .setConfigSource(config.configSource()))
                .toList();
    }

    private static CompletionStage<CreatableTopicResult> reject(
            CreatableTopic topic, String message) {
        return CompletableFuture.completedStage(
                errorResult(topic, KafkaAdminError.invalid(message)));
    }

    private static CreatableTopicResult errorResult(CreatableTopic topic, KafkaAdminError error) {
        return new CreatableTopicResult()
                .setName(topic.name())
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }
}
