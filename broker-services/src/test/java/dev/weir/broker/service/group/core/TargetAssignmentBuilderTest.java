// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.GroupFixture.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.Endpoint;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/// Tests the assignment strategies of [TargetAssignmentBuilder] with fixed and random
/// subscriptions.
class TargetAssignmentBuilderTest {

    private final GroupFixture topics = new GroupFixture();

    @ParameterizedTest
    @EnumSource(AssignmentStrategy.class)
    void assignsEverySubscribedPartitionExactlyOnce(AssignmentStrategy assignor) {
        var random = new Random(7);
        for (int i = 0; i < 12; i++) {
            topics.createTopic("t" + i, 1 + random.nextInt(9));
        }
        for (int round = 0; round < 300; round++) {
            // Given members with random subscriptions and owned partitions
            var members = new ArrayList<MemberState>();
            var wanted = new HashSet<String>();
            var free = allPartitions();
            for (int i = 0; i <= random.nextInt(12); i++) {
                var subscribed = new TreeSet<String>();
                for (int topic = 0; topic < 12; topic++) {
                    if (random.nextInt(3) > 0) {
                        subscribed.add("t" + topic);
                    }
                }
                wanted.addAll(subscribed);
                members.add(member("m" + i, assignor, subscribed, randomSubset(free, random)));
            }

            // When
            var target = TargetAssignmentBuilder.build(topics.image, members, _ -> _ -> true);

            // Then
            var given = new ArrayList<TopicIdPartition>();
            for (var member : members) {
                var assigned = target.get(member.memberId());
                assertThat(assigned)
                        .allMatch(
                                partition ->
                                        member.subscription().topics().contains(name(partition)));
                given.addAll(assigned);
            }
            assertThat(given).doesNotHaveDuplicates();
            assertThat(given)
                    .containsExactlyInAnyOrderElementsOf(
                            allPartitions().stream()
                                    .filter(partition -> wanted.contains(name(partition)))
                                    .toList());
            if (assignor != AssignmentStrategy.RANGE) {
                assertBalanced(members, target);
            }
        }
    }

    private void assertBalanced(
            List<MemberState> members, Map<String, SortedSet<TopicIdPartition>> target) {
        for (var donor : members) {
            for (var recipient : members) {
                var movable =
                        target.get(donor.memberId()).stream()
                                .anyMatch(p -> recipient.subscription().topics().contains(name(p)));
                if (movable) {
                    assertThat(target.get(donor.memberId()).size())
                            .isLessThanOrEqualTo(target.get(recipient.memberId()).size() + 1);
                }
            }
        }
    }

    @Test
    void stickyMinimizesMovement() {
        topics.createTopic("t", 10);
        var had = new ArrayList<MemberState>();
        had.add(member("a", AssignmentStrategy.STICKY, names("t"), partitions(0, 1, 2, 3, 4)));
        had.add(member("b", AssignmentStrategy.STICKY, names("t"), partitions(5, 6, 7, 8, 9)));
        had.add(member("c", AssignmentStrategy.STICKY, names("t"), partitions()));

        var target = TargetAssignmentBuilder.build(topics.image, had, _ -> _ -> true);

        assertThat(target.get("c")).hasSize(3);
        assertThat(partitions(0, 1, 2, 3, 4)).containsAll(target.get("a"));
        assertThat(partitions(5, 6, 7, 8, 9)).containsAll(target.get("b"));
    }

    @Test
    void rangeCoLocatesEqualPartitionNumbers() {
        topics.createTopic("t", 5);
        topics.createTopic("u", 5);
        var members = new ArrayList<MemberState>();
        members.add(member("a", AssignmentStrategy.RANGE, names("t", "u"), partitions()));
        members.add(member("b", AssignmentStrategy.RANGE, names("t", "u"), partitions()));

        var target = TargetAssignmentBuilder.build(topics.image, members, _ -> _ -> true);

        assertThat(target.get("a"))
                .containsExactlyInAnyOrder(
                        partition("t", 0),
                        partition("t", 1),
                        partition("t", 2),
                        partition("u", 0),
                        partition("u", 1),
                        partition("u", 2));
    }

