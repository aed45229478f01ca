// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatches;
import dev.weir.remote.core.LocalLogView;
import dev.weir.remote.core.RemoteLogFacts;
import dev.weir.remote.core.RemoteLogLimits;
import dev.weir.remote.core.RemoteLogSettings;
import dev.weir.remote.core.RemoteLogStatus;
import dev.weir.remote.core.RemoteLogVerification;
import dev.weir.remote.core.RetentionLimit;
import dev.weir.remote.format.Chunk;
import dev.weir.remote.format.ChunkIndex;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestTopic;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.remote.store.InMemoryObjectStore;
import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.ObjectStoreException;
import dev.weir.remote.store.StoreOperation;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/// One partition with an in-memory store, a log of one-record batches, and virtual time. It applies
/// commits as the controller does. An object and a segment each hold five records.
final class TieredPartition {

    static final int BATCH_BYTES = batch(0, 0, 0).remaining();
    static final long INTERVAL_MS = 3_600_000;
    static final PartitionKeys KEYS =
            new PartitionKeys(new UUID(1, 1), new TopicIdPartition(new UUID(2, 2), 0));

    private static final int SEGMENT_RECORDS = 5;
    private static final RemoteLogLimits LIMITS =
            new RemoteLogLimits(5 * BATCH_BYTES, 2 * BATCH_BYTES, 3, 4, 5_000);

    final InMemoryObjectStore store = new InMemoryObjectStore();
    final NavigableMap<Long, RecordBatch> batches = new TreeMap<>();
    final Set<Long> corruptOffsets = new HashSet<>();

    /// The store that jobs and reads use. [#fail] and [#assertStoresExactly] need the default.
    ObjectStore activeStore = store;

    RemoteLogState state = RemoteLogState.NONE;
    RetentionLimit retention = RetentionLimit.NONE;
    RetentionLimit localRetention = RetentionLimit.NONE;
    long localStart;
    final List<Long> heapCharges = new ArrayList<>();
    long deletedEnd;
    long logEnd;
    long openTransactionOffset = Long.MAX_VALUE;
    long tombstoneVersion;
    long deleteDelayMs;
    long nowMs = 1_000_000_000;
    int epoch;
    int uncleanEpoch;
    Optional<String> otherCluster = Optional.empty();
    Optional<String> conflictMarker = Optional.empty();
    long reservedBytes;
    boolean isTurnOver;
    boolean isLogUnavailable;
    boolean isThrottled;
    boolean mayExpire = true;
    boolean isUploading = true;
    RemoteLogWriter writer;

    private final Random random = new Random(1);

    final LocalLog log =
            new LocalLog() {
                @Override
                public void reserve(long bytes) {
                    reservedBytes += bytes;
                }

                @Override
                public void release() {
                    reservedBytes = 0;
                }

                @Override
                public boolean shouldYield() {
                    return isTurnOver;
                }

                @Override
                public void chargeHeap(long bytes) {
                    heapCharges.add(bytes);
                }

                @Override
                public Read read(long offset, int maxBytes) {
                    assertThat(offset).isGreaterThanOrEqualTo(localStart);
                    if (isLogUnavailable) {
                        return new Read.Unavailable("injected");
                    }
                    var next = batches.ceilingEntry(offset);
                    return corruptOffsets.contains(offset)
                            ? new Read.Corrupt(offset + 1)
                            : new Read.Batches(
                                    next == null ? ByteBuffer.allocate(0) : next.getValue().bytes(),
                                    List.of());
                }

                @Override
                public OptionalInt epochAt(long offset) {
                    return batches.headMap(offset, true).reversed().values().stream()
                            .mapToInt(RecordBatch::leaderEpoch)
                            .findFirst();
                }
            };

    TieredPartition() {
        writer = new RemoteLogWriter(KEYS, epoch, LIMITS, random, facts());
    }

