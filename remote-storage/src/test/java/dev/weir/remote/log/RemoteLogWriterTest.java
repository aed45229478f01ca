// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.log;

import static dev.weir.remote.log.TieredPartition.BATCH_BYTES;
import static dev.weir.remote.log.TieredPartition.INTERVAL_MS;
import static dev.weir.remote.log.TieredPartition.KEYS;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.RemoteLogState;
import dev.weir.remote.core.LostOffsets;
import dev.weir.remote.core.RetentionLimit;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.store.ObjectStoreException;
import dev.weir.remote.store.S3FaultProxy;
import dev.weir.remote.store.S3Server;
import dev.weir.remote.store.StoreOperation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests uploads, retention and orphan collection within one history of the metadata.
class RemoteLogWriterTest {

    private static final long MINUTE_MS = 60_000;

    private final TieredPartition partition = new TieredPartition();

    @Test
    void uploadsFullObjectsAtOnceAndTheRestAfterTheInterval() {
        partition.append(52);
        partition.advance(INTERVAL_MS - 1);
        partition.assertStoresExactly(0, 50);
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(0, 52);
    }

    @Test
    void uploadsOnTimeDespiteFrequentElections() {
        partition.append(1);
        for (int i = 0; i < 4; i++) {
            partition.elect();
            partition.advance(INTERVAL_MS / 3);
        }
        partition.assertStoresExactly(0, 1);
    }

    @Test
    void spacesUploadsThatATinyLocalRetentionAsksFor() {
        partition.localRetention = new RetentionLimit(0, -1);
        partition.upload(1);
        partition.append(1);
        partition.advance(4_999);
        assertThat(partition.state.endOffset()).isEqualTo(1);
        partition.advance(1);
        assertThat(partition.state.endOffset()).isEqualTo(2);
    }

    @Test
    void uploadsWhatExceedsTheLocalRetentionBytes() {
        partition.localRetention = new RetentionLimit(-1, 0);
        partition.append(3);
        partition.settle();
        assertThat(partition.state.endOffset()).isEqualTo(3);
    }

    @Test
    void startsNoFurtherObjectAfterItsTurn() {
        partition.isTurnOver = true;
        partition.append(20);
        partition.runJobs();
        assertThat(partition.writer.proposal(partition.facts()))
                .map(RemoteLogState::endOffset)
                .contains(5L);
    }

    @Test
    void reservesMemoryForOneObjectAtATime() {
        var reserved = new ArrayList<Long>();
        partition.store.beforeRequest(
                (operation, key) -> {
                    if (operation == StoreOperation.PUT
                            && key.startsWith(KEYS.prefix(ObjectKind.DATA))) {
                        reserved.add(partition.reservedBytes);
                    }
                });
        partition.upload(20);
        assertThat(reserved).hasSize(4).containsOnly(5L * BATCH_BYTES);
        assertThat(partition.reservedBytes).isZero();
    }

    @Test
    void deletesWhatACommitDroppedBeforeTheDailyCollection() {
        partition.append(1);
        partition.advance(24 * INTERVAL_MS);
        var replaced = KEYS.key(ObjectKind.MANIFEST, partition.facts().manifestId());
        partition.append(1);
        partition.advance(INTERVAL_MS + 4_999);
        assertThat(partition.store.objects()).containsKey(replaced);
        partition.advance(1);
        assertThat(partition.store.objects()).doesNotContainKey(replaced);
    }

    @Test
    void uploadsButDeletesNothingWhileThereIsAConflictMarker() {
        partition.upload(10);
        var before = List.copyOf(partition.store.objects().keySet());
        partition.conflictMarker = Optional.of("another cluster");
        partition.deletedEnd = 5;
        partition.upload(5);
        partition.advance(INTERVAL_MS);
        assertThat(partition.store.objects().keySet()).containsAll(before);
        assertThat(partition.writer.status().cleanupFailure()).isPresent();

        partition.conflictMarker = Optional.empty();
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(5, 15);
    }

    @Test
    void collectsAFailedUploadBeforeTheDailyCollection() {
        partition.append(1);
        partition.advance(24 * INTERVAL_MS);
        var failed = new ArrayList<String>();
        partition.fail(StoreOperation.PUT, key -> failed.isEmpty() && failed.add(key));
        partition.append(1);
        partition.advance(INTERVAL_MS + MINUTE_MS);
        assertThat(partition.store.objects()).doesNotContainKey(failed.getFirst());
    }