    @Test
    void rackAssignorBalancesAcrossRacks() {
        topics.createTopicOnNodes("t", 1, 1, 2, 2);
        topics.image = topics.image.with(List.of(broker(1, "east"), broker(2, "west")));
        var east = member("b", AssignmentStrategy.RACK, "east", names("t"), partitions());
        var west = member("a", AssignmentStrategy.RACK, "west", names("t"), partitions(0, 1, 2, 3));

        var target =
                TargetAssignmentBuilder.build(topics.image, List.of(west, east), _ -> _ -> true);

        assertThat(target.get("b")).isEqualTo(partitions(0, 1));
        assertThat(target.get("a")).isEqualTo(partitions(2, 3));
    }

    @Test
    void rackAssignorPrefersBalanceToLocality() {
        topics.createTopic("t", 4);
        topics.image = topics.image.with(List.of(broker(1, "here")));
        var near = member("b", AssignmentStrategy.RACK, "here", names("t"), partitions());
        var far = member("a", AssignmentStrategy.RACK, "there", names("t"), partitions(0, 1, 2, 3));

        var target =
                TargetAssignmentBuilder.build(topics.image, List.of(far, near), _ -> _ -> true);

        assertThat(target.get("b")).hasSize(2);
        assertThat(target.get("a")).hasSize(2);
    }

    @Test
    void patternMatchesWholeNamesAndExcludesInternalTopics() {
        topics.createTopic("logs.a", 1);
        topics.createTopic("logs.b", 1);
        topics.createTopic("old.logs.a", 1);
        topics.createTopic("__consumer_offsets", 1);
        var wanted =
                new GroupSubscription(
                        new TreeSet<>(), "logs\\..*|__.*", AssignmentStrategy.STICKY, "");

        var found = new SubscriptionResolver(topics.image.topics()).resolve(wanted);

        assertThat(found).extracting(topic -> topic.name()).containsExactly("logs.a", "logs.b");
    }

    private static BrokerRegistered broker(int node, String rack) {
        var endpoint = new Endpoint("localhost", 9000);
        return new BrokerRegistered(
                new BrokerRegistration(
                        node,
                        new UUID(5, node),
                        node,
                        endpoint,
                        endpoint,
                        Optional.of(rack),
                        List.of(new UUID(0, node)),
                        1,
                        1));
    }

    private static TreeSet<String> names(String... names) {
        return new TreeSet<>(List.of(names));
    }

    private static TreeSet<TopicIdPartition> partitions(int... numbers) {
        var partitions = new TreeSet<TopicIdPartition>();
        for (int number : numbers) {
            partitions.add(partition("t", number));
        }
        return partitions;
    }

    private TreeSet<TopicIdPartition> allPartitions() {
        var all = new TreeSet<TopicIdPartition>();
        for (var topic : topics.image.topics().all()) {
            for (int i = 0; i < topic.partitions().size(); i++) {
                all.add(new TopicIdPartition(topic.topicId(), i));
            }
        }
        return all;
    }

    private static TreeSet<TopicIdPartition> randomSubset(
            TreeSet<TopicIdPartition> free, Random random) {
        var randomSubset = new TreeSet<TopicIdPartition>();
        free.removeIf(partition -> random.nextInt(5) == 0 && randomSubset.add(partition));
        return randomSubset;
    }

    private String name(TopicIdPartition partition) {
        return topics.image.topics().topic(partition.topicId()).orElseThrow().name();
    }

    private static MemberState member(
            String id,
            AssignmentStrategy assignor,
            TreeSet<String> subscribed,
            TreeSet<TopicIdPartition> owned) {
        return member(id, assignor, "", subscribed, owned);
    }

    private static MemberState member(
            String id,
            AssignmentStrategy assignor,
            String rack,
            TreeSet<String> subscribed,
            TreeSet<TopicIdPartition> owned) {
        var grants = new TreeMap<TopicIdPartition, OwnershipEpochs>();
        owned.forEach(partition -> grants.put(partition, OwnershipEpochs.assignedAt(1)));
        return new MemberState(
                id,
                "",
                new MemberClientInfo("", "", false),
                new GroupSubscription(subscribed, "", assignor, rack),
                1_000,
                1,
                grants);
    }
}
