// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.admin.TopicAdmin;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.Ids;
import dev.weir.broker.security.Caller;
import dev.weir.broker.security.TopicKey;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Deletes topics, by name or by id.
public final class DeleteTopicsHandler implements Handler<DeleteTopicsRequestData> {

    /// Before it, requests have names alone, in a list of their own.
    private static final int VERSION_WITH_IDS = 6;

    private final TopicAdmin topics;

    public DeleteTopicsHandler(TopicAdmin topics) {
        this.topics = topics;
    }

    @Override
    public void handle(DeleteTopicsRequestData request, Call call) {
        var occurrences = new LinkedHashMap<DeleteTopicState, Integer>();
        asked(request, call.version()).forEach(topic -> occurrences.merge(topic, 1, Integer::sum));
        new Parts<DeleteTopicState, DeletableTopicResult>(
                        topic ->
                                delete(
                                        topic,
                                        occurrences.getOrDefault(topic, 0),
                                        Parts.caller(call, request.timeoutMs())),
                        (topic, why) -> refused(topic, why.asLookup()))
                .answer(
                        call,
                        occurrences.keySet(),
                        results -> {
                            var answer = new DeleteTopicsResponseData();
                            answer.responses().addAll(results);
                            return answer;
                        });
    }

    private CompletionStage<DeletableTopicResult> delete(
            DeleteTopicState topic, int occurrences, Caller caller) {
        if ((topic.name() == null) == Uuid.ZERO_UUID.equals(topic.topicId())) {
            return CompletableFuture.completedStage(
                    refused(
                            topic,
                            Refused.invalid("specify either the name or the id of a topic")));
        }
        if (occurrences > 1) {
            return CompletableFuture.completedStage(
                    refused(topic, Refused.invalid("the request names this topic more than once")));
        }
        return topics.delete(key(topic), caller)
                .thenApply(
                        gone ->
                                new DeletableTopicResult()
                                        .setName(gone.result().name())
                                        .setTopicId(Ids.kafka(gone.result().topicId()))
                                        .setErrorMessage(null));
    }

    private static List<DeleteTopicState> asked(DeleteTopicsRequestData request, int version) {
        return version >= VERSION_WITH_IDS
                ? request.topics()
                : request.topicNames().stream()
                        .map(name -> new DeleteTopicState().setName(name))
                        .toList();
    }

    private static TopicKey key(DeleteTopicState topic) {
        return topic.name() == null
                ? new TopicKey.ById(Ids.uuid(topic.topicId()))
                : new TopicKey.ByName(topic.name());
    }

    private static DeletableTopicResult refused(DeleteTopicState topic, Refused why) {
        return new DeletableTopicResult()
                .setName(topic.name())
                .setTopicId(topic.topicId())
                .setErrorCode(why.code())
                .setErrorMessage(why.message());
    }
}
