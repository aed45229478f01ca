// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.core.Assignor;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/// `L`: how groups must be a while after the last fault: every partition is read by one member, the
/// spread is even, nobody waits for an answer.
final class GroupRest {

    /// Longer than any answer takes when nothing is wrong.
    private static final int ANSWER_MS = 2_000;

    private final GroupSimulation simulation;

    GroupRest(GroupSimulation simulation) {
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
            demand(client.isUp(), client, "is not up");
            demand(client.isJoined(), client, "has not joined");
            demand(
                    !client.isWaitingSince(GroupPlan.END_MS - ANSWER_MS),
                    client,
                    "waits for the answer to a commit");
        }
        var members = simulation.checker().members(group);
        if (members.size() != clients.size()) {
            throw new Violation(
                    "L", group + " has members " + members.keySet() + " for " + clients.size());
        }
        var wanted = new TreeSet<TopicIdPartition>();
        clients.forEach(client -> wanted.addAll(wantedBy(client)));
        for (var partition : wanted) {
            int readers = simulation.checker().readers(group, partition).size();
            if (readers != 1) {
                throw new Violation("L", partition + " of " + group + " has readers: " + readers);
            }
        }
        for (var client : clients) {
            demand(
                    wantedBy(client).containsAll(client.readings.partitions()),
                    client,
                    "reads what it does not want");
        }
        for (var partition : simulation.checker().offsets(group).keySet()) {
            if (simulation.metadata().newest().topics().topic(partition.topicId()).isEmpty()) {
                throw new Violation("L", group + " remembers offsets of the deleted " + partition);
            }
        }
        checkSpread(clients);
    }

    private static void demand(boolean isSo, GroupClient client, String what) {
        if (!isSo) {
            throw new Violation("L", client.profile.name() + " " + what);
        }
    }

    private Set<TopicIdPartition> wantedBy(GroupClient client) {
        var subscription = client.profile.subscription();
        var pattern = Pattern.compile(subscription.pattern());
        var wanted = new HashSet<TopicIdPartition>();
        for (var topic : simulation.metadata().newest().topics().all()) {
            if (subscription.topics().contains(topic.name())
                    || pattern.matcher(topic.name()).matches()) {
                wanted.addAll(partitions(topic));
            }
        }
        return wanted;
    }

    private static List<TopicIdPartition> partitions(TopicImage topic) {
        var partitions = new ArrayList<TopicIdPartition>();
        for (int partition = 0; partition < topic.partitions().size(); partition++) {
            partitions.add(new TopicIdPartition(topic.topicId(), partition));
        }
        return partitions;
    }

    /// No member has two partitions more than another one that could have one of them. Ranges are
    /// even for each topic only.
    private void checkSpread(List<GroupClient> clients) {
        boolean isByTopic = clients.getFirst().profile.subscription().assignor() == Assignor.RANGE;
        for (var rich : clients) {
            for (var poor : clients) {
                var wanted = wantedBy(poor);
                var loads = new HashMap<Object, Integer>();
                for (var partition : rich.readings.partitions()) {
                    loads.merge(isByTopic ? partition.topicId() : "all", 1, Integer::sum);
                }
                for (var partition : poor.readings.partitions()) {
                    loads.merge(isByTopic ? partition.topicId() : "all", -1, Integer::sum);
                }
                for (var partition : rich.readings.partitions()) {
                    int more = loads.get(isByTopic ? partition.topicId() : "all");
                    if (more >= 2 && wanted.contains(partition)) {
                        throw new Violation(
                                "L",
                                rich.profile.name()
                                        + " has "
                                        + more
                                        + " partitions more than "
                                        + poor.profile.name());
                    }
                }
            }
        }
    }
}
