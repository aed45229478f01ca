// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.log;

import static dev.weir.remote.log.TieredPartition.BATCH_BYTES;
import static dev.weir.remote.log.TieredPartition.KEYS;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.remote.core.RetentionLimit;
import dev.weir.remote.format.CommitCheckpoint;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.store.StoreOperation;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Set;

/// Tests that objects outlast their last reference by `remote.log.delete.delay.ms`.
class GracePeriodTest {

    private static final long HOUR_MS = 3_600_000;
    private static final long DELAY_MS = 24 * HOUR_MS;
    private static final long MAX_LIFETIME_MS = DELAY_MS + DELAY_MS / 4 + 60_000;

    private final TieredPartition partition = new TieredPartition();

    @BeforeEach
    void upload() {
        partition.deleteDelayMs = DELAY_MS;
        partition.upload(40);
        partition.localStart = 40;
        partition.advance(3 * DELAY_MS);
        partition.assertStoresExactly(0, 40);
    }

    private Set<String> keys() {
        return Set.copyOf(partition.store.objects().keySet());
    }

    private List<String> checkpoints() {
        return keys().stream().filter(key -> key.startsWith(KEYS.checkpointPrefix())).toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keepsDeletedAndExpiredRecordsForTheDelay(boolean isExpired) {
        var before = keys();
        if (isExpired) {
            partition.retention = new RetentionLimit(-1, 10L * BATCH_BYTES);
        } else {
            partition.deletedEnd = 30;
        }

        partition.advance(DELAY_MS - 1);
        assertThat(partition.state.startOffset()).isEqualTo(30);
        assertThat(keys()).containsAll(before);

        partition.advance(MAX_LIFETIME_MS - DELAY_MS);
        partition.assertStoresExactly(30, 40);
    }

    /// A restart must not leak objects, as it did segments in
    /// <https://github.com/redpanda-data/redpanda/issues/11787>.
    @Test
    void electionsNeitherShortenNorRestartTheDelay() {
        var before = keys();
        partition.deletedEnd = 40;
        for (int hours = 1; hours <= 25; hours++) {
            assertThat(keys()).containsAll(before);
            partition.elect();
            partition.advance(HOUR_MS);
        }
        assertThat(keys()).isEmpty();
    }

    @Test
    void busyPartitionDeletesContinuouslyWithFewCheckpointsAndListings() {
        partition.retention = new RetentionLimit(-1, 10L * BATCH_BYTES);
        long listings = partition.store.requestCount(StoreOperation.LIST);
        for (int hours = 0; hours < 96; hours++) {
            partition.upload(5);
            partition.localStart = partition.logEnd;
            partition.advance(HOUR_MS);
            assertThat(checkpoints()).hasSizeLessThanOrEqualTo(6);
        }

        assertThat(keys())
                .filteredOn(key -> key.startsWith(KEYS.prefix(ObjectKind.DATA)))
                .hasSizeBetween(2 + 24, 2 + 24 + 12);
        assertThat(partition.store.requestCount(StoreOperation.LIST) - listings).isLessThan(200);
    }

    @ParameterizedTest
    @ValueSource(longs = {20, 40})
    void originalKeepsItsRecordsAfterACopyHasDeletedThem(long deletedEnd) {
        var original = partition.state;
        partition.elect();
        partition.deletedEnd = deletedEnd;
        partition.advance(DELAY_MS - 1);

        partition.state = original;
        partition.deletedEnd = 0;
        partition.elect();
        partition.advance(3 * DELAY_MS);

        partition.assertStoresExactly(0, 40);
    }

    @Test
    void originalAdoptsTheDeletionsOfACopyOnlyIfTheOperatorRepeatsThem() {
        var original = partition.state;
        partition.elect();
        for (long end : List.of(10L, 20L)) {
            partition.deletedEnd = end;
            partition.advance(HOUR_MS);
        }

        partition.state = original;
        partition.deletedEnd = 0;
        partition.elect();
        partition.advance(3 * DELAY_MS);
        assertThat(partition.remoteOffsets()).hasSize(40);
        assertThat(partition.writer.status().conflict().orElse("")).contains("below offset 20");

        partition.deletedEnd = 20;
        partition.advance(MAX_LIFETIME_MS);
        partition.assertStoresExactly(20, 40);
    }

    @Test
    void changedDelayAppliesToWaitingGarbage() {
        var before = keys();
        partition.deletedEnd = 30;
        partition.advance(DELAY_MS / 2);
        for (long delayMs : List.of(Long.MAX_VALUE, -1L)) {
            partition.deleteDelayMs = delayMs;
            partition.advance(3 * DELAY_MS);
            assertThat(keys()).containsAll(before);
        }

        partition.deleteDelayMs = DELAY_MS;
        partition.advance(60_000);
        partition.assertStoresExactly(30, 40);
    }

    @Test
    void deletesNothingWhileTheClockIsSuspect() {
        var before = keys();
        partition.deletedEnd = 30;
        partition.advance(DELAY_MS / 2);
        partition.mayExpire = false;
        partition.nowMs += DELAY_MS;
        partition.settle();
        assertThat(keys()).containsAll(before);
    }

    @Test
    void replacesCheckpointsFromTheFutureAndWithoutAManifest() {
        var old = partition.state;
        partition.deletedEnd = 30;
        partition.settle();
        partition.store.delete(
                KEYS.key(ObjectKind.MANIFEST, CommitCheckpoint.of(old, 0).manifestId()));
        partition.store.put(KEYS.key(CommitCheckpoint.of(old, 0)), new byte[1]);
        partition.store.put(
                KEYS.key(CommitCheckpoint.of(partition.state, partition.nowMs + 100 * DELAY_MS)),
                new byte[1]);
        var data = keys().stream().filter(key -> key.contains("/data/")).toList();

        partition.advance(DELAY_MS - 1);
        assertThat(keys()).containsAll(data);
        partition.advance(MAX_LIFETIME_MS - DELAY_MS);
        partition.assertStoresExactly(30, 40);
    }

    @Test
    void purgeDeletesTheCheckpoints() {
        partition.deletedEnd = 30;
        partition.advance(DELAY_MS / 2);
        assertThat(checkpoints()).isNotEmpty();

        new TopicPurge(
                        partition.store,
                        KEYS.formationId(),
                        KEYS.partition().topicId(),
                        Long.MAX_VALUE,
                        0)
                .run(() -> true);

        assertThat(keys()).isEmpty();
    }

    @Test
    void deposedLeaderReportsNoErrorForAManifestThatItsSuccessorHasReplaced() {
        partition.deleteDelayMs = 0;
        var deposed = partition.writer;
        partition.append(5);
        var facts = partition.facts();
        partition.elect();
        partition.advance(HOUR_MS);

        for (int jobs = 0; jobs < 3; jobs++) {
            assertThat(deposed.runNextJob(facts, partition.store, partition.log)).isEmpty();
        }
    }
}
