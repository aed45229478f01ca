// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.admin.TopicAdminService;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.security.RequestedTopic;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletionStage;

/// Handles Kafka's DeleteTopics request, by topic name or id.
record DeleteTopicsHandler(TopicAdminService topics)
        implements KafkaApiHandler<DeleteTopicsRequestData> {

    /// Earlier versions carry only names, in a separate list.
    private static final int VERSION_WITH_IDS = 6;

    @Override
    public void handle(DeleteTopicsRequestData request, KafkaCall call) {
        var occurrences = new LinkedHashMap<DeleteTopicState, Integer>();
        requestedTopics(request, call.version())
                .forEach(topic -> occurrences.merge(topic, 1, Integer::sum));
        new AdminBatch<DeleteTopicState, DeletableTopicResult>(
                        topic ->
                                delete(
                                        topic,
                                        occurrences.getOrDefault(topic, 0),
                                        AdminBatch.caller(call, request.timeoutMs())),
                        (topic, error) -> errorResult(topic, error.asLookup()))
                .executeAndRespond(
                        call,
                        occurrences.keySet(),
                        results -> {
                            var response = new DeleteTopicsResponseData();
                            response.responses().addAll(results);
                            return response;
                        });
    }

    private CompletionStage<DeletableTopicResult> delete(
            DeleteTopicState topic, int occurrences, RequestContext caller) {
        if ((topic.name() == null) == Uuid.ZERO_UUID.equals(topic.topicId())) {
            throw KafkaAdminError.invalid("specify either the name or the id of a topic");
        }
        if (occurrences > 1) {
            throw KafkaAdminError.invalid("the topic appears more than once in the request");
        }
        return topics.delete(key(topic), caller)
                .thenApply(
                        deleted ->
                                new DeletableTopicResult()
                                        .setName(deleted.result().name())
                                        .setTopicId(KafkaUuids.toKafka(deleted.result().topicId()))
                                        .setErrorMessage(null));
    }

    private static List<DeleteTopicState> requestedTopics(
            DeleteTopicsRequestData request, int version) {
        return version >= VERSION_WITH_IDS
                ? request.topics()
                : request.topicNames().stream()
                        .map(name -> new DeleteTopicState().setName(name))
                        .toList();
    }

    private static RequestedTopic key(DeleteTopicState topic) {
        return topic.name() == null
                ? new RequestedTopic.ById(KafkaUuids.toJava(topic.topicId()))
                : new RequestedTopic.ByName(topic.name());
    }

    private static DeletableTopicResult errorResult(DeleteTopicState topic, KafkaAdminError error) {
        return new DeletableTopicResult()
                .setName(topic.name())
                .setTopicId(topic.topicId())
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }
}
