// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.DiskHeadroom;
import dev.weir.log.segment.LogSlice;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.replica.FetchListener;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsListener;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.Partition;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceReceipt;

import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.TreeMap;

/// A fake [CoordinatorEnvironment] with one in-memory partition and a clock that the test advances.
/// An append to the partition stays in flight until the test commits or fails it.
final class ManualEnvironment implements CoordinatorEnvironment {

    private record Task(long dueMs, long sequence, Runnable action) {}

    private record Append(ByteBuffer batch, ProduceListener listener) {}

    /// Counts its releases in [#unreleasedSlices].
    private final class Slice implements LogSlice {

        private final ByteBuffer bytes;
        private final long nextOffset;

        Slice(ByteBuffer bytes, long nextOffset) {
            this.bytes = bytes;
            this.nextOffset = nextOffset;
            unreleasedSlices++;
        }

        @Override
        public ByteBuffer buffer() {
            return bytes.asReadOnlyBuffer();
        }

        @Override
        public int sizeBytes() {
            return bytes.remaining();
        }

        @Override
        public long baseOffset() {
            throw new UnsupportedOperationException();
        }

        @Override
        public long nextOffset() {
            return nextOffset;
        }

        @Override
        public void retain() {
            unreleasedSlices++;
        }

        @Override
        public void release() {
            unreleasedSlices--;
        }
    }

    ClusterImage image = ClusterImage.EMPTY;

    /// The committed batches, by base offset.
    final TreeMap<Long, ByteBuffer> batches = new TreeMap<>();

    long highWatermark;
    boolean isHighWatermarkReady = true;
    int maxBatchBytes = Integer.MAX_VALUE;
    int unreleasedSlices;

    private final Queue<Task> tasks =
            new PriorityQueue<>(
                    Comparator.comparingLong(Task::dueMs).thenComparingLong(Task::sequence));
    private final Queue<Append> appends = new ArrayDeque<>();
    private long nowMs;
    private long lastSequence;

    @Override
    public void schedule(long delayMs, Runnable task) {
        tasks.add(new Task(nowMs + delayMs, ++lastSequence, task));
    }

    /// Advances the clock and runs the tasks that become due.
    void runFor(long ms) {
        long endMs = nowMs + ms;
        for (int count = 0; !tasks.isEmpty() && tasks.element().dueMs() <= endMs; count++) {
            assertThat(count).as("tasks of a coordinator that spins").isLessThan(1_000);
            var task = tasks.remove();
            nowMs = task.dueMs();
            task.action().run();
        }
        nowMs = endMs;
    }

    int scheduledTasks() {
        return tasks.size();
    }

    int appendsInFlight() {
        return appends.size();
    }

    /// Commits the oldest append in flight.
    void commit() {
        store(appends.element().batch());
        endAppend(
                new ProduceOutcome.Accepted(
                        new ProduceReceipt(
                                0, 1, 0, Durability.FSYNC, List.of(1), List.of(1), false, -1)));
    }

    /// Ends the oldest append in flight without storing it.
    void endAppend(ProduceOutcome outcome) {
        appends.remove().listener().onOutcome(outcome);
        runFor(0);
    }

    /// Adds a committed record with this value.
    void store(byte[] value) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1_000);
        assertThat(builder.tryAppend(0, new byte[] {1}, value, List.of())).isTrue();
        store(builder.build());
    }

    private void store(ByteBuffer batch) {
        RecordBatch.stamp(batch, 0, highWatermark, 0);
        batches.put(highWatermark, batch);
        highWatermark = RecordBatch.at(batch, 0).nextOffset();
    }

    @Override
    public CoordinatorTimestamp now() {
        return new CoordinatorTimestamp(nowMs, nowMs);
    }

    @Override
    public ClusterImage image() {
        return image;
    }

    @Override
    public Optional<Partition> replica(TopicIdPartition id) {
        return Optional.of(
                (Partition)
                        Proxy.newProxyInstance(
                                Partition.class.getClassLoader(),
                                new Class<?>[] {Partition.class},
                                (_, method, arguments) -> {
                                    switch (method.getName()) {
                                        case "id" -> {
                                            return id;
                                        }
                                        case "diskHeadroom" -> {
                                            return DiskHeadroom.UNLIMITED;
                                        }
                                        case "listOffsets" ->
                                                listOffsets((ListOffsetsListener) arguments[2]);
                                        case "fetch" ->
                                                fetch(
                                                        (FetchParams) arguments[0],
                                                        (FetchListener) arguments[1]);
                                        case "produce" ->
                                                produce(
                                                        (ProduceParams) arguments[0],
                                                        (ProduceListener) arguments[1]);
                                        default -> throw new AssertionError(method);
                                    }
                                    return null;
                                }));
    }

    private void listOffsets(ListOffsetsListener listener) {
        listener.onOutcome(
                isHighWatermarkReady
                        ? new ListOffsetsOutcome.Found(
                                highWatermark,
                                OptionalLong.empty(),
                                0,
                                0,
                                highWatermark,
                                highWatermark)
                        : new ListOffsetsOutcome.HighWatermarkNotReady());
    }

    private void fetch(FetchParams params, FetchListener listener) {
        var next = batches.ceilingEntry(params.offset());
        var slice =
                next == null
                        ? new Slice(ByteBuffer.allocate(0), params.offset())
                        : new Slice(
                                next.getValue(), RecordBatch.at(next.getValue(), 0).nextOffset());
        listener.onOutcome(
                new FetchOutcome.Data(slice, highWatermark, highWatermark, 0, 0, List.of()));
    }

    private void produce(ProduceParams params, ProduceListener listener) {
        int sizeBytes = params.batch().remaining();
        if (sizeBytes > maxBatchBytes) {
            listener.onOutcome(new ProduceOutcome.BatchTooLarge(sizeBytes, maxBatchBytes));
        } else {
            appends.add(new Append(params.batch(), listener));
        }
    }
}
