// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.read;

import dev.weir.broker.cluster.routing.ManualScheduler;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.remote.format.AbortedRange;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.DataObjectBuilder;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestTopic;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.remote.store.InMemoryObjectStore;
import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.StoreOperation;
import dev.weir.replica.RemoteReader;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;

/// A [RemoteLogReader] on an in-memory store. Downloads and timers run only when a test runs them.
final class RemoteReadFixture implements RemoteReadEnvironment {

    static final ResourceOwner ALICE = ResourceOwner.user("alice");
    static final ResourceOwner BOB = ResourceOwner.user("bob");
    static final int CHUNK_BYTES = 40 << 10;

    final InMemoryObjectStore store = new InMemoryObjectStore();
    final ManualScheduler time = new ManualScheduler();
    final ArrayDeque<Runnable> running = new ArrayDeque<>();
    final RemoteReadBudgets budgets =
            new RemoteReadBudgets(
                    new MemoryBudget(2 << 20),
                    new MemoryBudget(2 << 20),
                    new MemoryBudget(1 << 20));
    final List<Long> unreadableOffsets = new ArrayList<>();
    long bytesPerSecond = Long.MAX_VALUE;
    final RemoteLogReader reader = new RemoteLogReader(this, budgets, time, time);
    private int nextId;

    /// The remote log of one partition.
    final class Log {
        TopicIdPartition partition = new TopicIdPartition(new UUID(1, 1), nextId++);
        Manifest manifest = Manifest.empty(newId(), new ManifestTopic("t", 1, Map.of()), 0);
        ResourceOwner owner = ALICE;
        int leaderEpoch;
        long localStartOffset = Long.MAX_VALUE;

        /// Returns the current version of this log, as another user reads it.
        Log readBy(ResourceOwner user) {
            var view = new Log();
            view.partition = partition;
            view.manifest = manifest;
            view.owner = user;
            return view;
        }

        /// Uploads objects in which each chunk has one record, whose timestamp is its offset.
        Log upload(int objects, int chunksPerObject) {
            for (int i = 0; i < objects; i++) {
                long start = manifest.endOffset();
                upload(
                        LongStream.range(start, start + chunksPerObject)
                                .mapToObj(offset -> batch(offset, offset, CHUNK_BYTES - 100))
                                .toList(),
                        List.of());
            }
            return this;
        }

        Log upload(List<ByteBuffer> batches, List<AbortedRange> aborted) {
            var builder = new DataObjectBuilder(manifest.endOffset(), CHUNK_BYTES);
            batches.forEach(batch -> builder.add(batch, aborted));
            var object = builder.build(newId(), 0);
            store.put(key(ObjectKind.DATA, object.entry().id()), object.content());
            return commit(object.entry());
        }

        /// Replaces the manifest, and deletes the previous one.
        Log commit(DataEntry entry) {
            store.delete(key(ObjectKind.MANIFEST, manifest.id()));
            var next = manifest.next(newId(), manifest.topic()).append(List.of(entry)).paginate(8);
            next.newPages()
                    .forEach(page -> store.put(key(ObjectKind.PAGE, page.id()), page.encode()));
            manifest = next.manifest();
            store.put(key(ObjectKind.MANIFEST, manifest.id()), manifest.encode());
            return this;
        }

        String key(ObjectKind kind, ObjectId id) {
            return keys(partition).key(kind, id);
        }

        String dataKey(int entry) {
            return key(ObjectKind.DATA, manifest.entries().get(entry).id());
        }

        RemoteReader.Request request(long offset, long minTimestampMs, int maxBytes) {
            var state =
                    new RemoteLogState(
                            manifest.id().version(),
                            0,
                            0,
                            manifest.startOffset(),
                            manifest.endOffset(),
                            0,
                            manifest.sizeBytes(),
                            manifest.maxTimestampMs());
            return new RemoteReader.Request(
                    partition,
                    leaderEpoch,
                    state,
                    offset,
                    Long.MAX_VALUE,
                    localStartOffset,
                    minTimestampMs,
                    maxBytes,
                    true,
                    owner);
        }

        /// Reads one batch, which causes no read-ahead.
        CompletableFuture<RemoteReader.Result> read(long offset) {
            return read(offset, Long.MIN_VALUE, 1);
        }

        /// Reads again after each download, as a replica does.
        CompletableFuture<RemoteReader.Result> read(
                long offset, long minTimestampMs, int maxBytes) {
            var result = reader.read(request(offset, minTimestampMs, maxBytes));
            return result instanceof RemoteReader.Loading(long resumeOffset, var download)
                    ? download.await()
                            .thenCompose(
                                    failure ->
                                            failure.isPresent()
                                                    ? CompletableFuture.completedFuture(
                                                            failure.get())
                                                    : read(resumeOffset, minTimestampMs, maxBytes))
                    : CompletableFuture.completedFuture(result);
        }
    }

    Log newLog() {
        return new Log();
    }

    private ObjectId newId() {
        return new ObjectId(++nextId, 0, 0);
    }

    /// Returns a transactional batch of producer 7 with one record.
    static ByteBuffer batch(long offset, long timestampMs, int valueBytes) {
        var builder =
                new RecordBatchBuilder(Compression.NONE, valueBytes + 200)
                        .producer(7, (short) 0, 0)
                        .transactional();
        var _ = builder.tryAppend(timestampMs, null, new byte[valueBytes], List.of());
        var batch = builder.build();
        RecordBatch.stamp(batch, 0, offset, 0);
        return batch;
    }

    /// Uses and releases the batches of a result, and returns their first offset.
    static long send(RemoteReader.Result result) {
        var slice = ((RemoteReader.Batches) result).slice();
        long offset = RecordBatch.at(slice.buffer(), 0).baseOffset();
        slice.release();
        return offset;
    }

    /// Finishes the downloads that are running now, which stands for one round trip to the store.
    void runRound() {
        for (int i = running.size(); i > 0; i--) {
            running.remove().run();
        }
    }

    void runDownloads() {
        while (!running.isEmpty()) {
            runRound();
        }
    }

    /// Runs downloads and timers until a read has its result.
    RemoteReader.Result finish(CompletableFuture<RemoteReader.Result> read) {
        runDownloads();
        for (int i = 0; i < 1_000 && !read.isDone(); i++) {
            time.advance(100);
            runDownloads();
        }
        return read.resultNow();
    }

    long gets() {
        return store.requestCount(StoreOperation.GET);
    }

    long usedBytes() {
        return budgets.chunks().usedBytes()
                + budgets.indexes().usedBytes()
                + budgets.queue().usedBytes();
    }

    @Override
    public ObjectStore store() {
        return store;
    }

    @Override
    public PartitionKeys keys(TopicIdPartition partition) {
        return new PartitionKeys(new UUID(2, 2), partition);
    }

    @Override
    public void execute(Runnable download) {
        running.add(download);
    }

    @Override
    public int maxDownloads() {
        return 16;
    }

    @Override
    public long maxBytesPerSecond() {
        return bytesPerSecond;
    }

    @Override
    public void onObjectUnreadable(TopicIdPartition partition, long offset) {
        unreadableOffsets.add(offset);
    }
}