    /// One PUT fails and later ones succeed:
    /// <https://github.com/amazon-mq/rabbitmq-stream-s3/issues/206>
    /// <https://github.com/apache/fluss/issues/2766>
    @Test
    void commitsTheObjectsBeforeAFailedPutAndLeavesNoHole() {
        var puts = new AtomicInteger();
        partition.fail(StoreOperation.PUT, _ -> puts.incrementAndGet() == 3);
        partition.append(20);
        partition.runJobs();
        assertThat(partition.writer.proposal(partition.facts()))
                .map(RemoteLogState::endOffset)
                .contains(10L);
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(0, 20);
    }

    @Test
    void retriesExactlyTheManifestThatItHasBegun() {
        var attempted = new ArrayList<String>();
        partition.fail(StoreOperation.PUT, key -> key.contains("/manifest/") && attempted.add(key));
        for (int i = 0; i < 2; i++) {
            partition.append(5);
            partition.advance(MINUTE_MS);
        }
        assertThat(attempted).hasSizeGreaterThan(2).containsOnly(attempted.getFirst());
        partition.store.setAvailable(true);
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(0, 10);
    }

    /// A leader resumes its upload after a failover: <https://github.com/apache/kafka/pull/15817>
    /// <https://github.com/redpanda-data/redpanda/issues/9072>
    @Test
    void collectsWhatAPausedLeaderWritesAfterTheFailover() {
        partition.upload(5);
        partition.append(10);
        var paused = partition.writer;
        var once = new AtomicBoolean(true);
        partition.store.beforeRequest(
                (operation, _) -> {
                    if (operation == StoreOperation.PUT && once.getAndSet(false)) {
                        partition.elect();
                        partition.advance(MINUTE_MS);
                    }
                });
        assertThat(paused.runNextJob(partition.facts(), partition.store, partition.log)).isEmpty();
        assertThat(once).isFalse();
        partition.advance(10 * MINUTE_MS);
        partition.assertStoresExactly(0, 15);
    }

    /// Orphan collection races with an unclean election and retention:
    /// <https://github.com/amazon-mq/rabbitmq-stream-s3/pull/280>
    @Test
    void deposedCollectorDeletesNothingThatAnUncleanSuccessorRefersTo() {
        partition.upload(20);
        partition.append(3);
        var deposed = partition.writer;
        var once = new AtomicBoolean(true);
        partition.store.beforeRequest(
                (_, key) -> {
                    if (key.equals(KEYS.prefix()) && once.getAndSet(false)) {
                        partition.truncate(20);
                        partition.elect();
                        partition.retention = new RetentionLimit(-1, 20L * BATCH_BYTES);
                        partition.upload(10);
                    }
                });
        partition.nowMs += MINUTE_MS;
        assertThat(deposed.runNextJob(partition.facts(), partition.store, partition.log)).isEmpty();
        assertThat(once).isFalse();
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(10, 30);
    }

    @Test
    void idlePartitionCommitsAVersionToCollectLeftovers() {
        partition.upload(5);
        partition.append(5);
        partition.runJobs();
        partition.truncate(5);
        partition.elect();
        partition.uncleanEpoch = partition.epoch;
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(0, 5);
    }

    /// 100 uploads fail just below `retention.bytes`: <https://github.com/apache/kafka/pull/17359>
    @Test
    void failedUploadsAndOverlapDoNotCountTowardsRetention() {
        partition.retention = new RetentionLimit(-1, 26L * BATCH_BYTES);
        partition.upload(20);
        partition.localStart = 10;
        var failures = new AtomicInteger();
        partition.fail(StoreOperation.PUT, _ -> failures.incrementAndGet() <= 100);
        partition.append(5);
        partition.advance(2 * INTERVAL_MS);
        assertThat(failures).hasValueGreaterThan(100);
        partition.assertStoresExactly(0, 25);
    }

