// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.service.admin.ClusterAdminService;
import dev.weir.broker.service.admin.ClusterAdminService.Elected;
import dev.weir.broker.service.catalog.MetadataView;
import dev.weir.metadata.controller.core.ControllerCommand.ElectionKind;
import dev.weir.metadata.record.PartitionState;

import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;

/// Handles `ElectLeaders`: triggers preferred or unclean leader elections and reports the outcome
/// for each partition.
record ElectLeadersHandler(ClusterAdminService cluster, KafkaClusterView node)
        implements KafkaApiHandler<ElectLeadersRequestData> {

    @Override
    public void handle(ElectLeadersRequestData request, KafkaCall call) {
        // Version 0 has no top-level error code, only per-partition codes.
        AdminBatch.executeOnCluster(
                call,
                () -> elect(request, call),
                error ->
                        results(
                                        request,
                                        (_, number) ->
                                                result(number, error.error())
                                                        .setErrorMessage(error.message()))
                                .setErrorCode(call.version() == 0 ? 0 : error.code()));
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
        var partitions =
                Optional.ofNullable(request.topicPartitions())
                        .map(_ -> candidates(request, kind, node.metadata().view(call.caller())));
        // Kafka's request has no confirmation, so naming the partitions counts as one.
        return cluster.electLeaders(
                        partitions,
                        kind,
                        partitions.isPresent(),
                        AdminBatch.caller(call, request.timeoutMs()))
                .thenApply(
                        elected ->
                                response(
                                        request,
                                        kind,
                                        elected,
                                        node.metadata().view(call.caller())));
    }

    /// Returns the requested partitions that exist and that the caller may describe. Any other
    /// partition is reported as unknown and does not prevent the other elections.
    ///
    /// As in Kafka, an unclean election skips the partitions that have a leader. For those, Weir's
    /// own election would record a possible loss.
    private static List<RequestedPartition> candidates(
            ElectLeadersRequestData request, ElectionKind kind, MetadataView view) {
        var partitions = new ArrayList<RequestedPartition>();
        for (var topic : request.topicPartitions()) {
            var found = view.findTopic(topic.topic());
            for (int number : topic.partitions()) {
                if (found.flatMap(each -> each.partition(number))
                        .filter(state -> kind != ElectionKind.UNCLEAN || state.leader().isEmpty())
                        .isPresent()) {
                    partitions.add(
                            new RequestedPartition(
                                    new RequestedTopic.ByName(topic.topic()), number));
                }
            }
        }
        return partitions;
    }

    private static ElectLeadersResponseData response(
            ElectLeadersRequestData request,
            ElectionKind kind,
            Elected elected,
            MetadataView view) {
        if (request.topicPartitions() != null) {
            return results(
                    request,
                    (topic, number) -> {
                        var error =
                                changed(elected, topic).contains(number)
                                        ? Errors.NONE
                                        : view.findTopic(topic)
                                                .flatMap(found -> found.partition(number))
                                                .map(state -> whyUnchanged(state, kind))
                                                .orElse(Errors.UNKNOWN_TOPIC_OR_PARTITION);
                        return result(number, error);
                    });
        }
        // Every topic is listed, with only the partitions whose leader changed.
        var response = new ElectLeadersResponseData();
        for (var topic : view.topics()) {
            var result = new ReplicaElectionResult().setTopic(topic.name());
            changed(elected, topic.name())
                    .forEach(number -> result.partitionResult().add(result(number, Errors.NONE)));
            response.replicaElectionResults().add(result);
        }
        return response;
    }

    private static Set<Integer> changed(Elected elected, String topic) {
        return elected.partitions().getOrDefault(topic, Collections.emptySortedSet());
    }

    private static Errors whyUnchanged(PartitionState state, ElectionKind kind) {
        if (kind == ElectionKind.PREFERRED) {
            return state.isLedBy(state.replicas().getFirst())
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

    /// Builds a response with one result for each partition that the request names.
    private static ElectLeadersResponseData results(
            ElectLeadersRequestData request, BiFunction<String, Integer, PartitionResult> outcome) {
        var response = new ElectLeadersResponseData();
        if (request.topicPartitions() != null) {
            for (var topic : request.topicPartitions()) {
                var result = new ReplicaElectionResult().setTopic(topic.topic());
                for (int number : topic.partitions()) {
                    result.partitionResult().add(outcome.apply(topic.topic(), number));
                }
                response.replicaElectionResults().add(result);
            }
        }
        return response;
    }
}
