// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import static dev.weir.broker.group.core.GroupFixture.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.group.classic.core.ClassicAnswer;
import dev.weir.broker.group.classic.core.ClassicEvent;
import dev.weir.broker.group.classic.core.ClassicMember;
import dev.weir.broker.group.classic.core.ClassicProtocol;
import dev.weir.broker.group.classic.core.ClassicRefusal;
import dev.weir.broker.group.classic.core.Opaque;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

class GroupMemoryTest {

    private static final long LIMIT_BYTES = 100_000;
    private static final ClassicEvent.Who OUTSIDER = new ClassicEvent.Who("", "", -1);

    private final GroupMemory memory = new GroupMemory(LIMIT_BYTES);
    private final GroupFixture groups = new GroupFixture();

    @BeforeEach
    void createTopics() {
        groups.shard = new GroupShard(GroupFixture.SETTINGS, memory);
        groups.createTopic("small", 100);
        groups.createTopic("large", 1_000);
    }

    @Test
    void refusesNewGroupsFirstAndKeepsCommittingExistingOffsets() {
        assertThat(commit("old", 0, "")).isEmpty();
        int created = 0;
        while (created < 1_000 && commit("new-" + created, 0, "").isEmpty()) {
            created++;
        }
        assertThat(commit("another", 0, "")).contains(ClassicRefusal.COORDINATOR_FULL);
        assertThat(groups.shard.groups()).hasSize(created + 1);

        assertThat(commit("old", 1, "m".repeat(4_096))).isEmpty();
        assertThat(commit("old", 2, "m".repeat(4_096))).isEmpty();
        var _ = commit("old", 3, "m".repeat(4_096));
        assertThat(commit("old", 4, "m".repeat(4_096))).contains(ClassicRefusal.COORDINATOR_FULL);
        assertThat(commit("old", 1, "n".repeat(4_096))).isEmpty();
        assertThat(memory.usedBytes()).isLessThanOrEqualTo(LIMIT_BYTES);
    }

    @Test
    void refusesASubscriptionWhosePartitionsDoNotFit() {
        long stream = groups.join("large");
        var heartbeat = groups.beat("member", 0, null, "large");

        assertThat(groups.saidTo(stream))
                .containsExactly(
                        new GroupEffect.StreamEnded(stream, GroupRefusal.COORDINATOR_FULL));
        assertThat(heartbeat)
                .isEqualTo(
                        new GroupEffect.CallAnswered(
                                heartbeat.to(), Optional.of(GroupRefusal.COORDINATOR_FULL)));
        assertThat(groups.shard.groups()).isEmpty();
        assertThat(groups.partitions(groups.join("small"))).hasSize(100);
    }

    @Test
    void refusesClassicMetadataByTheSizeOfItsDescription() {
        // 2,000 empty topic names.
        var metadata = Opaque.of(ByteBuffer.allocate(4_006).putInt(2, 2_000).array());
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
                        Opaque.EMPTY);

        var answer =
                groups.ask(
                        call ->
                                new GroupEvent.Classic(
                                        new ClassicEvent.Joined(
                                                call, "id", member, "consumer", false, false)));

        assertThat(answer)
                .isEqualTo(
                        new GroupEffect.ClassicAnswered(
                                answer.to(),
                                new ClassicAnswer.Refused(ClassicRefusal.COORDINATOR_FULL)));
    }

    @Test
    void releasesTheMemoryOfADeletedGroup() {
        long stream = groups.join("small");
        groups.commit(stream, groups.assignment(stream).epoch(), partition("small", 0), 1);
        groups.on(new GroupEvent.Left(stream));
        assertThat(memory.usedBytes()).isPositive();

        var _ = groups.ask(GroupEvent.Deleted::new);

        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void loadsGroupsAboveTheLimitAndReleasesThemWithTheShard() {
        groups.setOffset(partition("small", 0), 7);
        var smaller = new GroupMemory(1);
        var next = new GroupShard(GroupFixture.SETTINGS, smaller);

        groups.log.forEach(next::replay);
        var _ = next.begin(groups.image, groups.time());

        assertThat(next.groups()).hasSize(1);
        assertThat(smaller.usedBytes()).isEqualTo(memory.usedBytes());
        next.close();
        assertThat(smaller.usedBytes()).isZero();
    }

    @Test
    void dropsDeletedGroupsWhileReplaying() {
        groups.setOffset(partition("small", 0), 7);
        var _ = groups.ask(GroupEvent.Deleted::new);
        var next = new GroupShard(GroupFixture.SETTINGS);

        groups.log.forEach(next::replay);

        assertThat(next.groups()).isEmpty();
    }

    @Test
    void sharesOneSnapshotAmongReadsThatWaitForAnAppend() {
        groups.isLogSlow = true;
        groups.setOffset(partition("small", 0), 7);
        groups.on(new GroupEvent.Asked(100));
        groups.on(new GroupEvent.Asked(101));
        var _ = groups.shard.on("unknown", new GroupEvent.Asked(102), groups.time());
        assertThat(groups.shard.groups()).hasSize(1);

        groups.commitLog();

        assertThat(((GroupEffect.Shown) groups.saidTo(100).getFirst()).group())
                .isSameAs(((GroupEffect.Shown) groups.saidTo(101).getFirst()).group());
    }

    private Optional<ClassicRefusal> commit(String group, int partition, String metadata) {
        var offset = new CommittedOffset(1, metadata, groups.time().wallMs());
        var event =
                new GroupEvent.Progressed(
                        1, OUTSIDER, new TreeMap<>(Map.of(partition("small", partition), offset)));
        var output = groups.shard.on(group, event, groups.time());
        if (!output.records().isEmpty()) {
            output = groups.shard.committed(groups.time());
        }
        return ((GroupEffect.ProgressTaken) output.effects().getFirst()).why();
    }
}
