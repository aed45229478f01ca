// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.GroupFixture.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.classic.core.ClassicGroupError;
import dev.weir.broker.service.group.classic.core.ClassicMember;
import dev.weir.broker.service.group.classic.core.ClassicProtocol;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.classic.core.ClassicResponse;
import dev.weir.broker.service.group.classic.core.OpaqueBytes;
import dev.weir.common.limits.ResourceOwner;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Tests how the group coordinator accounts for memory and rejects requests when its
/// [GroupMemoryBudget] is exhausted.
class GroupMemoryBudgetTest {

    private static final long LIMIT_BYTES = 100_000;
    private static final ClassicRequest.MemberIdentity NON_MEMBER =
            new ClassicRequest.MemberIdentity("", "", -1);

    private final GroupMemoryBudget memory = new GroupMemoryBudget(LIMIT_BYTES);
    private final GroupFixture groups = new GroupFixture();

    @BeforeEach
    void createTopics() {
        groups.shard = GroupFixture.newShard(memory, 0);
        groups.owner = ResourceOwner.SYSTEM;
        groups.createTopic("small", 100);
        groups.createTopic("large", 1_000);
    }

    @Test
    void rejectsNewGroupsFirstAndKeepsCommittingExistingOffsets() {
        assertThat(commit("old", 0, "")).isEmpty();
        int created = 0;
        while (created < 1_000 && commit("new-" + created, 0, "").isEmpty()) {
            created++;
        }
        assertThat(commit("another", 0, "")).contains(ClassicGroupError.COORDINATOR_FULL);
        assertThat(groups.shard.groups()).hasSize(created + 1);

        assertThat(commit("old", 1, "m".repeat(1_024))).isEmpty();
        assertThat(commit("old", 2, "m".repeat(1_024))).isEmpty();
        assertThat(commit("old", 3, "m".repeat(4_096)))
                .contains(ClassicGroupError.COORDINATOR_FULL);
        assertThat(commit("old", 1, "n".repeat(1_024))).isEmpty();
        assertThat(memory.usedBytes()).isLessThanOrEqualTo(LIMIT_BYTES + LIMIT_BYTES / 16);
    }

    @Test
    void rejectsSubscriptionWhosePartitionsDoNotFit() {
        long stream = groups.join("large");
        var heartbeat = groups.heartbeat("member", 0, null, "large");

        assertThat(groups.effectsFor(stream))
                .containsExactly(new GroupEffect.StreamEnded(stream, GroupError.COORDINATOR_FULL));
        assertThat(heartbeat)
                .isEqualTo(
                        new GroupEffect.StatusResponse(
                                heartbeat.recipient(), Optional.of(GroupError.COORDINATOR_FULL)));
        assertThat(groups.shard.groups()).isEmpty();
        assertThat(groups.partitions(groups.join("small"))).hasSize(100);
    }

    @Test
    void rejectsClassicMetadataByItsParsedSize() {
        // The metadata lists 2,000 empty topic names.
        var metadata = OpaqueBytes.of(ByteBuffer.allocate(4_006).putInt(2, 2_000).array());
        var member =
                new ClassicMember(
                        "",
                        "",
                        "client",
                        "host",
                        10_000,
                        10_000,
                        List.of(new ClassicProtocol("range", metadata)),
                        0,
                        OpaqueBytes.EMPTY);

        var response =
                groups.request(
                        call ->
                                new GroupEvent.Classic(
                                        new ClassicRequest.Join(
                                                call,
                                                "id",
                                                member,
                                                "consumer",
                                                false,
                                                false,
                                                _ -> true)));

        assertThat(response)
                .isEqualTo(
                        new GroupEffect.ClassicReply(
                                response.recipient(),
                                new ClassicResponse.Rejected(ClassicGroupError.COORDINATOR_FULL)));
    }

    @Test
    void releasesTheMemoryOfADeletedGroup() {
        long stream = groups.join("small");
        groups.commit(stream, groups.assignment(stream).epoch(), partition("small", 0), 1);
        groups.handle(new GroupEvent.Left(stream));
        assertThat(memory.usedBytes()).isPositive();

        var _ = groups.request(GroupEvent.DeleteGroup::new);

        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void loadsGroupsAboveTheLimitAndReleasesThemWithTheShard() {
        groups.setOffset(partition("small", 0), 7);
        var smaller = new GroupMemoryBudget(1);
        var next = GroupFixture.newShard(smaller, 0);

        groups.log.forEach(next::replay);
        next.onLoaded(groups.image, groups.time());
        var _ = next.drain(groups.time());

        assertThat(next.groups()).hasSize(1);
        assertThat(smaller.usedBytes()).isEqualTo(memory.usedBytes());
        next.close();
        assertThat(smaller.usedBytes()).isZero();
    }

    @Test
    void dropsDeletedGroupsWhileReplaying() {
        groups.setOffset(partition("small", 0), 7);
        var _ = groups.request(GroupEvent.DeleteGroup::new);
        var next = new GroupCoordinatorShard(GroupFixture.SETTINGS);

        groups.log.forEach(next::replay);

        assertThat(next.groups()).isEmpty();
    }

    @Test
    void sharesOneSnapshotAmongReadsThatWaitForAnAppend() {
        groups.isLogSlow = true;
        groups.setOffset(partition("small", 0), 7);
        groups.handle(new GroupEvent.DescribeGroup(100));
        groups.handle(new GroupEvent.DescribeGroup(101));
        groups.handle("unknown", new GroupEvent.DescribeGroup(102));
        assertThat(groups.shard.groups()).hasSize(1);

        groups.commitLog();

        assertThat(((GroupEffect.DescribeResponse) groups.effectsFor(100).getFirst()).group())
                .isSameAs(
                        ((GroupEffect.DescribeResponse) groups.effectsFor(101).getFirst()).group());
    }

    private Optional<ClassicGroupError> commit(String group, int partition, String metadata) {
        var offset = new CommittedOffset(1, metadata, groups.time().wallMs());
        var event =
                new GroupEvent.OffsetCommit(
                        1,
                        NON_MEMBER,
                        new TreeMap<>(Map.of(partition("small", partition), offset)));
        groups.handle(group, event);
        return ((GroupEffect.OffsetCommitResponse) groups.effects.getLast()).error();
    }
}