    @Test
    void expiresWithoutTheStoreAndResumesAtTheNewStart() {
        partition.retention = new RetentionLimit(2 * INTERVAL_MS, -1);
        partition.upload(10);
        partition.localStart = 10;
        partition.store.setAvailable(false);
        partition.elect();
        partition.append(5);
        partition.advance(2 * INTERVAL_MS);
        assertThat(partition.state.endOffset()).isEqualTo(10);
        partition.advance(1);
        assertThat(partition.state.isEmpty()).isTrue();

        partition.localStart = 15;
        partition.append(5);
        partition.store.setAvailable(true);
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(15, 20);
    }

    @Test
    void uploadsAndExpiresASilentPartitionOnTime() {
        partition.retention = new RetentionLimit(10 * MINUTE_MS, -1);
        partition.localRetention = new RetentionLimit(MINUTE_MS, -1);
        partition.append(3);
        partition.advance(MINUTE_MS);
        partition.localStart = 3;
        partition.advance(9 * MINUTE_MS);
        partition.assertStoresExactly(0, 3);
        partition.advance(1);
        assertThat(partition.state.isEmpty()).isTrue();
        partition.advance(MINUTE_MS);
        assertThat(partition.store.objects()).isEmpty();
    }

    /// The store rejects CRC trailers and bulk deletion:
    /// <https://github.com/aws/aws-sdk-java-v2/issues/5805>
    /// <https://github.com/Aiven-Open/tiered-storage-for-apache-kafka/issues/694>
    @Test
    void uploadsAndExpiresOnAStoreWithoutCrcTrailersAndBulkDeletion() {
        var server = S3Server.shared();
        S3Server.setCredentials();
        try (var proxy = new S3FaultProxy(server);
                var limited = proxy.route(server.newLocation()).open()) {
            proxy.rejectCrcTrailersAndBulkDeletion();
            partition.activeStore = limited;
            partition.retention = new RetentionLimit(10 * MINUTE_MS, -1);
            partition.upload(20);
            partition.advance(5 * MINUTE_MS);
            partition.upload(5);
            partition.localStart = 25;
            assertThat(partition.remoteOffsets()).hasSize(25);

            partition.advance(7 * MINUTE_MS);
            assertThat(partition.remoteOffsets()).containsExactly(20L, 21L, 22L, 23L, 24L);
            assertThat(limited.list("", Optional.empty()).objects())
                    .as("the manifest and one data object")
                    .hasSize(2);

            partition.advance(5 * MINUTE_MS);
            assertThat(limited.list("", Optional.empty()).objects()).isEmpty();
        }
    }

    @Test
    void expiresNothingWhileTheClockIsSuspect() {
        partition.retention = new RetentionLimit(1_000, -1);
        partition.upload(5);
        partition.mayExpire = false;
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(0, 5);
    }

    @Test
    void keepsExpiredRecordsThatTheLocalLogKeeps() {
        partition.retention = new RetentionLimit(MINUTE_MS, -1);
        partition.localRetention = new RetentionLimit(0, -1);
        partition.upload(2);
        partition.append(1, Long.MAX_VALUE);
        partition.advance(INTERVAL_MS);
        partition.assertStoresExactly(0, 3);
    }

    @Test
    void recordsWithoutTimestampsExpireByTheirUploadTime() {
        partition.retention = new RetentionLimit(10 * MINUTE_MS, -1);
        partition.upload(5);
        partition.advance(5 * MINUTE_MS);
        partition.append(5, -1);
        partition.settle();
        partition.localStart = 10;
        partition.advance(10 * MINUTE_MS);
        partition.assertStoresExactly(5, 10);
        partition.advance(1);
        assertThat(partition.state.isEmpty()).isTrue();
    }

    @Test
    void recordsThatExpireDuringTheFirstUploadLeaveNoGap() {
        partition.append(5);
        partition.runJobs();
        partition.append(10);
        partition.localStart = 10;
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(10, 15);
    }

    @Test
    void appliesDeletionsInsideAPageAndBeyondTheRemoteEnd() {
        partition.upload(600);
        partition.deletedEnd = 577;
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(577, 600);
        assertThat(partition.manifest().startOffset()).isEqualTo(577);
        partition.append(7);
        partition.deletedEnd = 602;
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(602, 607);
    }

    @Test
    void retentionContinuesWhileUploadsAreThrottledOrDisabled() {
        partition.upload(15);
        partition.append(5);
        partition.isThrottled = true;
        partition.retention = new RetentionLimit(-1, 15L * BATCH_BYTES);
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(5, 15);
        partition.isThrottled = false;
        partition.isUploading = false;
        partition.append(5);
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(10, 15);
    }

