// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.AsyncResultCollector;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.service.group.GroupOffsetService.GroupOffsets;
import dev.weir.broker.service.group.GroupOffsetService.MemberEpochs;
import dev.weir.broker.service.group.GroupOffsetService.TopicOffsets;
import dev.weir.broker.service.group.GroupOffsetService.TopicPartitions;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupError;
import dev.weir.common.TopicIdPartition;

import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/// Handles `OffsetFetch`: returns the committed offsets of one or more groups. An unknown group is
/// not an error; it has no offsets. With `require_stable`, a partition whose offset an open
/// transaction may change gets `UNSTABLE_OFFSET_COMMIT`, which clients retry (KIP-447).
record OffsetFetchHandler(GroupService groups) implements KafkaApiHandler<OffsetFetchRequestData> {

    private static final int FIRST_WITH_GROUP_ERROR = 2;
    private static final int FIRST_WITH_BATCHING = 8;
    private static final int FIRST_WITH_IDS = 10;

    /// An entry of the request, and the result of checking its member.
    private record Entry(OffsetFetchRequestGroup requested, Errors memberError) {}

    /// Builds the results of one group's entries.
    private interface Responder {
        OffsetFetchResponseGroup respond(OffsetFetchRequestGroup requested);
    }

    @Override
    public void handle(OffsetFetchRequestData request, KafkaCall call) {
        boolean isSingle = call.version() < FIRST_WITH_BATCHING;
        var requested = isSingle ? List.of(group(request)) : request.groups();
        // Reading a group takes time in proportion to its size, so each is read only once.
        var byGroup = new LinkedHashMap<String, List<OffsetFetchRequestGroup>>();
        for (var entry : requested) {
            byGroup.computeIfAbsent(entry.groupId(), _ -> new ArrayList<>(1)).add(entry);
        }
        var _ =
                AsyncResultCollector.<String, List<OffsetFetchResponseGroup>>collectInBatches(
                                call,
                                byGroup.keySet(),
                                name ->
                                        fetch(
                                                Objects.requireNonNull(byGroup.get(name)),
                                                request.requireStable(),
                                                call))
                        .thenApply(results -> inRequestOrder(requested, results))
                        .thenApply(
                                found ->
                                        isSingle
                                                ? singleResponse(
                                                        found.getFirst(),
                                                        requested.getFirst(),
                                                        call.version())
                                                : new OffsetFetchResponseData().setGroups(found))
                        .thenAccept(call::respond);
    }

    private static List<OffsetFetchResponseGroup> inRequestOrder(
            List<OffsetFetchRequestGroup> requested, List<List<OffsetFetchResponseGroup>> results) {
        var byGroup = new HashMap<String, Iterator<OffsetFetchResponseGroup>>();
        results.forEach(each -> byGroup.put(each.getFirst().groupId(), each.iterator()));
        return requested.stream()
                .map(entry -> Objects.requireNonNull(byGroup.get(entry.groupId())).next())
                .toList();
    }

    /// Returns the results of the entries that name one group, in their order.
    private CompletableFuture<List<OffsetFetchResponseGroup>> fetch(
            List<OffsetFetchRequestGroup> entries, boolean requiresStable, KafkaCall call) {
        return checkMembers(entries, call)
                .thenCompose(checked -> read(checked, requiresStable, call));
    }

    /// Validates the member id and epoch that a consumer-protocol member sends, which must be
    /// current (KIP-848).
    private CompletableFuture<List<Entry>> checkMembers(
            List<OffsetFetchRequestGroup> entries, KafkaCall call) {
        MemberEpochs acceptAll = (_, _) -> Optional.empty();
        // If the group cannot be described, the offset fetch that follows reports any error.
        var epochs =
                entries.stream().noneMatch(OffsetFetchHandler::namesMember)
                        ? CompletableFuture.completedFuture(acceptAll)
                        : groups.offsets()
                                .memberEpochs(entries.getFirst().groupId(), call.caller())
                                .exceptionally(_ -> acceptAll);
        return epochs.thenApply(found -> entries.stream().map(each -> check(each, found)).toList());
    }

