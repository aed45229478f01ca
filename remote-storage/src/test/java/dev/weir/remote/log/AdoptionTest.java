// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.log;

import static dev.weir.remote.log.TieredPartition.KEYS;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.RecoveredLeaderEpochs;
import dev.weir.common.RemoteLogState;
import dev.weir.remote.core.RetentionLimit;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.store.ObjectStoreException;
import dev.weir.remote.store.StoreOperation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests a leader whose metadata is older than the store, or belongs to another history.
class AdoptionTest {

    private static final long LONG_MS = 600_000;

    private final TieredPartition partition = new TieredPartition();

    /// Commits versions of five records each, and then restores the earlier pointer.
    private void loseCommits(int count) {
        var old = partition.state;
        for (int i = 0; i < count; i++) {
            partition.upload(5);
        }
        partition.state = old;
    }

    private void assertAdopts(long endOffset) {
        partition.elect();
        partition.advance(LONG_MS);
        partition.assertStoresExactly(0, endOffset);
    }

    private void assertChangesNothing(String reason) {
        var state = partition.state;
        var keys = Set.copyOf(partition.store.objects().keySet());
        partition.advance(LONG_MS);
        assertThat(partition.writer.status().conflict().orElse("")).contains(reason);
        assertThat(partition.state).isEqualTo(state);
        assertThat(partition.store.objects()).containsOnlyKeys(keys);
    }

    @Test
    void adoptsTheNewestManifestAndContinues() {
        partition.upload(5);
        loseCommits(4);
        partition.localStart = 20;
        partition.append(5);
        assertAdopts(30);
    }

    @Test
    void adoptsASingleLostCommitWhoseRecordsHaveLeftTheDisk() {
        for (long end : new long[] {5, 10}) {
            loseCommits(1);
            partition.localStart = end;
            assertAdopts(end);
        }
    }

    @Test
    void reservesMemoryForAComparedChunkAndReleasesItAfterAFailure() {
        loseCommits(2);
        var reserved = new ArrayList<Long>();
        partition.store.beforeRequest(
                (operation, key) -> {
                    if (operation == StoreOperation.GET && partition.reservedBytes > 0) {
                        reserved.add(partition.reservedBytes);
                        if (reserved.size() == 1) {
                            throw new ObjectStoreException.Unavailable(operation, key, "timeout");
                        }
                    }
                });

        assertAdopts(10);

        assertThat(reserved).hasSize(2).allMatch(bytes -> bytes > 2L * TieredPartition.BATCH_BYTES);
        assertThat(partition.reservedBytes).isZero();
    }

    /// Only the first, second or third read fails, so no later check may rely on an earlier one.
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void failedReadDoesNotDiscardASingleLostCommit(int failingRead) {
        loseCommits(1);
        partition.localStart = 3;
        var reads = new AtomicInteger();
        partition.store.beforeRequest(
                (operation, key) -> {
                    if (operation == StoreOperation.GET && reads.incrementAndGet() == failingRead) {
                        throw new ObjectStoreException.NotFound(operation, key);
                    }
                });
        partition.append(5);

        assertAdopts(10);
    }

    @Test
    void changesNothingIfTheStoreIsAheadOfAllDisks() {
        partition.upload(5);
        loseCommits(2);
        partition.truncate(10);
        partition.elect();
        assertChangesNothing("ends at offset 15");

        // The runbook's way out.
        partition
                .store
                .objects()
                .subMap(
                        KEYS.key(ObjectKind.MANIFEST, new ObjectId(2, 0, 0)),
                        KEYS.prefix(ObjectKind.PAGE))
                .clear();
        partition.advance(LONG_MS);
        partition.assertStoresExactly(0, 10);
    }

    @Test
    void changesNothingIfTheSameEpochHasOtherRecords() {
        partition.upload(5);
        loseCommits(2);
        partition.truncate(5);
        partition.append(15, partition.nowMs - 1);
        partition.elect();
        assertChangesNothing("records that are not in this log");
    }