    @Test
    void waitsForAnOpenTransactionAndSkipsCompactedOffsets() {
        partition.append(12);
        partition.batches.keySet().removeAll(Set.of(0L, 1L, 4L, 5L, 6L, 10L, 11L));
        partition.openTransactionOffset = 8;
        partition.advance(INTERVAL_MS);
        assertThat(partition.remoteOffsets()).containsExactly(2L, 3L, 7L);
        partition.openTransactionOffset = Long.MAX_VALUE;
        partition.advance(3 * INTERVAL_MS);
        assertThat(partition.remoteOffsets()).containsExactly(2L, 3L, 7L, 8L, 9L);
        assertThat(partition.writer.isUploadDue(partition.facts())).isFalse();
    }

    @Test
    void skipsACorruptBatchOnlyIfItIsNotRepaired() {
        partition.append(15);
        partition.corruptOffsets.addAll(Set.of(2L, 9L));
        partition.advance(MINUTE_MS - 1);
        assertThat(partition.state.endOffset()).isEqualTo(2);
        partition.corruptOffsets.remove(2L);
        partition.advance(INTERVAL_MS);
        assertThat(partition.remoteOffsets()).hasSize(14).doesNotContain(9L);
        assertThat(partition.writer.status().lost())
                .map(lost -> List.of(lost.startOffset(), lost.endOffset()))
                .contains(List.of(9L, 10L));
        partition.deletedEnd = 10;
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(10, 15);
    }

    @Test
    void newLeaderReportsAMissingObjectUntilItReturns() {
        partition.upload(20);
        var key = KEYS.key(ObjectKind.DATA, partition.entries().get(1).id());
        var bytes = partition.store.get(key, Integer.MAX_VALUE);
        partition.store.delete(key);
        partition.localStart = 10;
        partition.elect();
        partition.advance(INTERVAL_MS);
        assertThat(partition.writer.status().lost())
                .contains(LostOffsets.of(5, 10, key + " is missing", true));
        partition.store.put(key, bytes);
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(0, 20);
    }

    @Test
    void missingObjectsAreUploadedAgainBeforeLocalRetentionContinues() {
        partition.upload(20);
        partition.advance(MINUTE_MS);
        var uploaded = new TreeMap<>(partition.store.objects());
        deleteDataObjects();
        partition.isTurnOver = true;
        partition.elect();
        partition.settle();
        assertThat(partition.allowsLocalRetention()).isFalse();

        partition.advance(5_000);
        assertThat(partition.writer.status().lost()).isPresent();
        assertThat(partition.store.objects()).hasSize(uploaded.size() - 3);
        assertThat(partition.allowsLocalRetention()).isFalse();

        partition.advance(15_000);
        assertThat(partition.store.objects()).containsExactlyInAnyOrderEntriesOf(uploaded);
        assertThat(partition.allowsLocalRetention()).isTrue();
        assertThat(partition.reservedBytes).isZero();
        partition.assertStoresExactly(0, 20);
    }

    @Test
    void localRetentionWaitsWhileARepairFails() {
        partition.upload(5);
        deleteDataObjects();
        partition.store.beforeRequest(
                (operation, key) -> {
                    if (operation == StoreOperation.PUT) {
                        throw new ObjectStoreException.Unavailable(operation, key, "injected");
                    }
                });

        partition.advance(MINUTE_MS);

        assertThat(partition.allowsLocalRetention()).isFalse();
        assertThat(partition.writer.status().cleanupFailure()).isPresent();
        assertThat(partition.writer.status().lost()).isPresent();

        partition.store.beforeRequest((_, _) -> {});
        partition.advance(MINUTE_MS);
        assertThat(partition.allowsLocalRetention()).isTrue();
        partition.assertStoresExactly(0, 5);
    }

    @Test
    void localRetentionWaitsWhileARepairCannotReadTheLog() {
        partition.upload(5);
        deleteDataObjects();
        partition.isLogUnavailable = true;
        partition.advance(MINUTE_MS);
        assertThat(partition.allowsLocalRetention()).isFalse();

        partition.isLogUnavailable = false;
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(0, 5);
    }