    private static ByteBuffer batch(long offset, int leaderEpoch, long timestampMs) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1_000);
        assertThat(builder.tryAppend(timestampMs, null, new byte[8], List.of())).isTrue();
        var bytes = builder.build();
        RecordBatch.stamp(bytes, 0, offset, leaderEpoch);
        return bytes;
    }

    void append(int count, long timestampMs) {
        for (int i = 0; i < count; i++, logEnd++) {
            batches.put(logEnd, RecordBatch.at(batch(logEnd, epoch, timestampMs), 0));
        }
    }

    void append(int count) {
        append(count, nowMs);
    }

    /// Appends and uploads records, without letting time pass.
    void upload(int count) {
        append(count);
        settle();
        assertThat(state.endOffset()).isEqualTo(logEnd);
    }

    void truncate(long offset) {
        batches.tailMap(offset).clear();
        logEnd = offset;
    }

    void elect() {
        writer = new RemoteLogWriter(KEYS, ++epoch, LIMITS, random, facts());
    }

    void failRead(long offset) {
        writer.onObjectUnreadable(offset, nowMs);
    }

    boolean allowsLocalRetention() {
        return writer.status().areLocalRecordsStored();
    }

    RemoteLogFacts facts() {
        var segments = new ArrayList<LocalLogView.Segment>();
        for (long base = localStart; base < logEnd; base += SEGMENT_RECORDS) {
            var content = batches.subMap(base, base + SEGMENT_RECORDS).values();
            segments.add(
                    new LocalLogView.Segment(
                            base,
                            Math.min(logEnd, base + SEGMENT_RECORDS),
                            (long) content.size() * BATCH_BYTES,
                            content.stream()
                                    .mapToLong(RecordBatch::maxTimestampMs)
                                    .max()
                                    .orElse(-1)));
        }
        return new RemoteLogFacts(
                state,
                new LocalLogView(
                        localStart,
                        deletedEnd,
                        Math.min(logEnd, openTransactionOffset),
                        logEnd,
                        false,
                        uncleanEpoch,
                        segments),
                new RemoteLogSettings(
                        new ManifestTopic("orders", 1, Map.of()),
                        isUploading,
                        retention,
                        localRetention,
                        INTERVAL_MS,
                        tombstoneVersion,
                        deleteDelayMs),
                isThrottled,
                mayExpire,
                nowMs,
                nowMs);
    }

    /// Runs the jobs that are due, but commits nothing.
    void runJobs() {
        for (int jobs = 0; writer.hasJob(facts()); jobs++) {
            assertThat(jobs).as("jobs without a pause").isLessThan(100);
            var _ =
                    writer.runNextJob(
                            facts(), activeStore, log, () -> otherCluster, () -> conflictMarker);
        }
    }

    /// Runs jobs and commits until nothing is due.
    void settle() {
        runJobs();
        for (int commits = 0; writer.proposal(facts()).isPresent(); commits++) {
            assertThat(commits).as("commits without a pause").isLessThan(100);
            state = writer.proposal(facts()).orElseThrow();
            runJobs();
        }
    }

    /// Lets time pass, and checks the writer only when it asks for that.
    void advance(long durationMs) {
        long endMs = nowMs + durationMs;
        settle();
        while (writer.nextCheckMs(facts()) <= endMs) {
            nowMs = writer.nextCheckMs(facts());
            settle();
        }
        nowMs = endMs;
    }

    /// Fails the requests whose key matches. A failed write still leaves an object.
    void fail(StoreOperation failing, Predicate<String> keys) {
        store.beforeRequest(
                (operation, key) -> {
                    if (operation == failing && keys.test(key)) {
                        if (operation == StoreOperation.PUT) {
                            store.objects().putIfAbsent(key, new byte[1]);
                        }
                        throw new ObjectStoreException.Unavailable(operation, key, "injected");
                    }
                });
    }

    Manifest manifest() {
        return new PartitionObjects(activeStore, KEYS).manifest(facts().manifestId()).orElseThrow();
    }

    List<DataEntry> entries() {
        var objects = new PartitionObjects(activeStore, KEYS);
        return manifest().ranges().stream()
                .flatMap(range -> objects.entries(range).stream())
                .toList();
    }

    /// Returns the offsets of the batches that the committed state makes readable.
    List<Long> remoteOffsets() {
        var offsets = new ArrayList<Long>();
        for (var entry : entries().stream().filter(each -> !each.isLost()).toList()) {
            var key = KEYS.key(ObjectKind.DATA, entry.id());
            var index = activeStore.getRange(key, entry.indexPosition(), entry.indexBytes());
            for (var chunk : ChunkIndex.decode(entry, index).chunks()) {
                var bytes =
                        ByteBuffer.wrap(
                                activeStore.getRange(key, chunk.position(), chunk.lengthBytes()));
                RecordBatches.in(Chunk.decode(chunk, bytes).batches())
                        .forEach(batch -> offsets.add(batch.baseOffset()));
            }
        }
        offsets.removeIf(offset -> offset < state.startOffset());
        return offsets;
    }

    /// Checks that the store has each of these offsets once, and no orphan.
    void assertStoresExactly(long startOffset, long endOffset) {
        assertThat(remoteOffsets())
                .isEqualTo(LongStream.range(startOffset, endOffset).boxed().toList());
        assertThat(store.objects()).hasSize(1 + manifest().pages().size() + entries().size());
        assertThat(writer.status())
                .isEqualTo(
                        new RemoteLogStatus(
                                RemoteLogVerification.VERIFIED,
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                true));
    }
}
