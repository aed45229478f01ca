// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.EntriesByKey;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.kafka.MutationThrottle;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.service.admin.TopicAdminService;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;

import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionStage;

/// Handles Kafka's DeleteTopics request, by topic name or id.
record DeleteTopicsHandler(TopicAdminService topics)
        implements KafkaApiHandler<DeleteTopicsRequestData> {

    /// Earlier versions carry only names, in a separate list.
    private static final int VERSION_WITH_IDS = 6;

    private static final Comparator<DeleteTopicState> KEY_ORDER =
            Comparator.comparing(DeleteTopicState::topicId)
                    .thenComparing(
                            DeleteTopicState::name, Comparator.nullsFirst(String::compareTo));

    @Override
    public void handle(DeleteTopicsRequestData request, KafkaCall call) {
        var entries = new EntriesByKey<>(requestedTopics(request, call.version()), KEY_ORDER);
        var service =
                topics.rejectingOverQuota(MutationThrottle.mayReject(KafkaApi.DELETE_TOPICS, call));
        new AdminBatch<DeleteTopicState, DeletableTopicResult>(
                        topic ->
                                delete(
                                        service,
                                        topic,
                                        entries.isRepeated(topic),
                                        AdminBatch.caller(call, request.timeoutMs())),
                        (topic, error) -> errorResult(topic, error.asLookup()))
                .executeAndRespond(
                        call,
                        entries.distinct(),
                        results -> {
                            var response = new DeleteTopicsResponseData();
                            response.responses().addAll(results);
                            return response;
                        });
    }

    private static CompletionStage<DeletableTopicResult> delete(
            TopicAdminService service,
            DeleteTopicState topic,
            boolean isRepeated,
            RequestContext caller) {
        if ((topic.name() == null) == Uuid.ZERO_UUID.equals(topic.topicId())) {
            throw KafkaAdminError.invalid("specify either the name or the id of a topic");
        }
        if (isRepeated) {
            throw KafkaAdminError.invalid("the topic appears more than once in the request");
        }
        return service.delete(key(topic), caller)
                .thenApply(
                        deleted ->
                                new DeletableTopicResult()
                                        .setName(deleted.name())
                                        .setTopicId(KafkaUuids.toKafka(deleted.topicId()))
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