    @ParameterizedTest
    @ValueSource(strings = {"conflict marker", "denied deletion", "missing page"})
    void objectIsRepairedWhileNothingCanBeDeleted(String obstacle) {
        partition.upload(25);
        partition.advance(MINUTE_MS);
        var key = KEYS.key(ObjectKind.DATA, partition.entries().getLast().id());
        var orphan = KEYS.key(ObjectKind.DATA, new ObjectId(1, 0, 0));
        partition.store.delete(key);
        partition.store.put(orphan, new byte[1]);
        switch (obstacle) {
            case "conflict marker" -> partition.conflictMarker = Optional.of("a marker");
            case "denied deletion" -> partition.fail(StoreOperation.DELETE, _ -> true);
            default ->
                    partition.store.delete(
                            KEYS.key(partition.manifest().pages().getFirst().object()));
        }

        partition.advance(25 * INTERVAL_MS);

        assertThat(partition.store.objects()).containsKeys(key, orphan);
        assertThat(partition.allowsLocalRetention()).isEqualTo(!obstacle.equals("missing page"));
    }

    @Test
    void objectIsNotRepairedFromCorruptOrDifferentBatches() {
        partition.upload(15);
        deleteDataObjects();
        partition.corruptOffsets.add(2L);
        partition.truncate(10);
        partition.append(5, partition.nowMs + 1);

        partition.advance(MINUTE_MS);

        var lost = partition.writer.status().lost().orElseThrow();
        assertThat(lost.startOffset()).isZero();
        assertThat(lost.rangeCount()).isEqualTo(2);
        assertThat(partition.allowsLocalRetention()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"4, 0, false", "5, 0, true", "0, 5, true"})
    void localRetentionWaitsWhileTheDiskHasPartOfAMissingObject(
            long localStart, long deletedEnd, boolean isAllowed) {
        partition.upload(10);
        partition.store.delete(KEYS.key(ObjectKind.DATA, partition.entries().getFirst().id()));
        partition.localStart = 2;
        partition.advance(MINUTE_MS);
        assertThat(partition.allowsLocalRetention()).isFalse();

        partition.localStart = Math.max(2, localStart);
        partition.deletedEnd = deletedEnd;
        partition.advance(MINUTE_MS);

        assertThat(partition.allowsLocalRetention()).isEqualTo(isAllowed);
    }

    @Test
    void newLeaderKeepsLocalRecordsUntilItHasListedTheirObjects() {
        partition.upload(5);
        partition.elect();
        partition.settle();
        assertThat(partition.writer.status().isVerified()).isTrue();

        partition.store.setAvailable(false);
        partition.advance(25 * INTERVAL_MS);

        assertThat(partition.allowsLocalRetention()).isFalse();
    }

    @Test
    void failedReadSuspendsLocalRetentionUntilTheNextSearch() {
        partition.upload(10);
        partition.advance(25 * INTERVAL_MS);

        for (long offset : List.of(4L, 9L)) {
            deleteDataObjects();
            partition.failRead(offset);
            assertThat(partition.allowsLocalRetention()).isFalse();
            partition.advance(5_000);
            partition.assertStoresExactly(0, 10);
        }
    }

    /// The larger partition needs five passes, so the read fails during the first or the fourth.
    @ParameterizedTest
    @CsvSource({"10, 1", "1500, 1", "1500, 4"})
    void searchThatBeganBeforeAFailedReadDoesNotCount(int records, int pass) {
        partition.upload(records);
        partition.advance(25 * INTERVAL_MS);
        partition.localStart = records - 5;
        var listings = new AtomicInteger();
        partition.store.beforeRequest(
                (operation, key) -> {
                    if (operation == StoreOperation.LIST
                            && key.equals(KEYS.prefix())
                            && listings.incrementAndGet() == pass) {
                        partition.failRead(4);
                    }
                });
        partition.elect();

        partition.advance(5_000);
        assertThat(listings).hasValue(records == 10 ? 1 : 5);
        assertThat(partition.allowsLocalRetention()).isFalse();

        deleteDataObjects();
        partition.advance(5_000);
        assertThat(partition.store.objects())
                .containsKey(KEYS.key(ObjectKind.DATA, partition.entries().getLast().id()));
        assertThat(partition.allowsLocalRetention()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"4, false", "5, true", "19, true", "20, false"})
    void failedReadOfKnownDamageDoesNotSuspendLocalRetention(long offset, boolean isAllowed) {
        partition.corruptOffsets.add(30L);
        partition.upload(30);
        partition.append(10);
        partition.advance(2 * INTERVAL_MS);
        assertThat(partition.entries()).anyMatch(DataEntry::isLost);
        partition.localStart = 35;
        for (var entry : partition.entries().subList(1, 4)) {
            partition.store.delete(KEYS.key(ObjectKind.DATA, entry.id()));
        }
        partition.elect();
        partition.advance(MINUTE_MS);

        partition.failRead(offset);

        assertThat(partition.allowsLocalRetention()).isEqualTo(isAllowed);
    }

