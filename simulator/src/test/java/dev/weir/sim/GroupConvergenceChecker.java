// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.core.AssignmentStrategy;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/// Checks that consumer groups have converged some time after the last fault (invariant `L`): each
/// subscribed partition has exactly one reader, the assignment is balanced, and no request is
/// outstanding.
final class GroupConvergenceChecker {

    /// An upper bound on the response time when there are no faults.
    private static final int MAX_RESPONSE_MS = 2_000;

    private final GroupSimulation simulation;

    GroupConvergenceChecker(GroupSimulation simulation) {
        this.simulation = simulation;
    }

    void check() {
        for (int group = 0; group < simulation.plan().groups(); group++) {
            check("g" + group);
        }
    }

    private void check(String group) {
        var clients =
                simulation.clients().stream()
                        .filter(client -> client.profile.group().equals(group))
                        .toList();
        for (var client : clients) {
            require(client.isUp(), client, "is not running");
            require(client.isJoined(), client, "has not joined");
            require(
                    !client.isWaitingSince(GroupSimulationPlan.END_MS - MAX_RESPONSE_MS),
                    client,
                    "is still waiting for a commit response");
        }
        var members = simulation.checker().members(group);
        if (members.size() != clients.size()) {
            throw new InvariantViolation(
                    "L",
                    group + " has members " + members.keySet() + ", expected " + clients.size());
        }
        var subscribed = new TreeSet<TopicIdPartition>();
        clients.forEach(client -> subscribed.addAll(subscribedPartitions(client)));
        for (var partition : subscribed) {
            int readers = simulation.checker().readers(group, partition).size();
            if (readers != 1) {
                throw new InvariantViolation(
                        "L",
                        partition + " of " + group + " has " + readers + " readers, expected 1");
            }
        }
        for (var client : clients) {
            require(
                    subscribedPartitions(client).containsAll(client.readPositions.partitions()),
                    client,
                    "reads a partition to which it is not subscribed");
        }
        for (var partition : simulation.checker().offsets(group).keySet()) {
            if (simulation.metadata().latest().topics().topic(partition.topicId()).isEmpty()) {
                throw new InvariantViolation(
                        "L", group + " still has an offset for the deleted partition " + partition);
            }
        }
        checkBalance(clients);
    }

    private static void require(boolean condition, SimGroupClient client, String message) {
        if (!condition) {
            throw new InvariantViolation("L", client.profile.name() + " " + message);
        }
    }

    private Set<TopicIdPartition> subscribedPartitions(SimGroupClient client) {
        var subscription = client.profile.subscription();
        var pattern = Pattern.compile(subscription.pattern());
        var subscribed = new HashSet<TopicIdPartition>();
        for (var topic : simulation.metadata().latest().topics().all()) {
            if (subscription.topics().contains(topic.name())
                    || pattern.matcher(topic.name()).matches()) {
                subscribed.addAll(partitions(topic));
            }
        }
        return subscribed;
    }

    private static List<TopicIdPartition> partitions(TopicImage topic) {
        var partitions = new ArrayList<TopicIdPartition>();
        for (int partition = 0; partition < topic.partitions().size(); partition++) {
            partitions.add(new TopicIdPartition(topic.topicId(), partition));
        }
        return partitions;
    }

    /// Checks that no member has at least two partitions more than another member that could take
    /// one of them. The range assignor is checked per topic.
    private void checkBalance(List<SimGroupClient> clients) {
        boolean isByTopic =
                clients.getFirst().profile.subscription().assignor() == AssignmentStrategy.RANGE;
        for (var moreLoaded : clients) {
            for (var lessLoaded : clients) {
                var subscribed = subscribedPartitions(lessLoaded);
                var loads = new HashMap<Object, Integer>();
                for (var partition : moreLoaded.readPositions.partitions()) {
                    loads.merge(isByTopic ? partition.topicId() : "all", 1, Integer::sum);
                }
                for (var partition : lessLoaded.readPositions.partitions()) {
                    loads.merge(isByTopic ? partition.topicId() : "all", -1, Integer::sum);
                }
                for (var partition : moreLoaded.readPositions.partitions()) {
                    int difference = loads.get(isByTopic ? partition.topicId() : "all");
                    if (difference >= 2 && subscribed.contains(partition)) {
                        throw new InvariantViolation(
                                "L",
                                moreLoaded.profile.name()
                                        + " has "
                                        + difference
                                        + " partitions more than "
                                        + lessLoaded.profile.name());
                    }
                }
            }
        }
    }
}
