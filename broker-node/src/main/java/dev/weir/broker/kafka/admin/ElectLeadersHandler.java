// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.admin.ClusterAdminService;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestedPartition;
import dev.weir.broker.security.RequestedTopic;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerCommand.ElectionKind;
import dev.weir.metadata.image.TopicImage;

import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Handles `ElectLeaders`: triggers preferred or unclean leader elections and reports the outcome
/// for each partition.
public final class ElectLeadersHandler implements KafkaApiHandler<ElectLeadersRequestData> {

    private final ClusterAdminService cluster;
    private final KafkaClusterView node;
    private final AccessControl access;

    public ElectLeadersHandler(
            ClusterAdminService cluster, KafkaClusterView node, AccessControl access) {
        this.access = access;
        this.cluster = cluster;
        this.node = node;
    }

    @Override
    public void handle(ElectLeadersRequestData request, KafkaCall call) {
        new AdminBatch<ElectLeadersRequestData, ElectLeadersResponseData>(
                        all -> elect(all, call),
                        (all, error) ->
                                new ElectLeadersResponseData()
                                        // Version 0 has no top-level error code, only per-partition
                                        // codes.
                                        .setErrorCode(call.version() == 0 ? 0 : error.code())
                                        .setReplicaElectionResults(errorResults(all, error)))
                .executeAndRespond(call, List.of(request), List::getFirst);
    }

    private CompletionStage<ElectLeadersResponseData> elect(
            ElectLeadersRequestData request, KafkaCall call) {
        if (request.electionType() != 0 && request.electionType() != 1) {
            throw new ApiException(
                    ApiError.badField(
                            "election type",
                            "must be 0 (preferred) or 1 (unclean), not " + request.electionType()));
        }
        var kind = request.electionType() == 0 ? ElectionKind.PREFERRED : ElectionKind.UNCLEAN;
        var partitions = existingPartitions(request);
        if (request.topicPartitions() != null && partitions.isEmpty()) {
            // In Kafka only a null list selects all partitions, but the service treats an empty
            // list that way, so it must not be called.
            access.requireCluster(call.caller(), Operation.ALTER);
            return CompletableFuture.completedStage(response(request, kind, new TreeSet<>()));
        }
        return cluster.electLeaders(partitions, kind, AdminBatch.caller(call, request.timeoutMs()))
                .thenApply(done -> response(request, kind, done.result().changed()));
    }

    /// Returns the requested partitions that exist. An unknown partition gets its own error and
    /// does not prevent the other elections.
    private List<RequestedPartition> existingPartitions(ElectLeadersRequestData request) {
        var partitions = new ArrayList<RequestedPartition>();
        if (request.topicPartitions() == null) {
            return partitions;
        }
        for (var topic : request.topicPartitions()) {
            int count =
                    node.image()
                            .topics()
                            .topic(topic.topic())
                            .map(found -> found.partitions().size())
                            .orElse(0);
            for (int number : topic.partitions()) {
                if (number >= 0 && number < count) {
                    partitions.add(
                            new RequestedPartition(
                                    new RequestedTopic.ByName(topic.topic()), number));
                }
            }
        }
        return partitions;
    }

    private ElectLeadersResponseData response(
            ElectLeadersRequestData request,
            ElectionKind kind,
            SortedSet<TopicIdPartition> changed) {
        var response = new ElectLeadersResponseData();
        var topics = node.image().topics();
        if (request.topicPartitions() == null) {
            // Every topic is listed, with only the partitions whose leader changed.
            for (var topic : topics.all()) {
                var result = new ReplicaElectionResult().setTopic(topic.name());
                for (int number = 0; number < topic.partitions().size(); number++) {
                    if (changed.contains(new TopicIdPartition(topic.topicId(), number))) {
                        result.partitionResult().add(result(number, Errors.NONE));
                    }
                }
                response.replicaElectionResults().add(result);
            }
            return response;
        }
        for (var requested : request.topicPartitions()) {
            var result = new ReplicaElectionResult().setTopic(requested.topic());
            for (int number : requested.partitions()) {
                var error =
                        topics.topic(requested.topic())
                                .map(topic -> outcome(topic, number, kind, changed))
                                .orElse(Errors.UNKNOWN_TOPIC_OR_PARTITION);
                result.partitionResult().add(result(number, error));
            }
            response.replicaElectionResults().add(result);
        }
        return response;
    }

    private static Errors outcome(
            TopicImage topic, int number, ElectionKind kind, SortedSet<TopicIdPartition> changed) {
        if (number < 0 || number >= topic.partitions().size()) {
            return Errors.UNKNOWN_TOPIC_OR_PARTITION;
        }
        if (changed.contains(new TopicIdPartition(topic.topicId(), number))) {
            return Errors.NONE;
        }
        var state = topic.partitions().get(number);
        if (kind == ElectionKind.PREFERRED) {
            return state.leader().isPresent()
                            && state.leader().getAsInt() == state.replicas().getFirst()
                    ? Errors.ELECTION_NOT_NEEDED
                    : Errors.PREFERRED_LEADER_NOT_AVAILABLE;
        }
        return state.leader().isPresent()
                ? Errors.ELECTION_NOT_NEEDED
                : Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE;
    }

    private static PartitionResult result(int partition, Errors error) {
        return new PartitionResult()
                .setPartitionId(partition)
                .setErrorCode(error.code())
                .setErrorMessage(error == Errors.NONE ? null : error.message());
    }

    private static List<ReplicaElectionResult> errorResults(
            ElectLeadersRequestData request, KafkaAdminError error) {
        if (request.topicPartitions() == null) {
            return List.of();
        }
        return request.topicPartitions().stream()
                .map(
                        topic ->
                                new ReplicaElectionResult()
                                        .setTopic(topic.topic())
                                        .setPartitionResult(
                                                topic.partitions().stream()
                                                        .map(
                                                                number ->
                                                                        new PartitionResult()
                                                                                .setPartitionId(
                                                                                        number)
                                                                                .setErrorCode(
                                                                                        error
                                                                                                .code())
                                                                                .setErrorMessage(
                                                                                        error
                                                                                                .message()))
                                                        .toList()))
                .toList();
    }
}
