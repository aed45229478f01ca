// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.GroupFixture.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.function.Predicate;

/// Tests that a member is neither assigned nor told about a topic that it may not describe.
class PatternPermissionsTest {
    private static final Predicate<String> ALL = _ -> true;
    private static final Predicate<String> NO_SECRETS = name -> !name.startsWith("secret");
    private static final TopicIdPartition OPEN = partition("open", 0);
    private static final TopicIdPartition SECRET = partition("secret", 0);

    private final GroupFixture group = new GroupFixture();

    @BeforeEach
    void createTopics() {
        group.createTopic("open", 1);
        group.createTopic("secret", 1);
        group.mayDescribe = NO_SECRETS;
    }

    /// A consumer with a pattern is assigned topics that it may not describe, and a group
    /// description names them: <https://github.com/apache/kafka/pull/18989>
    @Test
    void patternMatchesOnlyDescribableTopicsAlsoIfCreatedLater() {
        long member = group.joinMatching(".*");

        group.createTopic("secret-later", 1);
        group.createTopic("later", 1);

        assertThat(group.partitions(member)).containsExactlyInAnyOrder(OPEN, partition("later", 0));
        assertThat(group.snapshot().partitions())
                .containsExactlyInAnyOrder(OPEN, partition("later", 0));
    }

    @Test
    void eachMemberIsAssignedByItsOwnPermissions() {
        long restricted = group.joinMatching(".*");
        group.mayDescribe = ALL;
        long privileged = group.joinMatching(".*");
        group.acknowledgeUntilStable();
        assertThat(group.partitions(privileged)).containsExactly(SECRET);

        group.handle(new GroupEvent.Left(privileged));

        assertThat(group.partitions(restricted)).containsExactly(OPEN);
        assertThat(group.snapshot().owners()).containsOnlyKeys(OPEN);
    }

    @Test
    void memberGetsNoPartitionAfterFailoverUntilItsPermissionsAreKnown() {
        group.joinMatching(".*");
        group.mayDescribe = ALL;
        group.joinMatching(".*");
        group.acknowledgeUntilStable();

        group.failOver();
        group.addPartition("secret", 1);
        group.addPartition("secret", 2);
        group.createTopic("later", 1);
        assertThat(group.snapshot().owners()).containsOnlyKeys(OPEN, SECRET);

        long privileged = group.rejoinMatching("m2", ".*");
        group.mayDescribe = NO_SECRETS;
        long restricted = group.rejoinMatching("m1", ".*");
        group.acknowledgeUntilStable();

        assertThat(group.partitions(restricted))
                .containsExactlyInAnyOrder(OPEN, partition("later", 0));
        assertThat(group.partitions(privileged))
                .containsExactly(SECRET, partition("secret", 1), partition("secret", 2));
    }

    @Test
    void failoverMovesNoPartition() {
        group.createTopic("other", 3);
        group.joinMatching(".*");
        group.joinMatching(".*");
        group.acknowledgeUntilStable();
        var before = group.snapshot().members().stream().map(GroupSnapshot.Member::state).toList();

        group.failOver();
        group.rejoinMatching("m1", ".*");
        group.rejoinMatching("m2", ".*");

        assertThat(group.snapshot().members()).map(GroupSnapshot.Member::state).isEqualTo(before);
    }

    @Test
    void verifiedMemberGetsPartitionThatWasAddedDuringFailover() {
        group.joinMatching(".*");
        group.failOver();
        group.addPartition("open", 1);

        long member = group.rejoinMatching("m1", ".*");

        assertThat(group.partitions(member)).containsExactly(OPEN, partition("open", 1));
    }

    @Test
    void heartbeatWithoutChangesRestoresPermissionsAfterFailover() {
        group.heartbeatMatching("a", 0, ".*");
        group.failOver();
        group.createTopic("secret-later", 1);
        group.createTopic("later", 1);

        var response = (GroupEffect.HeartbeatResponse) group.heartbeatMatching("a", 1, ".*");

        assertThat(response.partitions().orElseThrow())
                .map(GroupEffect.AssignedPartition::topic)
                .containsExactlyInAnyOrder("open", "later");
        assertThat(group.snapshot().owners()).hasSize(2);
    }

    @Test
    void clientThatTakesOverMemberIdIsNotToldItsHiddenPartitions() {
        group.mayDescribe = ALL;
        group.heartbeat("a", 0, null, "secret");
        group.mayDescribe = NO_SECRETS;

        var response = (GroupEffect.HeartbeatResponse) group.heartbeatMatching("a", 0, "");

        assertThat(response.partitions()).contains(List.of());
    }

    @Test
    void visibleGroupHasNoTraceOfHiddenTopics() {
        group.setOffset(SECRET, 1);
        group.setOffset(OPEN, 2);
        assertThat(VisibleGroup.of(group.snapshot(), group.image, NO_SECRETS).hasHiddenAssignment())
                .isFalse();
        group.mayDescribe = ALL;
        group.join("open", "secret", "secret-missing");
        group.joinMatching("secret");
        group.acknowledgeUntilStable();

        var visible = VisibleGroup.of(group.snapshot(), group.image, NO_SECRETS);

        assertThat(visible.toString())
                .contains("open")
                .doesNotContain("secret", SECRET.topicId().toString());
        assertThat(visible.group().offsets()).containsOnlyKeys(OPEN);
        assertThat(visible.hasHiddenAssignment()).isTrue();
        assertThat(VisibleGroup.of(group.snapshot(), group.image, ALL).group())
                .isEqualTo(group.snapshot());
    }
}