    private static boolean namesMember(OffsetFetchRequestGroup entry) {
        return entry.memberId() != null || entry.memberEpoch() >= 0;
    }

    private static Entry check(OffsetFetchRequestGroup entry, MemberEpochs epochs) {
        var error =
                namesMember(entry)
                        ? epochs.check(entry.memberId(), entry.memberEpoch())
                        : Optional.<GroupError>empty();
        return new Entry(entry, error.map(OffsetFetchHandler::memberCode).orElse(Errors.NONE));
    }

    private static Errors memberCode(GroupError error) {
        return error == GroupError.FENCED_EPOCH
                ? Errors.STALE_MEMBER_EPOCH
                : Errors.UNKNOWN_MEMBER_ID;
    }

    private CompletableFuture<List<OffsetFetchResponseGroup>> read(
            List<Entry> entries, boolean requiresStable, KafkaCall call) {
        var accepted =
                entries.stream()
                        .filter(entry -> entry.memberError() == Errors.NONE)
                        .map(Entry::requested)
                        .toList();
        if (accepted.isEmpty()) {
            return collect(entries, requested -> errorResult(requested, Errors.NONE), call);
        }
        var topics =
                accepted.stream().anyMatch(each -> each.topics() == null)
                        ? null
                        : accepted.stream().flatMap(each -> keys(each, call).stream()).toList();
        return groups.offsets()
                .fetch(accepted.getFirst().groupId(), topics, requiresStable, call.caller())
                .thenApply(offsets -> responder(offsets, call))
                .exceptionally(OffsetFetchHandler::errorResponder)
                .thenCompose(responder -> collect(entries, responder, call));
    }

    private static CompletableFuture<List<OffsetFetchResponseGroup>> collect(
            List<Entry> entries, Responder responder, KafkaCall call) {
        return AsyncResultCollector.<Entry, OffsetFetchResponseGroup>collect(
                call,
                entries,
                entry ->
                        CompletableFuture.completedFuture(
                                entry.memberError() == Errors.NONE
                                        ? responder.respond(entry.requested())
                                        : errorResult(entry.requested(), entry.memberError())));
    }

    /// The entries that ask for all topics share one result.
    private static Responder responder(GroupOffsets offsets, KafkaCall call) {
        var allTopics = new HashMap<String, OffsetFetchResponseGroup>();
        return requested ->
                requested.topics() == null
                        ? allTopics.computeIfAbsent(
                                requested.groupId(), _ -> response(requested, offsets.select(null)))
                        : response(requested, offsets.select(keys(requested, call)));
    }

    private static Responder errorResponder(Throwable failure) {
        var error = GroupErrorMapper.of(failure);
        return requested -> errorResult(requested, error);
    }

    private static List<TopicPartitions> keys(OffsetFetchRequestGroup requested, KafkaCall call) {
        boolean isById = call.version() >= FIRST_WITH_IDS;
        return requested.topics().stream().map(each -> key(each, isById)).toList();
    }

    private static TopicPartitions key(OffsetFetchRequestTopics topic, boolean isById) {
        var key =
                isById
                        ? new RequestedTopic.ById(KafkaUuids.toJava(topic.topicId()))
                        : new RequestedTopic.ByName(topic.name());
        return new TopicPartitions(key, topic.partitionIndexes());
    }

    private static OffsetFetchResponseGroup errorResult(
            OffsetFetchRequestGroup requested, Errors error) {
        return new OffsetFetchResponseGroup()
                .setGroupId(requested.groupId())
                .setErrorCode(error.code());
    }

    /// Converts a single-group request (before version 8) to the batched form.
    private static OffsetFetchRequestGroup group(OffsetFetchRequestData request) {
        var group = new OffsetFetchRequestGroup().setGroupId(request.groupId());
        if (request.topics() == null) {
            return group.setTopics(null);
        }
        for (var topic : request.topics()) {
            var converted = new OffsetFetchRequestTopics().setName(topic.name());
            group.topics().add(converted.setPartitionIndexes(topic.partitionIndexes()));
        }
        return group;
    }

