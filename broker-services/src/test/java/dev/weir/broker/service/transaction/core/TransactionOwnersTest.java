// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorImages;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.junit.jupiter.api.Test;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;

/// Tests that the memory for one partition of `__transaction_state` is divided among the users and
/// clients that create transactional ids.
class TransactionOwnersTest {

    private static final long MAX_BYTES = 200_000;
    private static final TransactionSettings SETTINGS =
            new TransactionSettings(7 * 24 * 3_600_000L, TransactionSettings.MAX_EPOCH, MAX_BYTES);
    private static final ResourceOwner HEAVY = ResourceOwner.user("heavy");
    private static final ResourceOwner ANNA = ResourceOwner.user("anna");

    private final Map<TransactionRecord.Key, TransactionRecord> compactedLog =
            new LinkedHashMap<>();
    private CoordinatorTimestamp time = new CoordinatorTimestamp(0, 0, true);
    private TransactionShard shard = load();

    @Test
    void rejectsNewIdsOnlyOfTheUserThatFillsTheShardAlsoAfterAFailover() {
        fill(HEAVY);
        var before = shard.usage();

        shard = load();

        assertThat(shard.usage()).isEqualTo(before);
        assertThat(shard.statistics().refusedOwner()).contains(HEAVY);
        assertThat(init(HEAVY, "one-more-id"))
                .isInstanceOfSatisfying(
                        TransactionResult.Overloaded.class,
                        limit -> {
                            assertThat(limit.resource())
                                    .contains("user \"heavy\"", "of 200000 bytes");
                            assertThat(limit.remedy()).contains("WEIR_HEAP");
                        });
        assertThat(addPartitions("anna", identity(ANNA, "anna"), 50))
                .isInstanceOf(TransactionResult.Done.class);
        assertThat(addPartitions("id-0", identity(HEAVY, "id-0"), 50))
                .isInstanceOf(TransactionResult.Done.class);
    }

    @Test
    void participantsOfOneUserLeaveRoomForOthers() {
        var heavy = identity(HEAVY, "heavy");
        assertThat(addPartitions("heavy", heavy, 990)).isInstanceOf(TransactionResult.Done.class);

        assertThat(addPartitions("heavy", heavy, 1_000))
                .isInstanceOf(TransactionResult.Overloaded.class);
        assertThat(addPartitions("anna", identity(ANNA, "anna"), 100))
                .isInstanceOf(TransactionResult.Done.class);
    }

    /// The limit on transactional ids ends the oldest ones of all clients, and is off by default
    /// (redpanda-data/redpanda 12424, 17575).
    @Test
    void onlyTheIdsOfTheLargestOwnerExpireEarly() {
        var _ = identity(ANNA, "anna");
        int count = fill(HEAVY);

        advanceTo(TransactionSettings.LOW_MEMORY_EXPIRATION_MS);

        assertThat(ids()).contains("anna").hasSizeLessThan(count);
        assertThat(init(HEAVY, "one-more-id")).isInstanceOf(TransactionResult.Initialized.class);
    }

    @Test
    void idleIdsOfOthersStayWhileTheLargestOwnerKeepsItsOwnInUse() {
        var _ = identity(ANNA, "anna");
        advanceTo(TransactionSettings.LOW_MEMORY_EXPIRATION_MS);
        int count = fill(HEAVY);

        advanceTo(TransactionSettings.LOW_MEMORY_EXPIRATION_MS + 60_000);

        assertThat(ids()).contains("anna").hasSize(count + 1);
    }

    @Test
    void earlyExpirySparesTheOtherClientsOfAnAddress() {
        var _ = identity(ResourceOwner.address("10.0.0.1", "app"), "app");
        int count = fill(ResourceOwner.address("10.0.0.1", "loop"));

        advanceTo(TransactionSettings.LOW_MEMORY_EXPIRATION_MS);

        assertThat(ids()).contains("app").hasSizeLessThan(count);
    }

