// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.operations.reassignment.ReassignmentService;

import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.protocol.Errors;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/// Handles Kafka's AlterPartitionReassignments request, which starts, replaces and cancels
/// reassignments (KIP-455, KIP-860). Each partition succeeds or fails independently.
record AlterPartitionReassignmentsHandler(ReassignmentService reassignments, KafkaClusterView node)
        implements KafkaApiHandler<AlterPartitionReassignmentsRequestData> {
    private static final KafkaAdminError EMPTY_TARGET =
            new KafkaAdminError(
                    Errors.INVALID_REPLICA_ASSIGNMENT,
                    "the list of replicas is empty; name at least one node, or send null to"
                            + " cancel");
    private static final KafkaAdminError UNKNOWN_PARTITION =
            new KafkaAdminError(
                    Errors.UNKNOWN_TOPIC_OR_PARTITION, "the topic or partition does not exist");

    @Override
    public void handle(AlterPartitionReassignmentsRequestData request, KafkaCall call) {
        AdminBatch.executeOnCluster(
                call, () -> alter(request, call), error -> failAll(request, error));
    }

    private CompletionStage<AlterPartitionReassignmentsResponseData> alter(
            AlterPartitionReassignmentsRequestData request, KafkaCall call) {
        var targets = new LinkedHashMap<RequestedPartition, List<Integer>>();
        var errors = new HashMap<RequestedPartition, KafkaAdminError>();
        var view = node.metadata().view(call.caller());
        for (var topic : request.topics()) {
            int count =
                    view.findTopic(topic.name()).map(found -> found.partitions().size()).orElse(0);
            for (var partition : topic.partitions()) {
                var key = key(topic, partition);
                var replicas = partition.replicas();
                // As in Kafka, the last entry for a partition counts.
                targets.remove(key);
                errors.remove(key);
                if (key.number() < 0 || key.number() >= count) {
                    errors.put(key, UNKNOWN_PARTITION);
                } else if (replicas == null) {
                    targets.put(key, List.of());
                } else if (replicas.isEmpty()) {
                    errors.put(key, EMPTY_TARGET);
                } else if (!node.isWholeCluster(replicas)) {
                    targets.put(key, replicas);
                }
            }
        }
        return reassignments
                .alterEach(
                        targets,
                        request.allowReplicationFactorChange(),
                        AdminBatch.caller(call, request.timeoutMs()))
                .thenApply(
                        rejected -> {
                            rejected.forEach(
                                    (key, error) -> errors.put(key, KafkaAdminError.of(error)));
                            return response(request, key -> Optional.ofNullable(errors.get(key)));
                        });
    }

    /// Repeats the error for each partition, because Kafka's Java client requires an entry for
    /// each.
    private static AlterPartitionReassignmentsResponseData failAll(
            AlterPartitionReassignmentsRequestData request, KafkaAdminError error) {
        return response(request, _ -> Optional.of(error))
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }

    private static AlterPartitionReassignmentsResponseData response(
            AlterPartitionReassignmentsRequestData request,
            Function<RequestedPartition, Optional<KafkaAdminError>> errors) {
        var response = new AlterPartitionReassignmentsResponseData().setErrorMessage(null);
        // Kafka does not repeat the flag of an empty request.
        if (!request.topics().isEmpty()) {
            response.setAllowReplicationFactorChange(request.allowReplicationFactorChange());
        }
        for (var topic : request.topics()) {
            var results = new ReassignableTopicResponse().setName(topic.name());
            for (var partition : topic.partitions()) {
                var result =
                        new ReassignablePartitionResponse()
                                .setPartitionIndex(partition.partitionIndex())
                                .setErrorMessage(null);
                errors.apply(key(topic, partition))
                        .ifPresent(
                                error ->
                                        result.setErrorCode(error.code())
                                                .setErrorMessage(error.message()));
                results.partitions().add(result);
            }
            response.responses().add(results);
        }
        return response;
    }

    private static RequestedPartition key(
            ReassignableTopic topic, ReassignablePartition partition) {
        return new RequestedPartition(
                new RequestedTopic.ByName(topic.name()), partition.partitionIndex());
    }
}
