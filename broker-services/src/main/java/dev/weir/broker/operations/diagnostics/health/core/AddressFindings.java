// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.health.core.ClusterFinding.Subject;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.Listener;
import dev.weir.common.Endpoint;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.image.BrokerState;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Checks cluster health for duplicate and unreachable node addresses. Each finding names the node
/// that is at fault, not the nodes that are affected by it.
final class AddressFindings {

    /// How long probes must have failed, so that a restart or a lost packet is not reported.
    private static final long UNREACHABLE_THRESHOLD_MS = 2_500;

    private AddressFindings() {}

    static List<ClusterFinding> of(ClusterFacts facts) {
        var findings = new ArrayList<ClusterFinding>();
        duplicates(facts, Listener.INTERNAL, findings);
        internalAddresses(facts, findings);
        if (!facts.hasKafkaGateway()) {
            duplicates(facts, Listener.CLIENT, findings);
            clientAddresses(facts, findings);
        }
        return findings;
    }

    private static void duplicates(
            ClusterFacts facts, Listener listener, List<ClusterFinding> findings) {
        var byAddress = new TreeMap<String, List<Integer>>();
        for (var node : facts.unfenced()) {
            byAddress
                    .computeIfAbsent(address(node, listener).toString(), _ -> new ArrayList<>())
                    .add(node.nodeId());
        }
        byAddress.values().removeIf(nodes -> nodes.size() == 1);
        byAddress.forEach((address, nodes) -> findings.add(duplicate(address, nodes, listener)));
    }

    private static ClusterFinding duplicate(
            String address, List<Integer> nodes, Listener listener) {
        return ClusterFinding.of(
                        HealthCode.DUPLICATE_ADDRESS,
                        Subject.cluster(),
                        DisplayText.capitalize(DisplayText.nodes(nodes))
                                + " advertise the same address, "
                                + address,
                        "Requests for one of these nodes can reach another. Give each node its own "
                                + (listener == Listener.CLIENT ? "" : "internal.")
                                + "advertised.address and restart it.")
                .withCommand("weir cluster describe");
    }

    private static void internalAddresses(ClusterFacts facts, List<ClusterFinding> findings) {
        var observersByTarget = observersByTarget(facts, Listener.INTERNAL);
        for (var node : facts.unfenced()) {
            if (!facts.hasResponded(node.nodeId())) {
                observersByTarget
                        .computeIfAbsent(node.nodeId(), _ -> new TreeSet<>())
                        .add(facts.nodeId());
            }
        }
        // If a node reaches none of several others, that node is the likely cause.
        for (var observer : facts.unfenced()) {
            var others = facts.unfenced().stream().filter(each -> !each.equals(observer)).toList();
            if (others.size() > 1
                    && others.stream()
                            .map(each -> observersByTarget.get(each.nodeId()))
                            .allMatch(ids -> ids != null && ids.contains(observer.nodeId()))) {
                findings.add(isolated(observer.nodeId(), others));
                observersByTarget.values().forEach(ids -> ids.remove(observer.nodeId()));
            }
        }
        for (var node : facts.unfenced()) {
            var observers = observersByTarget.get(node.nodeId());
            if (observers != null && !observers.isEmpty()) {
                findings.add(unreachable(facts, node, observers));
            }
        }
    }

    private static ClusterFinding isolated(int nodeId, List<BrokerState> others) {
        var targets =
                others.stream()
                        .map(
                                each ->
                                        "node "
                                                + each.nodeId()
                                                + " at "
                                                + address(each, Listener.INTERNAL))
                        .toList();
        return ClusterFinding.of(
                HealthCode.NODE_UNREACHABLE,
                Subject.node(nodeId),
                "Node " + nodeId + " cannot reach any other node",
                "It gets no response from "
                        + DisplayText.abbreviatedList(targets)
                        + ". Either they are down, or the network of node "
                        + nodeId
                        + " is at fault.");
    }

    private static ClusterFinding unreachable(
            ClusterFacts facts, BrokerState node, Set<Integer> observers) {
        var address = address(node, Listener.INTERNAL);
        boolean isOnlyLocal =
                address.isLoopback()
                        && facts.unfenced().stream()
                                .anyMatch(each -> !address(each, Listener.INTERNAL).isLoopback());
        return ClusterFinding.of(
                HealthCode.NODE_UNREACHABLE,
                Subject.node(node.nodeId()),
                "Node %d does not respond to %s at %s"
                        .formatted(node.nodeId(), DisplayText.nodes(observers), address),
                "Replication and forwarded requests need this address. "
                        + (isOnlyLocal
                                ? "It is a loopback address: set the node's internal.listen.address"
                                        + " to one that the other nodes can reach."
                                : "Check the node's process, its internal.advertised.address and"
                                        + " the network."));
    }

    /// A client address counts as unreachable only if no other node reaches it.
    private static void clientAddresses(ClusterFacts facts, List<ClusterFinding> findings) {
        var observersByTarget = observersByTarget(facts, Listener.CLIENT);
        for (var node : facts.unfenced()) {
            var observers = observersByTarget.get(node.nodeId());
            if (observers != null && observers.size() >= facts.unfenced().size() - 1) {
                findings.add(
                        ClusterFinding.of(
                                HealthCode.CLIENT_ADDRESS_UNREACHABLE,
                                Subject.node(node.nodeId()),
                                "Node %d accepts no connections at its client address %s"
                                        .formatted(node.nodeId(), address(node, Listener.CLIENT)),
                                "No other node can connect to it, and Kafka clients need it for the"
                                        + " partitions that the node leads. Check its"
                                        + " advertised.address and the firewall."));
            }
        }
    }

    /// Returns the unfenced nodes that cannot reach a node's address, by the id of that node.
    private static Map<Integer, Set<Integer>> observersByTarget(
            ClusterFacts facts, Listener listener) {
        var observers = new HashMap<Integer, Set<Integer>>();
        for (var report : facts.memberReports()) {
            for (var peer : report.diagnostics().unreachable()) {
                if (peer.listener() == listener
                        && peer.durationMs() >= UNREACHABLE_THRESHOLD_MS
                        && !facts.isFenced(report.nodeId())) {
                    observers
                            .computeIfAbsent(peer.nodeId(), _ -> new TreeSet<>())
                            .add(report.nodeId());
                }
            }
        }
        return observers;
    }

    private static Endpoint address(BrokerState node, Listener listener) {
        return switch (listener) {
            case INTERNAL -> node.registration().internalEndpoint();
            case CLIENT -> node.registration().clientEndpoint();
        };
    }
}
