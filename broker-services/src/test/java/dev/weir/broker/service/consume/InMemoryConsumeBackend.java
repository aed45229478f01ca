// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.service.transaction.session.SessionRequest;
import dev.weir.client.ClientException;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRebalanceListener;
import dev.weir.client.FetchedBatch;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatchFormat;
import dev.weir.time.Clock;

import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;

/// Simulates the logs, the group and the clock of one [ConsumeStream]. The test decides when
/// partitions are assigned, commits complete and time passes. Thread-safe.
final class InMemoryConsumeBackend implements ConsumeBackend, Clock {

    final Map<TopicPartition, Long> committed = new ConcurrentHashMap<>();
    final Map<TopicPartition, Long> startOffsets = new ConcurrentHashMap<>();

    /// The offsets of each commit outside a transaction, in the order of the requests.
    final List<Map<TopicPartition, Long>> commits = new CopyOnWriteArrayList<>();

    /// The offsets of each transaction.
    final List<Map<TopicPartition, Long>> transactionalCommits = new CopyOnWriteArrayList<>();

    /// Asynchronous commits complete together with this future.
    volatile CompletableFuture<Void> commitResponse = CompletableFuture.completedFuture(null);

    /// If set, lookups of committed offsets, synchronous commits and transactional commits fail
    /// with it.
    volatile @Nullable ClientException groupFailure;

    volatile long skippedBatches;
    volatile boolean hasJoined;
    volatile boolean hasLeft;
    volatile boolean hasLeftPermanently;
    volatile boolean isClosed;

    private final Map<TopicPartition, List<RecordBatch>> logs = new HashMap<>();
    private final Map<TopicPartition, Long> positions = new LinkedHashMap<>();
    private final Set<TopicPartition> paused = new HashSet<>();

    /// The events that the next poll runs, outside the lock.
    private final ConcurrentLinkedQueue<Runnable> events = new ConcurrentLinkedQueue<>();

    private ConsumerRebalanceListener listener = new ConsumerRebalanceListener() {};
    private long nowNs;
    private boolean isWakeupRequested;
    private boolean isPollBlocked;

    /// Appends a batch of small records.
    void append(TopicPartition partition, int records) {
        append(partition, batch(records, 1));
    }

    synchronized void append(TopicPartition partition, RecordBatch batch) {
        RecordBatch.stamp(batch.buffer(), 0, logEnd(partition), 0);
        logs.computeIfAbsent(partition, _ -> new ArrayList<>()).add(batch);
        signal();
    }

    /// Appends a batch whose first record cannot be decoded.
    void appendCorrupt(TopicPartition partition, int records) {
        var batch = batch(records, 1);
        batch.buffer().put(RecordBatchFormat.HEADER_BYTES, (byte) 2);
        append(partition, batch);
    }

    synchronized void removeLastBatch(TopicPartition partition) {
        log(partition).removeLast();
    }

