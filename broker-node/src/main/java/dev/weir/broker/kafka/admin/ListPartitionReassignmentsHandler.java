// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.operations.reassignment.ReassignmentService;
import dev.weir.broker.operations.reassignment.ReassignmentService.Ongoing;
import dev.weir.metadata.record.PartitionState;

import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingPartitionReassignment;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingTopicReassignment;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/// Handles Kafka's ListPartitionReassignments request (KIP-455). A queued reassignment is reported
/// like a running one. Replicas are listed by their real node ids, even in gateway mode, in which
/// clients otherwise see only one broker.
record ListPartitionReassignmentsHandler(ReassignmentService reassignments)
        implements KafkaApiHandler<ListPartitionReassignmentsRequestData> {

    @Override
    public void handle(ListPartitionReassignmentsRequestData request, KafkaCall call) {
        AdminBatch.executeOnCluster(
                call,
                () -> CompletableFuture.completedStage(list(request, call)),
                error ->
                        new ListPartitionReassignmentsResponseData()
                                .setErrorCode(error.code())
                                .setErrorMessage(error.message()));
    }

    private ListPartitionReassignmentsResponseData list(
            ListPartitionReassignmentsRequestData request, KafkaCall call) {
        var byTopic = new TreeMap<String, OngoingTopicReassignment>();
        var isSelected = selection(request);
        for (var ongoing : reassignments.ongoing(call.caller())) {
            if (isSelected.test(ongoing)) {
                var topic =
                        byTopic.computeIfAbsent(
                                ongoing.topic(),
                                name -> new OngoingTopicReassignment().setName(name));
                topic.partitions().add(describe(ongoing.partition(), ongoing.state()));
            }
        }
        return new ListPartitionReassignmentsResponseData()
                .setErrorMessage(null)
                .setTopics(List.copyOf(byTopic.values()));
    }

    /// A null list selects all partitions. Unknown topics and partitions are not an error.
    private static Predicate<Ongoing> selection(ListPartitionReassignmentsRequestData request) {
        if (request.topics() == null) {
            return _ -> true;
        }
        var selected = new HashMap<String, Set<Integer>>();
        for (var topic : request.topics()) {
            selected.computeIfAbsent(topic.name(), _ -> new HashSet<>())
                    .addAll(topic.partitionIndexes());
        }
        return ongoing ->
                selected.getOrDefault(ongoing.topic(), Set.of()).contains(ongoing.partition());
    }

    /// Kafka's tools derive the replication factor by subtracting the adding replicas from all.
    private static OngoingPartitionReassignment describe(int partition, PartitionState state) {
        var replicas = KafkaClusterView.replicas(state);
        return new OngoingPartitionReassignment()
                .setPartitionIndex(partition)
                .setReplicas(replicas)
                .setAddingReplicas(without(replicas, state.originalReplicas()))
                .setRemovingReplicas(without(replicas, state.targetReplicas()));
    }

    private static List<Integer> without(List<Integer> replicas, List<Integer> excluded) {
        return replicas.stream().filter(node -> !excluded.contains(node)).sorted().toList();
    }
}
