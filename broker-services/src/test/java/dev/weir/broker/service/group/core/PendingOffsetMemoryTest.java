// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.GroupFixture.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.classic.core.ClassicMember;
import dev.weir.broker.service.group.classic.core.ClassicProtocol;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.classic.core.ClassicRequest.MemberIdentity;
import dev.weir.broker.service.group.classic.core.OpaqueBytes;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Tests the memory limits for the offsets of open transactions, at the default heap size.
class PendingOffsetMemoryTest {

    private static final int OFFSETS_PARTITIONS = 24;
    private static final long LIMIT_BYTES = (455L << 20) / 160;
    private static final int INPUT_PARTITIONS = 5_000;
    private static final ResourceOwner HEAVY = ResourceOwner.user("heavy");

    /// As long as the member ids and the offset metadata of Kafka Streams.
    private static final String MEMBER_ID = "m".repeat(120);

    private static final String METADATA = "AgAAAYxxxxxx";

    private final NodeGroupMemory node = new NodeGroupMemory(OFFSETS_PARTITIONS, LIMIT_BYTES);
    private final GroupMemoryBudget memory = node.forPartition(0);
    private final GroupFixture groups = new GroupFixture();

    @BeforeEach
    void createTopic() {
        groups.shard = GroupFixture.newShard(memory, 0);
        groups.owner = HEAVY;
        groups.createTopic("t", INPUT_PARTITIONS);
    }

    @Test
    void fullPartitionFitsItsPartOfOneNodeAndStillAdmitsOtherUsers() {
        var greedy = new TransactionFixture(groups, 1);
        int count = 0;
        while (send("greedy-" + count, greedy, TransactionFixture.NO_MEMBER, 50)) {
            count++;
        }

        assertThat(memory.usedBytes())
                .isBetween(LIMIT_BYTES / 2, GroupMemoryBudget.maxUsedBytes(LIMIT_BYTES));
        groups.owner = ResourceOwner.user("anna");
        var other = new TransactionFixture(groups, 2);
        assertThat(send("anna", other, TransactionFixture.NO_MEMBER, 500)).isTrue();
    }

    @Test
    void nodeThatLeadsOnlyOnePartitionAdmitsNoMoreThanItsPart() {
        var producer = new TransactionFixture(groups, 1);
        var metadata = "m".repeat(4_000);
        var offset = new CommittedOffset(1, metadata, 0);
        var group = GroupFixture.GROUP;
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        for (int i = 0; i < 100; i++) {
            offsets.put(partition("t", i), offset);
        }
        assertThat(send(group, producer, TransactionFixture.NO_MEMBER, offsets)).isTrue();
        producer.commit();
        memory.add(HEAVY, LIMIT_BYTES - memory.usedBytes());

        // These offsets take more than a quarter of the limit, and half of them less.
        assertThat(send(group, producer, TransactionFixture.NO_MEMBER, offsets)).isFalse();
        var half = offsets.headMap(partition("t", 50));
        assertThat(send(group, producer, TransactionFixture.NO_MEMBER, half)).isTrue();
        assertThat(node.usedBytes())
                .isBetween(LIMIT_BYTES + 1, GroupMemoryBudget.maxUsedBytes(LIMIT_BYTES));
    }

    @Test
    void streamsApplicationHasAPendingOffsetForEachOfThousandsOfPartitions() {
        // The subscriptions and assignments of its members.
        memory.add(HEAVY, INPUT_PARTITIONS * (GroupHeapSizes.SUBSCRIBED_PARTITION_BYTES + 50L));
        var member = joinClassic();
        var producer = new TransactionFixture(groups, 1);
        assertThat(send(GroupFixture.GROUP, producer, member, INPUT_PARTITIONS)).isTrue();
        producer.commit();
        var idle = memory.usage();
        long idleBytes = memory.usedBytes();

        assertThat(send(GroupFixture.GROUP, producer, member, INPUT_PARTITIONS)).isTrue();
        assertThat(groups.snapshot().pendingOffsets()).hasSize(INPUT_PARTITIONS);
        producer.abort();

        assertThat(memory.usage()).isEqualTo(idle);
        assertThat(memory.usedBytes()).isEqualTo(idleBytes);
    }

    private MemberIdentity joinClassic() {
        var protocols = List.of(new ClassicProtocol("stream", OpaqueBytes.EMPTY));
        var member =
                new ClassicMember(
                        "", "", "client", "host", 10_000, 10_000, protocols, 0, OpaqueBytes.EMPTY);
        groups.handle(
                new GroupEvent.Classic(
                        new ClassicRequest.Join(
                                groups.nextCallId(),
                                MEMBER_ID,
                                member,
                                "consumer",
                                false,
                                false,
                                _ -> true)));
        groups.advanceTime(GroupCoordinatorSettings.INITIAL_REBALANCE_DELAY_MS);
        return new MemberIdentity(MEMBER_ID, "", groups.snapshot().classic().generation().number());
    }

    private boolean send(
            String group, TransactionFixture producer, MemberIdentity member, int partitions) {
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        for (int i = 0; i < partitions; i++) {
            offsets.put(partition("t", i), new CommittedOffset(1, METADATA, 0));
        }
        return send(group, producer, member, offsets);
    }

    /// Returns whether the offsets are pending.
    private boolean send(
            String group,
            TransactionFixture producer,
            MemberIdentity member,
            Map<TopicIdPartition, CommittedOffset> offsets) {
        long callId = groups.nextCallId();
        var identity = new ProducerIdentity(producer.producerId(), producer.epoch);
        groups.handle(
                group,
                new GroupEvent.TransactionalCommit(
                        callId,
                        producer.transactionalId,
                        identity,
                        member,
                        new TreeMap<>(offsets)));
        producer.grant();
        return groups.responseTo(callId)
                .equals(new GroupEffect.OffsetCommitResponse(callId, Optional.empty(), List.of()));
    }
}