    static RecordBatch batch(int records, int valueBytes) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1 << 20);
        for (int i = 0; i < records; i++) {
            builder.tryAppend(0, (byte[]) null, new byte[valueBytes], List.of());
        }
        return RecordBatch.at(builder.build(), 0);
    }

    /// Assigns a partition at its committed offset, or at 0.
    void assign(TopicPartition partition) {
        assignAt(partition, committed.getOrDefault(partition, 0L));
    }

    void assignAt(TopicPartition partition, long offset) {
        inNextPoll(
                () -> {
                    setPosition(partition, offset);
                    listener.onPartitionsAssigned(Set.of(partition));
                });
    }

    void revoke(TopicPartition partition) {
        inNextPoll(
                () -> {
                    listener.onPartitionsRevoked(Set.of(partition));
                    unassign(partition);
                });
    }

    void lose(TopicPartition partition) {
        inNextPoll(
                () -> {
                    unassign(partition);
                    listener.onPartitionsLost(Set.of(partition));
                });
    }

    void failNextPoll(RuntimeException failure) {
        inNextPoll(
                () -> {
                    throw failure;
                });
    }

    static ClientException rejection(ErrorReason reason) {
        return new ClientException.Rejected(
                Status.Code.UNKNOWN, reason.name(), "injected", Map.of(), Optional.empty());
    }

    synchronized void advance(Duration duration) {
        nowNs += duration.toNanos();
        signal();
    }

    /// Returns the position of each assigned partition.
    synchronized Map<TopicPartition, Long> positions() {
        return Map.copyOf(positions);
    }

    /// Returns whether the stream waits in a poll, and nothing has happened that could end it.
    synchronized boolean isPollBlocked() {
        return isPollBlocked;
    }

    private synchronized void inNextPoll(Runnable event) {
        events.add(event);
        signal();
    }

    private synchronized void signal() {
        isPollBlocked = false;
        notifyAll();
    }

    private synchronized void setPosition(TopicPartition partition, long offset) {
        positions.put(partition, offset);
    }

    private synchronized void unassign(TopicPartition partition) {
        positions.remove(partition);
        paused.remove(partition);
    }

    private synchronized List<RecordBatch> log(TopicPartition partition) {
        return logs.getOrDefault(partition, List.of());
    }

    private synchronized long logEnd(TopicPartition partition) {
        return log(partition).isEmpty() ? 0 : log(partition).getLast().nextOffset();
    }

    private synchronized Optional<FetchedBatch> takeBatch() {
        for (var position : positions.entrySet()) {
            var partition = position.getKey();
            long offset = position.getValue();
            for (var batch : log(partition)) {
                if (!paused.contains(partition) && batch.nextOffset() > offset) {
                    position.setValue(batch.nextOffset());
                    return Optional.of(FetchedBatch.of(partition, offset, batch));
                }
            }
        }
        return Optional.empty();
    }

    private synchronized void awaitSignal() {
        isPollBlocked = events.isEmpty();
        try {
            while (isPollBlocked) {
                wait();
            }
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private void throwGroupFailure() {
        var failure = groupFailure;
        if (failure != null) {
            throw failure;
        }
    }

    @Override
    public synchronized long monotonicNs() {
        return nowNs;
    }

    @Override
    public long wallMs() {
        return monotonicMs();
    }

    @Override
    public ConsumeMember join(ConsumerConfig config, ConsumerRebalanceListener listener) {
        this.listener = listener;
        hasJoined = true;
        return new Member();
    }

    @Override
    public synchronized List<String> topics() {
        return logs.keySet().stream().map(TopicPartition::topic).distinct().toList();
    }

    @Override
    public synchronized List<TopicPartition> partitions(String topic) {
        return logs.keySet().stream().filter(each -> each.topic().equals(topic)).toList();
    }

    @Override
    public Map<TopicPartition, Long> committedOffsets(
            String group, Set<TopicPartition> partitions) {
        throwGroupFailure();
        return Map.copyOf(committed);
    }

    @Override
    public OffsetReader openOffsetReader() {
        return new OffsetReader() {
            @Override
            public long startOffset(TopicPartition partition) {
                return startOffsets.getOrDefault(partition, 0L);
            }

            @Override
            public long endOffset(TopicPartition partition) {
                return logEnd(partition);
            }

            @Override
            public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
                var offsets = new HashMap<TopicPartition, Long>();
                partitions.forEach(each -> offsets.put(each, logEnd(each)));
                return offsets;
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public void close() {
        isClosed = true;
    }

    private final class Member implements ConsumeMember {

        @Override
        public Optional<FetchedBatch> pollBatch(Duration timeout) {
            long deadlineNs = monotonicNs() + timeout.toNanos();
            while (true) {
                for (var event = events.poll(); event != null; event = events.poll()) {
                    event.run();
                }
                synchronized (InMemoryConsumeBackend.this) {
                    var batch = takeBatch();
                    if (batch.isPresent()) {
                        return batch;
                    }
                    if (isWakeupRequested || nowNs >= deadlineNs) {
                        isWakeupRequested = false;
                        return Optional.empty();
                    }
                    awaitSignal();
                }
            }
        }

        @Override
        public void wakeup() {
            synchronized (InMemoryConsumeBackend.this) {
                isWakeupRequested = true;
                signal();
            }
        }

        @Override
        public Set<TopicPartition> assignment() {
            return positions().keySet();
        }

        @Override
        public OptionalLong position(TopicPartition partition) {
            var offset = positions().get(partition);
            return offset == null ? OptionalLong.empty() : OptionalLong.of(offset);
        }

        @Override
        public void seek(TopicPartition partition, StartPosition position) {
            setPosition(partition, ((StartPosition.AtOffset) position).offset());
        }

        @Override
        public void pause(Collection<TopicPartition> partitions) {
            paused.addAll(partitions);
        }

        @Override
        public void resume(Collection<TopicPartition> partitions) {
            paused.removeAll(partitions);
        }

        @Override
        public CompletableFuture<Void> commitAsync(Map<TopicPartition, Long> offsets) {
            commits.add(offsets);
            return commitResponse.thenRun(() -> committed.putAll(offsets));
        }

        @Override
        public void commitSync(Map<TopicPartition, Long> offsets) {
            throwGroupFailure();
            commits.add(offsets);
            committed.putAll(offsets);
        }

        @Override
        public SessionRequest.Offsets transactionOffsets(Map<TopicPartition, Long> offsets) {
            throwGroupFailure();
            transactionalCommits.add(offsets);
            return new SessionRequest.Offsets("g", "member", 1, "", List.of());
        }

        @Override
        public long skippedBatches() {
            return skippedBatches;
        }

        @Override
        public void close(Duration timeout) {
            if (!assignment().isEmpty()) {
                listener.onPartitionsRevoked(assignment());
            }
            hasLeft = true;
        }

        @Override
        public void closeAndLeave(Duration timeout) {
            close(timeout);
            hasLeftPermanently = true;
        }
    }
}
