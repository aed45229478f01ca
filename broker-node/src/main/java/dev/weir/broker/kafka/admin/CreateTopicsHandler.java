// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.admin.AdminRoom;
import dev.weir.broker.admin.Changed;
import dev.weir.broker.admin.TopicAdmin.NewTopic;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.Ids;
import dev.weir.metadata.controller.core.CommandResult.TopicMade;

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

/// Makes topics.
public final class CreateTopicsHandler implements Handler<CreateTopicsRequestData> {

    /// How requests ask for the cluster's own number.
    private static final int AS_CONFIGURED = -1;

    private static final String METADATA_TOPIC = "__cluster_metadata";

    private final AdminRoom room;

    public CreateTopicsHandler(AdminRoom room) {
        this.room = room;
    }

    @Override
    public void handle(CreateTopicsRequestData request, Call call) {
        new Parts<CreatableTopic, CreatableTopicResult>(
                        topic -> create(topic, request, call), CreateTopicsHandler::refused)
                .answer(
                        call,
                        request.topics().stream()
                                .map(topic -> request.topics().find(topic.name()))
                                .distinct()
                                .toList(),
                        results -> {
                            var answer = new CreateTopicsResponseData();
                            answer.topics().addAll(results);
                            return answer;
                        });
    }

    private CompletionStage<CreatableTopicResult> create(
            CreatableTopic topic, CreateTopicsRequestData request, Call call) {
        if (request.topics().findAll(topic.name()).size() > 1) {
            return refusal(topic, "the request names this topic more than once");
        }
        if (topic.name().equals(METADATA_TOPIC)) {
            return refusal(
                    topic, "the name " + METADATA_TOPIC + " is reserved for the metadata log");
        }
        if (!topic.assignments().isEmpty()) {
            return refusal(
                    topic,
                    "Weir places replicas itself: give the number of partitions and the replication"
                            + " factor instead of an assignment");
        }
        var configs = new TreeMap<String, String>();
        for (var config : topic.configs()) {
            if (config.value() == null) {
                return CompletableFuture.completedStage(
                        refused(
                                topic,
                                new Refused(
                                        Errors.INVALID_CONFIG, config.name() + " has no value")));
            }
            configs.put(config.name(), ConfigType.canonical(config.name(), config.value()));
        }
        var wanted =
                new NewTopic(
                        topic.name(),
                        number(topic.numPartitions()),
                        number(topic.replicationFactor()),
                        configs,
                        request.validateOnly());
        return room.topics()
                .create(wanted, Parts.caller(call, request.timeoutMs()))
                .thenApply(made -> result(made, configs));
    }

    private static OptionalInt number(int asked) {
        return asked == AS_CONFIGURED ? OptionalInt.empty() : OptionalInt.of(asked);
    }

    private CreatableTopicResult result(Changed<TopicMade> made, Map<String, String> own) {
        var partitions = made.result().partitions();
        int replicas = partitions.getFirst().replicas().size();
        return new CreatableTopicResult()
                .setName(made.result().name())
                .setTopicId(Ids.kafka(made.result().topicId()))
                .setErrorMessage(null)
                .setNumPartitions(partitions.size())
                .setReplicationFactor((short) replicas)
                .setConfigs(configs(own, replicas));
    }

    private List<CreatableTopicConfigs> configs(Map<String, String> own, int replicas) {
        return DescribeConfigsHandler.ofTopic(room.configs().ofNewTopic(own, replicas)).stream()
                .map(
                        config ->
                                new CreatableTopicConfigs()
                                        .setName(config.name())
                                        .setValue(config.value())
                                        .setConfigSource(config.configSource()))
                .toList();
    }

    private static CompletionStage<CreatableTopicResult> refusal(
            CreatableTopic topic, String message) {
        return CompletableFuture.completedStage(refused(topic, Refused.invalid(message)));
    }

    private static CreatableTopicResult refused(CreatableTopic topic, Refused why) {
        return new CreatableTopicResult()
                .setName(topic.name())
                .setErrorCode(why.code())
                .setErrorMessage(why.message());
    }
}