    @Test
    void idPassesToTheUserThatInitializesItUnlessThatUserIsAtItsShare() {
        var _ = identity(ResourceOwner.UNKNOWN, "old");
        var _ = identity(ANNA, "old");
        assertThat(shard.usage().owners())
                .extracting(FairShare.Holding::owner)
                .containsExactly(ANNA);
        var _ = identity(ANNA, "x".repeat(100));
        fill(HEAVY);

        var _ = identity(HEAVY, "x".repeat(100));

        assertThat(shard.snapshots().getLast().state().instance().resourceOwner()).isEqualTo(ANNA);
    }

    @Test
    void limitGrowsWithTheClusterAndOthersKeepTheirShareWhenItShrinks() {
        fill(HEAVY);
        shard.onMetadataChanged(
                CoordinatorImages.spread(TopicNameValidator.TRANSACTION_STATE_TOPIC, 6, 3), time);
        for (int i = 0; i < 500; i++) {
            var _ = identity(HEAVY, "more-" + i);
        }
        shard.onMetadataChanged(
                CoordinatorImages.spread(TopicNameValidator.TRANSACTION_STATE_TOPIC, 3, 3), time);

        assertThat(shard.usedBytes()).isGreaterThan(MAX_BYTES);
        assertThat(init(HEAVY, "one-more-id")).isInstanceOf(TransactionResult.Overloaded.class);
        assertThat(init(ANNA, "anna")).isInstanceOf(TransactionResult.Initialized.class);
        shard = load();
        assertThat(init(ANNA, "after-failover")).isInstanceOf(TransactionResult.Initialized.class);
    }

    @Test
    void distinctClientsOfExistingIdsCannotExceedTheShare() {
        int count = fill(HEAVY);

        for (int i = 0; i < count; i++) {
            assertThat(
                            call(
                                    new TransactionEvent.Init(
                                            1,
                                            "id-" + i,
                                            60_000,
                                            Optional.empty(),
                                            Optional.empty(),
                                            "client-" + i,
                                            HEAVY)))
                    .isInstanceOf(TransactionResult.Initialized.class);
        }

        assertThat(shard.usedBytes()).isLessThan(MAX_BYTES * 3 / 4);
    }

    private TransactionShard load() {
        var loaded = new TransactionShard(0, SETTINGS);
        compactedLog.values().forEach(loaded::replay);
        loaded.onLoaded(ClusterImage.EMPTY, time);
        return loaded;
    }

    private List<String> ids() {
        return shard.snapshots().stream().map(each -> each.state().transactionalId()).toList();
    }

    private int fill(ResourceOwner owner) {
        int count = 0;
        while (count < 1_000
                && init(owner, "id-" + count) instanceof TransactionResult.Initialized) {
            count++;
        }
        assertThat(shard.usedBytes()).isBetween(MAX_BYTES * 6 / 10, MAX_BYTES * 3 / 4);
        return count;
    }

    private void advanceTo(long nowMs) {
        time = new CoordinatorTimestamp(nowMs, nowMs, true);
        shard.tick(time);
    }

    private ProducerIdentity identity(ResourceOwner owner, String id) {
        return ((TransactionResult.Initialized) init(owner, id)).identity();
    }

    private TransactionResult init(ResourceOwner owner, String id) {
        return call(
                new TransactionEvent.Init(
                        1, id, 60_000, Optional.empty(), Optional.empty(), "client", owner));
    }

    private TransactionResult addPartitions(String id, ProducerIdentity identity, int count) {
        var partitions =
                IntStream.range(0, count)
                        .mapToObj(number -> new TopicIdPartition(new UUID(1, 2), number))
                        .toList();
        return call(
                new TransactionEvent.AddParticipants(
                        1, id, identity, ProducerConnection.NONE, partitions));
    }

    private TransactionResult call(TransactionEvent event) {
        shard.handle(event, time);
        var result = shard.drain(time);
        result.records().forEach(record -> compactedLog.put(record.key(), record));
        return ((TransactionEffect.Response) result.onCommitted(time).getLast()).result();
    }
}
