// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.common.ConfigScope;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.record.BrokerRemoved;
import dev.weir.metadata.record.ConfigRemoved;
import dev.weir.metadata.record.MetadataRecord;

import java.util.ArrayList;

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
        if (!broker.get().isFenced() || context.connectedBrokers().contains(nodeId)) {
            return ControllerDecision.reject(
                    Code.BROKER_IN_USE,
                    "broker " + nodeId + " is live; stop it before unregistering it");
        }
        var replicas =
                image.topics().all().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .filter(partition -> partition.replicas().contains(nodeId))
                        .count();
        if (replicas > 0) {
            return ControllerDecision.reject(
                    Code.BROKER_IN_USE,
                    "broker " + nodeId + " still holds " + replicas + " replicas");
        }
        var records = new ArrayList<MetadataRecord>();
        var scope = new ConfigScope.Broker(nodeId);
        image.configs().of(scope).keySet().forEach(k -> records.add(new ConfigRemoved(scope, k)));
        records.add(new BrokerRemoved(nodeId, broker.get().registration().registrationNumber()));
        return ControllerDecision.accept(records, new CommandResult.Done());
    }
}
