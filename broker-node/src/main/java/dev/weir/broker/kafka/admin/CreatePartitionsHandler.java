// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.EntriesByKey;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.kafka.MutationThrottle;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.service.admin.TopicAdminService;
import dev.weir.broker.service.admin.TopicAdminService.AlterRequest;

import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.protocol.Errors;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;

/// Handles Kafka's CreatePartitions request, which increases the partition count of topics.
record CreatePartitionsHandler(TopicAdminService topics, KafkaClusterView node)
        implements KafkaApiHandler<CreatePartitionsRequestData> {

    @Override
    public void handle(CreatePartitionsRequestData request, KafkaCall call) {
        var entries =
                new EntriesByKey<>(
                        request.topics(), Comparator.comparing(CreatePartitionsTopic::name));
        new AdminBatch<CreatePartitionsTopic, CreatePartitionsTopicResult>(
                        topic -> addPartitions(topic, entries.isRepeated(topic), request, call),
                        (topic, error) -> errorResult(topic, error.asLookup()))
                .executeAndRespond(
                        call,
                        entries.distinct(),
                        results -> new CreatePartitionsResponseData().setResults(results));
    }

    private CompletionStage<CreatePartitionsTopicResult> addPartitions(
            CreatePartitionsTopic topic,
            boolean isRepeated,
            CreatePartitionsRequestData request,
            KafkaCall call) {
        if (isRepeated) {
            throw KafkaAdminError.invalid("the topic appears more than once in the request");
        }
        var existing = node.metadata().view(call.caller()).findTopic(topic.name());
        if (topic.count() < 1 && existing.isPresent()) {
            var message = "the partition count must be at least 1, not " + topic.count();
            throw new ApiException(ApiError.of(ErrorReason.INVALID_PARTITION_COUNT, message));
        }
        var assignment =
                topic.assignments() == null
                        ? List.<List<Integer>>of()
                        : topic.assignments().stream()
                                .map(CreatePartitionsAssignment::brokerIds)
                                .toList();
        // The service reports an unknown topic or a lower count first, as Kafka does.
        var error = existing.flatMap(found -> findCountError(topic, found.partitions().size()));
        var requested =
                new AlterRequest(
                        OptionalInt.of(topic.count()),
                        new TreeMap<>(),
                        request.validateOnly() || error.isPresent(),
                        error.isPresent() || assignment.stream().allMatch(node::isWholeCluster)
                                ? List.of()
                                : assignment);
        boolean mayReject = MutationThrottle.mayReject(KafkaApi.CREATE_PARTITIONS, call);
        return topics.rejectingOverQuota(mayReject)
                .alter(
                        new RequestedTopic.ByName(topic.name()),
                        requested,
                        AdminBatch.caller(call, request.timeoutMs()))
                .thenApply(
                        _ ->
                                error.isPresent()
                                        ? errorResult(topic, error.get())
                                        : new CreatePartitionsTopicResult()
                                                .setName(topic.name())
                                                .setErrorMessage(null));
    }

    /// Returns the error for a request that the service accepts, but Kafka does not.
    private static Optional<KafkaAdminError> findCountError(
            CreatePartitionsTopic topic, int currentCount) {
        int added = topic.count() - currentCount;
        if (added == 0) {
            return Optional.of(alreadyHasCount(topic));
        }
        return topic.assignments() == null || topic.assignments().size() == added
                ? Optional.empty()
                : Optional.of(
                        new KafkaAdminError(
                                Errors.INVALID_REPLICA_ASSIGNMENT,
                                "the replica assignment lists %d partition(s), but %d would be added"
                                        .formatted(topic.assignments().size(), added)));
    }

    /// Returns the error for an unchanged count. Applications rely on it to detect that another
    /// client added the partitions first.
    private static KafkaAdminError alreadyHasCount(CreatePartitionsTopic topic) {
        return new KafkaAdminError(
                Errors.INVALID_PARTITIONS,
                "the topic already has " + topic.count() + " partition(s)");
    }

    private static CreatePartitionsTopicResult errorResult(
            CreatePartitionsTopic topic, KafkaAdminError error) {
        return new CreatePartitionsTopicResult()
                .setName(topic.name())
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }
}
