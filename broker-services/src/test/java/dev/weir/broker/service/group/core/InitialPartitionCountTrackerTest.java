// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.UUID;

/// Tests which partitions are marked as created after the group subscribed. Consumers read those
/// partitions from the first record.
class InitialPartitionCountTrackerTest {

    private final GroupFixture fixture = new GroupFixture();

    private List<Integer> createdAfterSubscription(long stream) {
        return fixture.assignment(stream).partitions().stream()
                .filter(GroupEffect.AssignedPartition::isCreatedAfterSubscription)
                .map(assigned -> assigned.partition().partition())
                .toList();
    }

    @Test
    void existingPartitionsAreNotMarkedNew() {
        fixture.createTopic("t", 2);

        assertThat(createdAfterSubscription(fixture.join("t"))).isEmpty();
    }

    @Test
    void addedPartitionIsMarkedNew() {
        fixture.createTopic("t", 1);
        long stream = fixture.join("t");
        fixture.addPartition("t", 1);

        assertThat(createdAfterSubscription(stream)).containsExactly(1);
    }

    @Test
    void partitionAddedWhileGroupIsEmptyIsNewAfterFailover() {
        fixture.createTopic("t", 1);
        long first = fixture.join("t");
        fixture.commit(first, 1, GroupFixture.partition("t", 0), 5);
        fixture.handle(new GroupEvent.Left(first));
        fixture.addPartition("t", 1);
        fixture.failOver();

        assertThat(createdAfterSubscription(fixture.join("t"))).containsExactly(1);
    }

    @Test
    void topicCreatedAfterSubscriptionIsMarkedNew() {
        long stream = fixture.join("t");
        fixture.createTopic("t", 2);

        assertThat(createdAfterSubscription(stream)).containsExactly(0, 1);
    }

    @Test
    void recreatedTopicIsMarkedNewAndHasNoOffsets() {
        fixture.createTopic("t", 1);
        long stream = fixture.join("t");
        fixture.commit(stream, 1, GroupFixture.partition("t", 0), 5);
        fixture.deleteTopic("t");
        fixture.createTopic(new UUID(8, 8), "t", 1);

        assertThat(fixture.assignment(stream).partitions())
                .singleElement()
                .satisfies(
                        assigned -> {
                            assertThat(assigned.partition().topicId()).isEqualTo(new UUID(8, 8));
                            assertThat(assigned.committedOffset()).isEmpty();
                            assertThat(assigned.isCreatedAfterSubscription()).isTrue();
                        });
    }

    @Test
    void patternMarksOnlyLaterTopicsAsNew() {
        fixture.createTopic("a1", 1);
        long stream = fixture.joinMatching("a.*");
        assertThat(createdAfterSubscription(stream)).isEmpty();

        fixture.createTopic("a2", 1);
        fixture.failOver();
        long named = fixture.join("a2", "a1");
        // The first member does not reconnect.
        fixture.advanceTime(GroupFixture.SETTINGS.sessionTimeoutMs());

        assertThat(fixture.assignment(named).partitions())
                .allSatisfy(
                        assigned ->
                                assertThat(assigned.isCreatedAfterSubscription())
                                        .isEqualTo(assigned.topic().equals("a2")))
                .hasSize(2);
    }

    @Test
    void alteringOffsetsRecordsInitialPartitionCount() {
        fixture.createTopic("t", 1);
        fixture.setOffset(GroupFixture.partition("t", 0), 3);
        fixture.addPartition("t", 1);

        assertThat(createdAfterSubscription(fixture.join("t"))).containsExactly(1);
    }

    @Test
    void removedGroupRecordsPartitionCountAgain() {
        fixture.createTopic("t", 1);
        long stream = fixture.join("t");
        fixture.handle(new GroupEvent.Left(stream));
        fixture.addPartition("t", 1);

        assertThat(createdAfterSubscription(fixture.join("t"))).isEmpty();
    }
}
