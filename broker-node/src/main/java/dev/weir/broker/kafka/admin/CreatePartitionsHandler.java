// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.admin.TopicAdmin;
import dev.weir.broker.admin.TopicAdmin.Alteration;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.NodeView;
import dev.weir.broker.security.TopicKey;

import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.protocol.Errors;

import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Gives topics more partitions.
public final class CreatePartitionsHandler implements Handler<CreatePartitionsRequestData> {

    private final TopicAdmin topics;
    private final NodeView node;

    public CreatePartitionsHandler(TopicAdmin topics, NodeView node) {
        this.topics = topics;
        this.node = node;
    }

    @Override
    public void handle(CreatePartitionsRequestData request, Call call) {
        new Parts<CreatePartitionsTopic, CreatePartitionsTopicResult>(
                        topic -> grow(topic, request, call),
                        (topic, why) -> refused(topic, why.asLookup()))
                .answer(
                        call,
                        request.topics().stream()
                                .map(topic -> request.topics().find(topic.name()))
                                .distinct()
                                .toList(),
                        results -> new CreatePartitionsResponseData().setResults(results));
    }

    private CompletionStage<CreatePartitionsTopicResult> grow(
            CreatePartitionsTopic topic, CreatePartitionsRequestData request, Call call) {
        if (request.topics().findAll(topic.name()).size() > 1) {
            return refusal(topic, Refused.invalid("the request names this topic more than once"));
        }
        if (topic.assignments() != null) {
            return refusal(
                    topic,
                    Refused.invalid(
                            "Weir places replicas itself: give the number of partitions without an"
                                    + " assignment"));
        }
        if (topic.count() < 1 && node.image().topics().topic(topic.name()).isPresent()) {
            return refusal(
                    topic,
                    new Refused(
                            Errors.INVALID_PARTITIONS,
                            "a topic with " + topic.count() + " partitions"));
        }
        boolean isSame =
                node.image()
                        .topics()
                        .topic(topic.name())
                        .filter(found -> found.partitions().size() == topic.count())
                        .isPresent();
        var wanted =
                new Alteration(
                        OptionalInt.of(topic.count()), new TreeMap<>(), request.validateOnly());
        return topics.alter(
                        new TopicKey.ByName(topic.name()),
                        wanted,
                        Parts.caller(call, request.timeoutMs()))
                .thenApply(
                        _ ->
                                isSame
                                        ? refused(topic, noMore(topic))
                                        : new CreatePartitionsTopicResult()
                                                .setName(topic.name())
                                                .setErrorMessage(null));
    }

    /// Programs take the refusal for the sign that somebody was faster.
    private static Refused noMore(CreatePartitionsTopic topic) {
        return new Refused(
                Errors.INVALID_PARTITIONS,
                "the topic already has " + topic.count() + " partition(s)");
    }

    private static CompletionStage<CreatePartitionsTopicResult> refusal(
            CreatePartitionsTopic topic, Refused why) {
        return CompletableFuture.completedStage(refused(topic, why));
    }

    private static CreatePartitionsTopicResult refused(CreatePartitionsTopic topic, Refused why) {
        return new CreatePartitionsTopicResult()
                .setName(topic.name())
                .setErrorCode(why.code())
                .setErrorMessage(why.message());
    }
}
