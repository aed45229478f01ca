// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.TopicPartitions;
import dev.weir.client.core.PartitionAccumulator;
import dev.weir.client.core.ProducerCore;
import dev.weir.client.core.ProducerEffect;
import dev.weir.record.RecordBatchBuilder;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/// Sends records. Any number of threads may send; records that one thread sends to one partition
/// are stored in that order, through retries, several requests in flight and reconnects.
///
/// A record is copied when it is sent. It is delivered when its future or callback says so, at the
/// level that [ProducerConfig#acks] asks for.
///
/// The sending thread encodes the record straight into its partition's batch, under that
/// partition's lock; the thread of the producer's connections takes whole batches from there. So a
/// record costs no hand-over between threads, only a batch does, and the lock is held for one copy.
public final class Producer implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Producer.class);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration REFRESH_TIMEOUT = Duration.ofSeconds(1);
    private static final int MAX_IN_FLIGHT = 5;
    // Without sequences only one request at a time keeps the order through a retry.
    private static final int MAX_IN_FLIGHT_NON_IDEMPOTENT = 1;

    private final ProducerConfig config;
    private final RetryingRpcClient rpc;

    /// For questions that can do without an answer.
    private final RetryingRpcClient refreshRpc;

    private final BufferPool bufferPool;
    private final FlushBarrier flushBarrier = new FlushBarrier();
    private final GrpcProducerTransport transport;
    private final SenderLoop sender;
    private final PartitionAccumulator.Settings batching;
    private final Map<String, ProducerTopicState> topics = new ConcurrentHashMap<>();
    private final ProducerConnections connections;
    private final Runnable removeReachableListener;
    private final Runnable removeCloseListener;
    private volatile boolean isClosed;

    /// @param connections the producer's from here on
    Producer(ProducerConfig config, ConnectionConfig connection, ProducerConnections connections) {
        var nodes = connections.nodes();
        this.config = config;
        this.rpc = new RetryingRpcClient(nodes, atLeastOneMs(config.maxBlock()));
        this.refreshRpc = new RetryingRpcClient(nodes, REFRESH_TIMEOUT);
        this.bufferPool = new BufferPool(config.bufferMemoryBytes());
        this.transport =
                new GrpcProducerTransport(
                        nodes, connection.requestTimeout(), config.acks(), new TopicListener());
        this.batching =
                new PartitionAccumulator.Settings(
                        config.compression(),
                        config.batchBytes(),
                        config.linger().toNanos(),
                        config.deliveryTimeout().toNanos());
        boolean expectsResponse = config.acks() != Acks.NONE;
        var core =
                new ProducerCore<SendCallback>(
                        new ProducerCore.Settings(
                                config.idempotent(),
                                expectsResponse,
                                config.idempotent() ? MAX_IN_FLIGHT : MAX_IN_FLIGHT_NON_IDEMPOTENT,
                                connection.requestTimeout().toNanos(),
                                ThreadLocalRandom.current().nextLong()));
        this.connections = connections;
        this.sender =
                new SenderLoop(
                        core,
                        transport,
                        bufferPool,
                        flushBarrier,
                        expectsResponse,
                        connections.executor());
        this.removeReachableListener = transport.watchReachability(sender);
        this.removeCloseListener =
                connections.client().addCloseListener(() -> close(Duration.ZERO));
    }

    /// Sends a record.
    ///
    /// Blocks while the producer's memory is full or the topic is not known yet, at most for
    /// `maxBlock`. The first record of a partition above [ProducerConfig#MAX_BATCH_BYTES] also
    /// waits for the size limits of the topic and its leader.
    ///
    /// @return fails with a [ClientException]
    /// @throws ClientException if the record was not taken: `BufferExhausted`, `RecordTooLarge`,
    ///   `Closed`, or why the topic or partition cannot be found
    public CompletableFuture<Receipt> send(ProducerRecord record) {
        var future = new ReceiptFuture();
        send(record, future);
        return future;
    }

    /// Sends a record and tells a callback, which costs less than a future.
    ///
    /// @throws ClientException as the other form
    public void send(ProducerRecord record, SendCallback callback) {
        if (isClosed) {
            throw new ClientException.Closed("the producer is closed");
        }
        var recordTimestampMs = record.timestampMs();
        long timestampMs =
                recordTimestampMs == null ? System.currentTimeMillis() : recordTimestampMs;
        var partition = partitionOf(record);
        while (!append(partition, record, timestampMs, callback)) {
            Thread.onSpinWait();
            partition = partitionOf(record);
        }
        if (isClosed) {
            // Closed while this record was on its way in: the loop may have looked here for the
            // last time before.
            sender.awaitTermination(CLOSE_TIMEOUT.toNanos());
            sender.failRemaining(partition, new ClientException.Closed("the producer is closed"));
        }
    }

    /// Takes a record whose partition is gone, in a turn: nothing is waited for.
    ///
    /// @throws ClientException if it cannot be taken now
    private boolean tryAppendDisplaced(
            ProducerRecord record, long timestampMs, SendCallback callback) {
        var partition = topic(record.topic()).partitionOf(record);
        return partition != null && append(partition, record, timestampMs, callback);
    }

    /// @return `false`: the partition is retired
    private boolean append(
            ProducerTopicState.Partition partition,
            ProducerRecord record,
            long timestampMs,
            SendCallback callback) {
        boolean isActivated = false;
        boolean isAppended;
        partition.lock.lock();
        try {
            if (partition.isRetired) {
                return false;
            }
            isAppended =
                    partition.accumulator.tryAppend(
                            timestampMs, record.key(), record.value(), record.headers(), callback);
            if (isAppended && !partition.isActive) {
                partition.isActive = true;
                isActivated = true;
            }
        } finally {
            unlock(partition);
        }
        if (!isAppended) {
            return appendWithMemory(partition, record, timestampMs, callback);
        }
        if (isActivated) {
            sender.activate(partition);
        }
        return true;
    }

    /// Sends what lingers and waits until every record sent before has been delivered or has
    /// failed; with `acks=none`, until the nodes have it.
    ///
    /// @return `false` if the timeout came first
    public boolean flush(Duration timeout) {
        if (sender.isSenderThread()) {
            throw new IllegalStateException("flush in a callback would wait for itself");
        }
        return flushBarrier.await(System.nanoTime() + timeout.toNanos(), sender::wake);
    }

    /// Takes no more records, waits for those sent before, and fails what is left with `Closed`.
    ///
    /// @return `false` if something was left
    public boolean close(Duration timeout) {
        isClosed = true;
        removeReachableListener.run();
        removeCloseListener.run();
        long deadlineNs = System.nanoTime() + timeout.toNanos();
        boolean isFlushed =
                !sender.isSenderThread() && flushBarrier.await(deadlineNs, sender::wake);
        sender.close(
                new ClientException.Closed(
                        "the producer was closed before the record was acknowledged"));
        sender.awaitTermination(CLOSE_TIMEOUT.toNanos());
        if (sender.isSenderThread()) {
            // In a callback: the connections end on this thread, which must not wait for them.
            var unused = Thread.ofVirtual().name("weir-producer-close").start(connections::close);
        } else {
            connections.close();
        }
        return isFlushed;
    }

    /// Waits for up to 30 s.
    @Override
    public void close() {
        close(CLOSE_TIMEOUT);
    }

    /// Why records wait for their answers: what the last attempt to store some of them failed with.
    /// The producer goes on trying; this is for whoever wonders meanwhile. Empty if nothing failed
    /// since their partitions' last answer, also while a node takes its time. Any thread.
    public Optional<ClientException> lastFailure() {
        return Optional.ofNullable(sender.lastFailure());
    }

    /// Memory of records without an answer, in bytes.
    long usedMemoryBytes() {
        return bufferPool.usedBytes();
    }

    ProducerStats stats() {
        return sender.stats();
    }

    /// The slow way: the batch needs memory, which is taken without the partition's lock if it has
    /// to be waited for.
    ///
    /// @return `false`: the partition is retired
    private boolean appendWithMemory(
            ProducerTopicState.Partition partition,
            ProducerRecord record,
            long timestampMs,
            SendCallback callback) {
        long singleBatchBytes =
                RecordBatchBuilder.singleRecordBatchBytes(
                        record.key(), record.value(), record.headers());
        if (singleBatchBytes > ProducerConfig.MAX_BATCH_BYTES) {
            checkLargeRecord(partition, singleBatchBytes);
        }
        long deadlineNs = System.nanoTime() + config.maxBlock().toNanos();
        byte[] buffer = null;
        boolean isAppended = false;
        while (true) {
            int requiredBytes;
            partition.lock.lock();
            try {
                if (partition.isRetired) {
                    break;
                }
                isAppended =
                        partition.accumulator.tryAppend(
                                timestampMs,
                                record.key(),
                                record.value(),
                                record.headers(),
                                callback);
                if (isAppended) {
                    break;
                }
                requiredBytes = partition.accumulator.requiredBufferBytes((int) singleBatchBytes);
                if (buffer == null || buffer.length < requiredBytes) {
                    buffer = reallocate(buffer, requiredBytes);
                }
                if (buffer != null) {
                    long epoch = flushBarrier.onBatchStarted();
                    var spare =
                            partition.accumulator.offerBuffer(
                                    buffer, (int) singleBatchBytes, System.nanoTime(), epoch);
                    if (spare != null) {
                        flushBarrier.onBatchCompleted(epoch);
                        bufferPool.deallocate(spare);
                    }
                    buffer = null;
                    continue;
                }
            } finally {
                unlock(partition);
            }
            buffer = waitForMemory(requiredBytes, deadlineNs);
        }
        if (buffer != null) {
            bufferPool.deallocate(buffer);
        }
        if (isAppended) {
            activate(partition);
        }
        return isAppended;
    }

    private void checkLargeRecord(ProducerTopicState.Partition partition, long singleBatchBytes) {
        var limit = partition.sizeLimit;
        if (singleBatchBytes > limit.bytes() && !sender.isSenderThread()) {
            limit = RecordSizeLimit.fetch(rpc, partition.id, config);
            partition.sizeLimit = limit;
        }
        if (singleBatchBytes > limit.bytes()) {
            throw new ClientException.RecordTooLarge(
                    singleBatchBytes, limit.bytes(), limit.remedy());
        }
    }

    private byte @Nullable [] reallocate(byte @Nullable [] buffer, int requiredBytes) {
        if (buffer != null) {
            bufferPool.deallocate(buffer);
        }
        return bufferPool.tryAllocate(requiredBytes);
    }

    private byte[] waitForMemory(int requiredBytes, long deadlineNs) {
        if (sender.isSenderThread()) {
            throw new ClientException.BufferExhausted(
                    "memory is full, and a callback cannot wait for it");
        }
        sender.wake();
        var buffer = bufferPool.allocate(requiredBytes, deadlineNs);
        if (buffer == null) {
            var failure = sender.lastFailure();
            throw new ClientException.BufferExhausted(
                    "no "
                            + requiredBytes
                            + " bytes within "
                            + config.maxBlock().toMillis()
                            + " ms; "
                            + bufferPool.usedBytes()
                            + " of "
                            + config.bufferMemoryBytes()
                            + " bytes wait for answers"
                            + SenderLoop.describeLastAttempt(failure),
                    failure);
        }
        if (isClosed) {
            bufferPool.deallocate(buffer);
            throw new ClientException.Closed("the producer is closed");
        }
        return buffer;
    }

    /// Gives a partition's lock back, and has the turns come if they wanted it meanwhile.
    private void unlock(ProducerTopicState.Partition partition) {
        partition.lock.unlock();
        if (partition.wasSkipped) {
            partition.wasSkipped = false;
            sender.wake();
        }
    }

    private void activate(ProducerTopicState.Partition partition) {
        partition.lock.lock();
        try {
            if (partition.isActive) {
                if (partition.isAwaited) {
                    // A batch may have become full just now, which is sooner than the loop expects
                    // one.
                    sender.wake();
                }
                return;
            }
            partition.isActive = true;
        } finally {
            unlock(partition);
        }
        sender.activate(partition);
    }

    private ProducerTopicState.Partition partitionOf(ProducerRecord record) {
        var topic = topics.get(record.topic());
        if (topic == null || topic.partitionCount() == 0) {
            topic = describe(record.topic());
        } else if (topic.isStale.get()) {
            refreshPartitionCount(topic, record.topic());
        }
        var partition = topic.partitionOf(record);
        if (partition == null) {
            // The topic may have grown since it was last looked at.
            partition = describe(record.topic()).partitionOf(record);
        }
        if (partition == null) {
            var explicitPartition = record.partition();
            throw GrpcErrorMapper.unknownPartition(
                    record.topic(),
                    explicitPartition == null
                            ? "that the partitioner chose"
                            : String.valueOf(explicitPartition));
        }
        return partition;
    }

    /// After a silence in which no node could say that the topic has changed: else this record
    /// would be placed by an old number of partitions. Not while others wait for answers, which
    /// bring the news.
    private void refreshPartitionCount(ProducerTopicState topic, String name) {
        boolean isIdle = bufferPool.usedBytes() == 0 && !sender.isSenderThread();
        if (isIdle && topic.isStale.compareAndSet(true, false)) {
            try {
                // Only for the number: who leads is said by who is asked for it when a node is
                // back,
                // and this answer may be older.
                updatePartitionCount(
                        ProtoConverter.partitionCount(
                                refreshRpc.query(
                                        channel -> refreshRpc.describeTopic(channel, name))));
            } catch (ClientException e) {
                LOG.debug("{} is taken to have the partitions that it had", name, e);
            }
        }
    }

    private ProducerTopicState describe(String name) {
        if (sender.isSenderThread()) {
            throw new IllegalStateException("a callback cannot wait for a topic's metadata");
        }
        var response = rpc.query(channel -> rpc.describeTopic(channel, name));
        if (response.getTopic().getPartitionsCount() == 0) {
            throw GrpcErrorMapper.unknownPartition(name, "any");
        }
        updatePartitionCount(ProtoConverter.partitionCount(response));
        transport.postLeaders(sender, response);
        return topic(name);
    }

    private void updatePartitionCount(TopicPartitions topic) {
        var name = topic.getTopic();
        int count = topic.getPartitions();
        if (topic(name).resize(count, topic.getMetadataOffset())) {
            var cause = GrpcErrorMapper.removedPartitions(name, count);
            sender.post((core, nowNs) -> core.onPartitions(name, count, cause, nowNs));
        }
    }

    private ProducerTopicState topic(String name) {
        return topics.computeIfAbsent(
                name,
                ignored ->
                        new ProducerTopicState(
                                name,
                                batching,
                                config.partitioner(),
                                ThreadLocalRandom.current().nextLong()));
    }

    private static Duration atLeastOneMs(Duration duration) {
        return duration.compareTo(Duration.ofMillis(1)) < 0 ? Duration.ofMillis(1) : duration;
    }

    /// What is learnt of topics while records are sent.
    private final class TopicListener implements GrpcProducerTransport.Listener {

        @Override
        public void onPartitionCount(TopicPartitions topic) {
            updatePartitionCount(topic);
        }

        @Override
        public int partitionCount(String name) {
            var topic = topics.get(name);
            return topic == null ? 0 : topic.partitionCount();
        }

        @Override
        public void onNotificationsLost() {
            topics.values().forEach(topic -> topic.isStale.set(true));
        }

        @Override
        public void onDisplaced(ProducerEffect.Displaced<SendCallback> displaced) {
            var batch = displaced.batch();
            var name = displaced.partition().topic();
            bufferPool.discard(batch.buffer());
            var topic = topic(name);
            var cause = GrpcErrorMapper.toException(displaced.cause());
            new DisplacedBatchResender(
                            batch, () -> flushBarrier.onBatchCompleted(batch.flushEpoch()))
                    .resend(
                            name,
                            !topic.isExplicitlyTargeted(displaced.partition().partition()),
                            cause,
                            Producer.this::tryAppendDisplaced);
        }

        @Override
        public boolean tryRemoveTopic(String name) {
            var topic = topics.get(name);
            if (topic == null) {
                return true;
            }
            return topic.retire() && topics.remove(name, topic);
        }
    }

    /// Future and callback in one object.
    private static final class ReceiptFuture extends CompletableFuture<Receipt>
            implements SendCallback {

        @Override
        public void onCompletion(@Nullable Receipt receipt, @Nullable ClientException failure) {
            if (receipt != null) {
                complete(receipt);
            } else if (failure != null) {
                completeExceptionally(failure);
            }
        }
    }
}