    private static OffsetFetchResponseGroup response(
            OffsetFetchRequestGroup requested, List<TopicOffsets> results) {
        var response = new OffsetFetchResponseGroup().setGroupId(requested.groupId());
        var topics = requested.topics();
        for (int i = 0; i < results.size(); i++) {
            var offsets = results.get(i);
            response.topics()
                    .add(
                            topics == null
                                    ? wholeTopic((TopicOffsets.Found) offsets)
                                    : topic(topics.get(i), number -> lookUp(number, offsets)));
        }
        return response;
    }

    private static OffsetFetchResponseTopics wholeTopic(TopicOffsets.Found found) {
        var result = new OffsetFetchResponseTopics().setName(found.topic().name());
        Stream.concat(found.offsets().keySet().stream(), found.unstable().stream())
                .distinct()
                .forEach(id -> result.partitions().add(lookUp(id.partition(), found)));
        return result.setTopicId(KafkaUuids.toKafka(found.topic().topicId()));
    }

    private static OffsetFetchResponseTopics topic(
            OffsetFetchRequestTopics requested,
            Function<Integer, OffsetFetchResponsePartitions> partition) {
        return new OffsetFetchResponseTopics()
                .setName(requested.name())
                .setTopicId(requested.topicId())
                .setPartitions(requested.partitionIndexes().stream().map(partition).toList());
    }

    private static OffsetFetchResponsePartitions lookUp(int number, TopicOffsets offsets) {
        return switch (offsets) {
            case TopicOffsets.Found(var topic, var committed, var unstable) -> {
                var id = new TopicIdPartition(topic.topicId(), number);
                yield unstable.contains(id)
                        ? partition(number, null).setErrorCode(Errors.UNSTABLE_OFFSET_COMMIT.code())
                        : partition(number, committed.get(id));
            }
            case TopicOffsets.Failed(var reason) ->
                    partition(number, null).setErrorCode(code(reason).code());
        };
    }

    /// As in Kafka, an unknown topic name is not an error; it has no offsets.
    private static Errors code(ErrorReason reason) {
        return reason == ErrorReason.ACL_DENIED || reason == ErrorReason.UNKNOWN_TOPIC_ID
                ? KafkaErrors.of(reason)
                : Errors.NONE;
    }

    private static OffsetFetchResponsePartitions partition(
            int number, @Nullable CommittedOffset committed) {
        var result = new OffsetFetchResponsePartitions().setPartitionIndex(number).setMetadata("");
        return committed == null
                ? result.setCommittedOffset(-1)
                : result.setCommittedOffset(committed.offset())
                        .setCommittedLeaderEpoch(committed.leaderEpoch().orElse(-1))
                        .setMetadata(committed.metadata());
    }

    /// Repeats a group's error for each requested partition. Without a field for that error, an
    /// empty response would mean that nothing was committed.
    private static List<OffsetFetchResponseTopics> errorTopics(
            OffsetFetchRequestGroup request, short errorCode) {
        return request.topics().stream()
                .map(each -> topic(each, number -> partition(number, null).setErrorCode(errorCode)))
                .toList();
    }

    private static OffsetFetchResponseData singleResponse(
            OffsetFetchResponseGroup group, OffsetFetchRequestGroup request, short version) {
        var response = new OffsetFetchResponseData().setErrorCode(group.errorCode());
        boolean isErrorLost =
                group.errorCode() != Errors.NONE.code() && version < FIRST_WITH_GROUP_ERROR;
        for (var topic : isErrorLost ? errorTopics(request, group.errorCode()) : group.topics()) {
            var result = new OffsetFetchResponseTopic().setName(topic.name());
            response.topics().add(result);
            for (var partition : topic.partitions()) {
                result.partitions()
                        .add(
                                new OffsetFetchResponsePartition()
                                        .setPartitionIndex(partition.partitionIndex())
                                        .setCommittedOffset(partition.committedOffset())
                                        .setCommittedLeaderEpoch(partition.committedLeaderEpoch())
                                        .setMetadata(partition.metadata())
                                        .setErrorCode(partition.errorCode()));
            }
        }
        return response;
    }
}
