// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import static dev.weir.broker.group.core.GroupFixture.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.name.Endpoint;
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

class AssignmentsTest {

    private final GroupFixture topics = new GroupFixture();

    @ParameterizedTest
    @EnumSource(Assignor.class)
    void everyPartitionThatAnybodyWantsIsOneMembers(Assignor assignor) {
        var random = new Random(7);
        for (int i = 0; i < 12; i++) {
            topics.createTopic("t" + i, 1 + random.nextInt(9));
        }
        for (int round = 0; round < 300; round++) {
            // Given members with any subscriptions and possessions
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
                members.add(member("m" + i, assignor, subscribed, some(free, random)));
            }

            // When
            var target = Assignments.of(topics.image, members);

            // Then
            var given = new ArrayList<TopicIdPartition>();
            for (var member : members) {
                var gets = target.get(member.memberId());
                assertThat(gets)
                        .allMatch(
                                partition ->
                                        member.subscription().topics().contains(name(partition)));
                given.addAll(gets);
            }
            assertThat(given).doesNotHaveDuplicates();
            assertThat(given)
                    .containsExactlyInAnyOrderElementsOf(
                            allPartitions().stream()
                                    .filter(partition -> wanted.contains(name(partition)))
                                    .toList());
            if (assignor != Assignor.RANGE) {
                assertEven(members, target);
            }
        }
    }

    private void assertEven(
            List<MemberState> members, Map<String, SortedSet<TopicIdPartition>> target) {
        for (var rich : members) {
            for (var poor : members) {
                var movable =
                        target.get(rich.memberId()).stream()
                                .anyMatch(p -> poor.subscription().topics().contains(name(p)));
                if (movable) {
                    assertThat(target.get(rich.memberId()).size())
                            .isLessThanOrEqualTo(target.get(poor.memberId()).size() + 1);
                }
            }
        }
    }

    @Test
    void stickyMovesNoMoreThanItMust() {
        topics.createTopic("t", 10);
        var had = new ArrayList<MemberState>();
        had.add(member("a", Assignor.STICKY, names("t"), partitions(0, 1, 2, 3, 4)));
        had.add(member("b", Assignor.STICKY, names("t"), partitions(5, 6, 7, 8, 9)));
        had.add(member("c", Assignor.STICKY, names("t"), partitions()));

        var target = Assignments.of(topics.image, had);

        assertThat(target.get("c")).hasSize(3);
        assertThat(partitions(0, 1, 2, 3, 4)).containsAll(target.get("a"));
        assertThat(partitions(5, 6, 7, 8, 9)).containsAll(target.get("b"));
    }

    @Test
    void rangeBringsEqualNumbersOfTopicsTogether() {
        topics.createTopic("t", 5);
        topics.createTopic("u", 5);
        var members = new ArrayList<MemberState>();
        members.add(member("a", Assignor.RANGE, names("t", "u"), partitions()));
        members.add(member("b", Assignor.RANGE, names("t", "u"), partitions()));

        var target = Assignments.of(topics.image, members);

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
    void rackPrefersMembersThatAreNear() {
        topics.createTopic("t", 4);
        topics.image = topics.image.with(List.of(broker(1, "here")));
        var near = member("b", Assignor.RACK, "here", names("t"), partitions());
        var far = member("a", Assignor.RACK, "there", names("t"), partitions(0, 1, 2, 3));

        var target = Assignments.of(topics.image, List.of(far, near));

        assertThat(target.get("b")).hasSize(2);
        assertThat(target.get("a")).hasSize(2);
    }

    @Test
    void aPatternMeansTopicsThatMatchWholeAndNoneOfWeirItself() {
        topics.createTopic("logs.a", 1);
        topics.createTopic("logs.b", 1);
        topics.createTopic("old.logs.a", 1);
        topics.createTopic("__consumer_offsets", 1);
        var wanted = new GroupSubscription(new TreeSet<>(), "logs\\..*|__.*", Assignor.STICKY, "");

        var found = new SubscribedTopics(topics.image.topics()).of(wanted);

        assertThat(found).extracting(topic -> topic.name()).containsExactly("logs.a", "logs.b");
    }

    private static BrokerRegistered broker(int node, String rack) {
        var endpoint = new Endpoint("localhost", 9000);
        return new BrokerRegistered(
                new BrokerRegistration(
                        node,
                        new UUID(5, node),
                        1,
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

    private static TreeSet<TopicIdPartition> some(TreeSet<TopicIdPartition> free, Random random) {
        var some = new TreeSet<TopicIdPartition>();
        free.removeIf(partition -> random.nextInt(5) == 0 && some.add(partition));
        return some;
    }

    private String name(TopicIdPartition partition) {
        return topics.image.topics().topic(partition.topicId()).orElseThrow().name();
    }

    private static MemberState member(
            String id, Assignor assignor, TreeSet<String> wants, TreeSet<TopicIdPartition> has) {
        return member(id, assignor, "", wants, has);
    }

    private static MemberState member(
            String id,
            Assignor assignor,
            String rack,
            TreeSet<String> wants,
            TreeSet<TopicIdPartition> has) {
        var grants = new TreeMap<TopicIdPartition, Grant>();
        has.forEach(partition -> grants.put(partition, Grant.at(1)));
        return new MemberState(
                id,
                "",
                new MemberClient("", "", false),
                new GroupSubscription(wants, "", assignor, rack),
                1_000,
                1,
                grants);
    }
}
