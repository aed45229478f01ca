// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerRemoved;
import dev.weir.metadata.record.ConfigRemoved;
import dev.weir.metadata.record.MetadataRecord;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Handles [ControllerCommand.UnregisterBroker]: removes a broker's registration and dynamic
/// configuration. The broker must be fenced and have no replicas.
final class UnregisterBrokerDecider {

    private UnregisterBrokerDecider() {}

    static ControllerDecision decide(int nodeId, DecisionContext context) {
        var image = context.image();
        var broker = image.brokers().broker(nodeId);
        if (broker.isEmpty()) {
            return ControllerDecision.reject(Code.UNKNOWN_BROKER, "there is no broker " + nodeId);
        }

        var assigned = rejectIfAssigned(nodeId, image);
        if (assigned.isPresent()) {
            return assigned.get();
        }
        if (!isStopped(broker.get(), context)) {
            return ControllerDecision.reject(
                    Code.BROKER_IN_USE,
                    "broker " + nodeId + " is live; stop it before unregistering it");
        }
        return ControllerDecision.accept(records(broker.get(), image), new CommandResult.Done());
    }

    /// Returns the records that unregister the decommissioned brokers that have stopped.
    static List<MetadataRecord> removeDecommissioned(DecisionContext context) {
        var image = context.image();
        return image.brokers().all().stream()
                .filter(
                        broker ->
                                image.brokers().membership(broker.nodeId())
                                        == BrokerMembership.DECOMMISSIONED)
                .filter(broker -> isStopped(broker, context))
                .flatMap(broker -> records(broker, image).stream())
                .toList();
    }

    /// Returns a rejection if the node has a replica or is the target of a reassignment.
    static Optional<ControllerDecision> rejectIfAssigned(int nodeId, ClusterImage image) {
        long replicas = assignedPartitions(nodeId, image);
        return replicas == 0
                ? Optional.empty()
                : Optional.of(
                        ControllerDecision.reject(
                                Code.BROKER_IN_USE,
                                "broker %d still holds %d replicas; run 'weir cluster decommission %d' to reassign them"
                                        .formatted(nodeId, replicas, nodeId)));
    }

    /// Returns the number of partitions that have the node among their replicas or target replicas.
    static long assignedPartitions(int nodeId, ClusterImage image) {
        return image.topics().all().stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(
                        state ->
                                state.replicas().contains(nodeId)
                                        || state.targetReplicas().contains(nodeId))
                .count();
    }

    private static boolean isStopped(BrokerState broker, DecisionContext context) {
        return broker.isFenced() && !context.connectedBrokers().contains(broker.nodeId());
    }

    private static List<MetadataRecord> records(BrokerState broker, ClusterImage image) {
        var records = new ArrayList<MetadataRecord>();
        var scope = new ConfigScope.Broker(broker.nodeId());
        image.configs().of(scope).keySet().forEach(k -> records.add(new ConfigRemoved(scope, k)));
        records.addAll(MembershipDecider.onUnregistered(broker.registration(), image));
        records.add(new BrokerRemoved(broker.nodeId(), broker.registration().registrationNumber()));
        return records;
    }
}