    @Test
    void changesNothingIfTheNewerHistoryEndsBeforeTheMetadata() {
        partition.upload(10);
        var old = partition.state;
        partition.state = RemoteLogState.empty(old.version() + 1);
        partition.openTransactionOffset = 5;
        partition.elect();
        partition.settle();

        partition.state = old;
        partition.elect();
        assertChangesNothing("ends at offset 5, before the metadata's end offset 10");
    }

    /// The last lost commit moves its entry and those of the earlier ones to a page.
    private void loseCommitsBehindAnEmptyState() {
        partition.upload(5);
        partition.upload(5);
        partition.upload(5);
        assertThat(partition.manifest().entries()).isEmpty();
        partition.state = RemoteLogState.empty(partition.state.version() - 1);
        partition.truncate(0);
        partition.elect();
        partition.uncleanEpoch = partition.epoch;
    }

    @Test
    void keepsANewerHistoryThatListsOlderObjectsOnlyInAPage() {
        loseCommitsBehindAnEmptyState();
        assertChangesNothing("ends at offset 15");
    }

    @Test
    void keepsTheSuccessorOfAnEmptyStateIfItsPageCannotBeRead() {
        loseCommitsBehindAnEmptyState();
        partition
                .store
                .objects()
                .keySet()
                .removeIf(key -> key.startsWith(KEYS.prefix(ObjectKind.PAGE)));
        assertChangesNothing("has a page that cannot be read");
    }

    @Test
    void doesNotApplyARetentionThatTheLostMetadataHadRaised() {
        partition.upload(5);
        loseCommits(2);
        partition.localStart = 10;
        partition.retention = new RetentionLimit(1_000, -1);
        partition.elect();
        assertChangesNothing("retention.ms=-1");
        partition.retention = RetentionLimit.NONE;
        partition.advance(LONG_MS);
        partition.assertStoresExactly(0, 15);
    }

    @Test
    void doesNotExpireAnOldPointerDuringAnOutage() {
        partition.upload(5);
        loseCommits(1);
        partition.localStart = 10;
        partition.append(5);
        partition.retention = new RetentionLimit(1_000, -1);
        partition.store.setAvailable(false);
        partition.elect();
        partition.advance(LONG_MS);
        assertThat(partition.state.version()).isEqualTo(1);
    }

    @Test
    void localRetentionContinuesDuringAnOutageOnlyUnderTheSameLeader() {
        partition.upload(5);
        partition.store.setAvailable(false);
        partition.advance(LONG_MS);
        assertThat(partition.allowsLocalRetention()).isTrue();

        partition.elect();
        partition.advance(LONG_MS);
        assertThat(partition.allowsLocalRetention()).isFalse();

        partition.store.setAvailable(true);
        partition.advance(LONG_MS);
        assertThat(partition.allowsLocalRetention()).isTrue();
    }

    @Test
    void localRetentionWaitsForANewSearchAfterAConflict() {
        partition.upload(5);
        partition.advance(LONG_MS);
        var manifest = KEYS.key(ObjectKind.MANIFEST, partition.manifest().id());
        var data = KEYS.key(ObjectKind.DATA, partition.entries().getFirst().id());
        var bytes = partition.store.objects().get(manifest);
        partition.store.delete(manifest);
        partition.store.delete(data);
        partition.append(5);
        partition.runJobs();

        partition.store.put(manifest, bytes);
        for (int i = 0; i < 60 && !partition.allowsLocalRetention(); i++) {
            partition.advance(1_000);
        }

        assertThat(partition.allowsLocalRetention()).isTrue();
        assertThat(partition.store.objects()).containsKey(data);
    }

    @Test
    void outageDoesNotHideAMissingManifest() {
        partition.upload(5);
        partition.store.delete(KEYS.key(ObjectKind.MANIFEST, partition.manifest().id()));
        partition.append(5);
        partition.runJobs();
        partition.store.setAvailable(false);
        partition.advance(LONG_MS);
        assertThat(partition.allowsLocalRetention()).isFalse();
    }