    /// In the first case, the store lists an object that it cannot serve. In the second, nothing
    /// may be deleted, so the leader would search only daily.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void retryingReaderStartsOneSearchInTenMinutes(boolean isMissing) {
        partition.upload(10);
        partition.advance(25 * INTERVAL_MS);
        partition.localStart = 5;
        if (isMissing) {
            partition.conflictMarker = Optional.of("a marker");
            partition.store.delete(KEYS.key(ObjectKind.DATA, partition.entries().getFirst().id()));
        }

        var searches = new AtomicInteger();
        partition.store.beforeRequest(
                (operation, key) -> {
                    if (operation == StoreOperation.LIST
                            && key.equals(KEYS.prefix())
                            && !partition.allowsLocalRetention()) {
                        searches.incrementAndGet();
                    }
                });

        for (int retries = 0; retries < 150; retries++) {
            partition.failRead(4);
            partition.advance(10_000);
        }

        assertThat(searches).hasValue(3);

        partition.advance(60 * MINUTE_MS);
        assertThat(searches).as("searches after the last read").hasValue(4);
    }

    /// The store lists 300 objects that it cannot serve, and a reader fails at each in turn.
    @ParameterizedTest
    @ValueSource(ints = {1_000, 4_000})
    void readerOfManyUnreadableObjectsLeavesTimeForLocalRetention(int readIntervalMs) {
        partition.upload(1_500);
        partition.advance(25 * INTERVAL_MS);
        partition.localStart = 1_500;

        int reads = 30 * (int) MINUTE_MS / readIntervalMs;
        int suspensions = 0;
        for (int read = 0; read < reads; read++) {
            partition.failRead(read % 300 * 5 + 4);
            suspensions += partition.allowsLocalRetention() ? 0 : 1;
            partition.advance(readIntervalMs);
        }

        assertThat(suspensions).isBetween(3, reads / 10);
    }

    @ParameterizedTest
    @CsvSource({"7, 1, false", "8, 1, true", "8, 11, false"})
    void eightUnconfirmedReportsMakeAllDamageKnownForTenMinutes(
            int reports, int minutes, boolean isAllowed) {
        partition.upload(60);
        partition.advance(25 * INTERVAL_MS);
        partition.localStart = 60;
        failReadsOfFirstObjects(reports);
        partition.advance(minutes * MINUTE_MS);
        partition.failRead(4);
        partition.advance(MINUTE_MS);

        partition.failRead(59);

        assertThat(partition.allowsLocalRetention()).isEqualTo(isAllowed);
    }

    @Test
    void deferredReportStartsASearchWithoutAnotherRead() {
        partition.upload(60);
        partition.advance(25 * INTERVAL_MS);
        partition.localStart = 55;
        failReadsOfFirstObjects(8);
        partition.advance(MINUTE_MS);
        deleteDataObjects();
        partition.failRead(54);

        partition.advance(8 * MINUTE_MS);
        assertThat(partition.writer.status().lost()).isEmpty();
        partition.advance(2 * MINUTE_MS);

        assertThat(partition.writer.status().lost()).isPresent();
    }

    @Test
    void routineSearchesDoNotDeferAReport() {
        partition.upload(10);
        partition.localStart = 5;
        partition.store.delete(KEYS.key(ObjectKind.DATA, partition.entries().getFirst().id()));
        partition.failRead(4);
        partition.advance(11 * MINUTE_MS);
        assertThat(partition.allowsLocalRetention()).isTrue();

        partition.failRead(4);

        assertThat(partition.allowsLocalRetention()).isFalse();
    }

    @Test
    void localRetentionGetsTenMinutesAfterASlowSearch() {
        partition.upload(10);
        partition.advance(25 * INTERVAL_MS);
        partition.localStart = 5;
        partition.failRead(4);
        partition.store.beforeRequest(
                (operation, key) -> {
                    if (operation == StoreOperation.LIST && key.equals(KEYS.prefix())) {
                        partition.nowMs += 11 * MINUTE_MS;
                    }
                });
        partition.advance(12 * MINUTE_MS);

        partition.failRead(4);

        assertThat(partition.allowsLocalRetention()).isTrue();
    }

    @Test
    void earlierUnconfirmedReportsHideNoDamageDuringALaterSearch() {
        partition.upload(60);
        partition.advance(25 * INTERVAL_MS);
        partition.localStart = 60;
        failReadsOfFirstObjects(8);
        partition.advance(MINUTE_MS);
        // The read precedes the leader's next check.
        partition.nowMs += 10 * MINUTE_MS;
        partition.failRead(4);
        partition.store.beforeRequest((_, _) -> partition.failRead(59));

        partition.advance(5_000);

        assertThat(partition.allowsLocalRetention()).isFalse();
    }

    @Test
    void earlierUnconfirmedReportsHideNoDamageAfterAConflict() {
        partition.upload(60);
        partition.advance(25 * INTERVAL_MS);
        partition.localStart = 60;
        failReadsOfFirstObjects(8);
        partition.advance(11 * MINUTE_MS);
        var key = KEYS.key(ObjectKind.MANIFEST, partition.facts().manifestId());
        var content = partition.store.get(key, 1 << 20);
        partition.store.delete(key);
        partition.append(5);
        partition.advance(MINUTE_MS);
        assertThat(partition.writer.status().conflict()).isPresent();
        partition.store.put(key, content);
        partition.advance(MINUTE_MS);
        assertThat(partition.allowsLocalRetention()).isTrue();

        partition.failRead(59);

        assertThat(partition.allowsLocalRetention()).isFalse();
    }

    @Test
    void reportsThatASearchConfirmsHideNoNewDamage() {
        partition.upload(60);
        partition.advance(25 * INTERVAL_MS);
        partition.localStart = 60;
        for (var entry : partition.entries().subList(0, 8)) {
            partition.store.delete(KEYS.key(ObjectKind.DATA, entry.id()));
            partition.failRead(entry.endOffset() - 1);
        }
        partition.advance(5_000);
        assertThat(partition.allowsLocalRetention()).isTrue();

        partition.failRead(59);

        assertThat(partition.allowsLocalRetention()).isFalse();
    }

    @Test
    void reportsDuringASearchHideNoNewDamage() {
        partition.upload(60);
        partition.advance(25 * INTERVAL_MS);
        partition.localStart = 60;
        var listings = new AtomicInteger();
        partition.store.beforeRequest(
                (operation, key) -> {
                    if (operation == StoreOperation.LIST && key.equals(KEYS.prefix())) {
                        switch (listings.incrementAndGet()) {
                            case 1 -> failReadsOfFirstObjects(8);
                            case 2 -> partition.failRead(59);
                            default -> {}
                        }
                    }
                });
        partition.elect();

        partition.advance(10_000);

        assertThat(listings).hasValue(2);
        assertThat(partition.allowsLocalRetention()).isFalse();
    }

    @Test
    void objectThatIsPutBackAndDeletedAgainIsNewDamage() {
        partition.upload(10);
        partition.localStart = 5;
        var key = KEYS.key(ObjectKind.DATA, partition.entries().getFirst().id());
        var content = partition.store.get(key, 1 << 20);
        partition.store.delete(key);
        partition.failRead(4);
        partition.advance(MINUTE_MS);
        partition.store.put(key, content);
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(0, 10);

        partition.failRead(4);

        assertThat(partition.allowsLocalRetention()).isFalse();
    }

    @Test
    void firstSearchDoesNotWaitForTheDeletionOfGarbage() {
        partition.upload(5);
        for (int i = 0; i < 500; i++) {
            partition.store.put(KEYS.key(ObjectKind.DATA, new ObjectId(1, 0, i)), new byte[1]);
        }
        partition.elect();

        partition.advance(5_000);
        assertThat(partition.allowsLocalRetention()).isTrue();
        assertThat(partition.store.objects()).hasSize(402);

        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(0, 5);
    }

    @Test
    void firstSearchDoesNotWaitForAManifestThatCannotBeWritten() {
        partition.upload(10);
        var orphan = KEYS.key(ObjectKind.DATA, new ObjectId(1, 0, 0));
        partition.store.put(orphan, new byte[1]);
        partition.store.beforeRequest(
                (operation, key) -> {
                    if (operation == StoreOperation.PUT) {
                        throw new ObjectStoreException.Unavailable(operation, key, "injected");
                    }
                });
        partition.deletedEnd = 5;
        partition.elect();

        partition.advance(MINUTE_MS);
        assertThat(partition.allowsLocalRetention()).isTrue();
        assertThat(partition.store.objects()).containsKey(orphan);

        partition.store.beforeRequest((_, _) -> {});
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(5, 10);
    }

    @Test
    void localRetentionStopsBeforeASearchHasEnded() {
        partition.upload(5);
        deleteDataObjects();
        var allowedDuringRepair = new ArrayList<Boolean>();
        partition.store.beforeRequest(
                (operation, _) -> {
                    if (operation == StoreOperation.PUT) {
                        allowedDuringRepair.add(partition.allowsLocalRetention());
                    }
                });

        partition.advance(MINUTE_MS);

        assertThat(allowedDuringRepair).containsExactly(false);
        assertThat(partition.allowsLocalRetention()).isTrue();
    }

    private void failReadsOfFirstObjects(int count) {
        partition.entries().stream()
                .limit(count)
                .forEach(entry -> partition.failRead(entry.endOffset() - 1));
    }

    private void deleteDataObjects() {
        partition
                .entries()
                .forEach(entry -> partition.store.delete(KEYS.key(ObjectKind.DATA, entry.id())));
    }

    @Test
    void corruptPageStopsCollectionButNotUploads() {
        partition.upload(20);
        var data =
                partition.entries().stream()
                        .map(entry -> KEYS.key(ObjectKind.DATA, entry.id()))
                        .toList();
        partition.store.put(
                KEYS.key(partition.manifest().pages().getFirst().object()), new byte[3]);
        partition.deletedEnd = 2;
        partition.upload(5);
        partition.advance(MINUTE_MS);
        assertThat(partition.store.objects().keySet()).containsAll(data);
        assertThat(partition.writer.status().lost()).map(LostOffsets::endOffset).contains(15L);
        partition.deletedEnd = 15;
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(15, 25);
    }

    @Test
    void failingDeletionsAreReportedAndDoNotStopUploads() {
        partition.fail(StoreOperation.DELETE, _ -> true);
        for (int i = 0; i < 3; i++) {
            partition.upload(5);
            partition.advance(MINUTE_MS);
        }
        assertThat(partition.writer.status().cleanupFailure()).isPresent();
        partition.store.setAvailable(true);
        partition.advance(MINUTE_MS);
        partition.assertStoresExactly(0, 15);
    }

    @Test
    void collectsALargePartitionInPassesOfBoundedMemory() {
        partition.upload(1_500);
        partition.advance(60_000);
        var entries = partition.entries();
        for (int i = 10; i < 30; i++) {
            partition.store.delete(TieredPartition.KEYS.key(ObjectKind.DATA, entries.get(i).id()));
        }
        partition.localStart = 1_500;
        var kept = Set.copyOf(partition.store.objects().keySet());
        for (int i = 0; i < 50; i++) {
            partition.store.put(
                    TieredPartition.KEYS.key(ObjectKind.DATA, new ObjectId(1, 0, i)), new byte[1]);
        }
        partition.heapCharges.clear();

        partition.elect();
        partition.advance(6_000);

        assertThat(Set.copyOf(partition.store.objects().keySet())).isEqualTo(kept);
        var lost = partition.writer.status().lost().orElseThrow();
        assertThat(lost.startOffset()).isEqualTo(50);
        assertThat(lost.rangeCount()).isEqualTo(20);
        long manifestBytes = partition.manifest().heapBytes();
        assertThat(partition.heapCharges)
                .anyMatch(bytes -> bytes >= manifestBytes)
                .filteredOn(bytes -> bytes < manifestBytes)
                .hasSize(5)
                .allMatch(bytes -> bytes < 128 * 16);
    }
}