    @Test
    void missingManifestStopsTheLeaderUntilItsRecordsAreDeleted() {
        partition.upload(10);
        partition.store.delete(KEYS.key(ObjectKind.MANIFEST, partition.manifest().id()));
        partition.append(5);
        assertChangesNothing("offsets 0 to 9 is missing");
        partition.deletedEnd = 10;
        partition.advance(LONG_MS);
        partition.assertStoresExactly(10, 15);
    }

    @Test
    void doesNotCollectTheObjectsOfAClusterThatWritesConcurrently() {
        partition.upload(5);
        partition.upload(5);
        partition.store.put(KEYS.key(ObjectKind.MANIFEST, new ObjectId(2, 7, 7)), new byte[1]);
        assertChangesNothing("another cluster");
    }

    @Test
    void ignoresARestoreInProgressAndAdoptsOneWhoseCommitWasLost() {
        partition.state = RemoteLogState.empty(1L << 32);
        partition.upload(5);
        partition.state = RemoteLogState.NONE;
        partition.logEnd = 0;
        partition.elect();
        partition.advance(LONG_MS);
        assertThat(partition.writer.status().isVerified()).isTrue();
        assertThat(partition.state).isEqualTo(RemoteLogState.NONE);

        partition.logEnd = 5;
        partition.localStart = 5;
        assertAdopts(5);
    }

    @Test
    void recordsAGapThatNoManifestFillsAsLost() {
        partition.upload(5);
        partition.append(10);
        partition.localStart = 10;
        partition.elect();
        partition.advance(LONG_MS);
        assertThat(partition.entries()).map(DataEntry::isLost).containsExactly(false, true, false);
        assertThat(partition.writer.status().lost()).isPresent();
    }

    @Test
    void keepsASingleCommitThatAllDisksHaveLost() {
        partition.upload(5);
        loseCommits(1);
        partition.truncate(5);
        partition.elect();
        assertChangesNothing("ends at offset 10");
        partition.append(10);
        assertChangesNothing("ends at offset 10");

        partition.epoch += RecoveredLeaderEpochs.SKIPPED;
        partition.elect();
        partition.uncleanEpoch = partition.epoch;
        assertChangesNothing("ends at offset 10");
    }

    @Test
    void keepsALostCommitWhoseVersionWasReusedDuringAnOutage() {
        partition.upload(5);
        loseCommits(1);
        partition.truncate(5);
        partition.deletedEnd = 5;
        partition.store.setAvailable(false);
        partition.elect();
        partition.advance(LONG_MS);
        assertThat(partition.state).isEqualTo(RemoteLogState.empty(2));
        partition.store.setAvailable(true);
        assertChangesNothing("ends at offset 10");
    }

    @Test
    void collectsAnUncommittedUploadAfterAnUncleanElection() {
        partition.upload(5);
        loseCommits(1);
        partition.truncate(5);
        partition.elect();
        partition.uncleanEpoch = partition.epoch;
        partition.advance(LONG_MS);
        partition.assertStoresExactly(0, 5);
    }

    @Test
    void idlePartitionStoresARaisedRetention() {
        var brief = new RetentionLimit(1_000, -1);
        partition.retention = brief;
        partition.upload(5);
        partition.localStart = 5;
        var old = partition.state;
        partition.retention = RetentionLimit.NONE;
        partition.advance(LONG_MS);

        partition.state = old;
        partition.retention = brief;
        partition.elect();
        assertChangesNothing("retention.ms=-1");
    }

    @Test
    void copyOfAClusterDoesNotExpireAnIdlePartition() {
        partition.upload(5);
        partition.otherCluster = Optional.of("heartbeat");
        partition.retention = new RetentionLimit(1_000, -1);
        assertChangesNothing("heartbeat");
        partition.otherCluster = Optional.empty();
        partition.advance(LONG_MS);
        assertThat(partition.store.objects()).isEmpty();
    }
}
