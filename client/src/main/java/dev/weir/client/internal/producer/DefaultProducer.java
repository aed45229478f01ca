// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import dev.weir.api.v1.TopicPartitions;
import dev.weir.client.Acks;
import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.Producer;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.Receipt;
import dev.weir.client.SendCallback;
import dev.weir.client.Transactions;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.core.PartitionAccumulator;
import dev.weir.client.internal.core.ProducerCore;
import dev.weir.client.internal.core.ProducerEffect;
import dev.weir.client.internal.core.ProducerIdAndEpoch;
import dev.weir.client.internal.rpc.ProtoConverter;
import dev.weir.client.internal.rpc.RetryingRpcClient;
import dev.weir.client.internal.stats.ProducerStats;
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

/// Implements [Producer]. Thread-safe.
///
/// The calling thread encodes each record directly into its partition's open batch, under the
/// partition's lock, and the sender thread takes whole batches. There is therefore one thread
/// handoff per batch instead of per record, and the lock is held only while one record is copied.
public final class DefaultProducer implements Producer, ProducerStats.Source {

    private static final Logger LOG = LoggerFactory.getLogger(DefaultProducer.class);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration EXPIRY_MARGIN = Duration.ofSeconds(1);
    private static final Duration REFRESH_TIMEOUT = Duration.ofSeconds(1);
    private static final int MAX_IN_FLIGHT = 5;
    // Without sequence numbers, a retry preserves order only if a single request is in flight.
    private static final int MAX_IN_FLIGHT_NON_IDEMPOTENT = 1;

    private final ProducerConfig config;
    private final RetryingRpcClient rpc;

    /// Has a short timeout, for best-effort metadata refreshes.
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

    /// @param connections owned by the producer, which closes them
    /// @param transactionalId empty, unless the producer belongs to a [Transactions]
    public DefaultProducer(
            ProducerConfig config,
            ConnectionConfig connection,
            ProducerConnections connections,
            String transactionalId) {
        var nodes = connections.nodes();
        this.config = config;
        this.rpc = new RetryingRpcClient(nodes, atLeastOneMs(config.maxBlock()));
        this.refreshRpc = new RetryingRpcClient(nodes, REFRESH_TIMEOUT);
        this.bufferPool = new BufferPool(config.bufferMemoryBytes());
        this.transport =
                new GrpcProducerTransport(
                        nodes,
                        connection.requestTimeout(),
                        config.acks(),
                        transactionalId,
                        new TopicListener());
        this.batching =
                new PartitionAccumulator.Settings(
                        config.compression(),
                        config.batchBytes(),
                        config.linger().toNanos(),
                        config.deliveryTimeout().toNanos());
        boolean expectsResponse = config.acks() != Acks.NONE;
        var settings =
                new ProducerCore.Settings(
                        config.idempotent(),
                        expectsResponse,
                        config.idempotent() ? MAX_IN_FLIGHT : MAX_IN_FLIGHT_NON_IDEMPOTENT,
                        connection.requestTimeout().toNanos(),
                        ThreadLocalRandom.current().nextLong());
        ProducerCore<SendCallback> core =
                transactionalId.isEmpty()
                        ? new ProducerCore<>(settings)
                        : ProducerCore.transactional(settings);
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
                connections
                        .client()
                        // The records of an open transaction are aborted, so they need no flush.
                        .addCloseListener(
                                transactionalId.isEmpty()
                                        ? this::close
                                        : () -> close(Duration.ZERO));
    }

    @Override
    public CompletableFuture<Receipt> send(ProducerRecord record) {
        var future = new ReceiptFuture(sender.results());
        send(record, future);
        return future;
    }

    @Override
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
            // The producer was closed during this call, so the sender loop may have exited without
            // seeing the record.
            sender.awaitTermination(config.deliveryTimeout().plus(CLOSE_TIMEOUT).toNanos());
            sender.failRemaining(partition, new ClientException.Closed("the producer is closed"));
        }
    }

    /// Appends a record whose original partition no longer exists. Runs on the sender loop and
    /// never waits.
    ///
    /// @return `false` if no partition is available for the record
    /// @throws ClientException if the record cannot be accepted immediately
    private boolean tryAppendDisplaced(
            ProducerRecord record, long timestampMs, SendCallback callback) {
        var partition = topic(record.topic()).partitionOf(record);
        return partition != null && append(partition, record, timestampMs, callback);
    }

    /// Appends a record to the partition's open batch, or to a new one. Returns `false` if the
    /// partition is retired.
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
            partition.lock.unlock();
            wakeSenderIfSkipped(partition);
        }
        if (!isAppended) {
            return appendWithMemory(partition, record, timestampMs, callback);
        }
        if (isActivated) {
            sender.activate(partition);
        }
        return true;
    }

    @Override
    public boolean flush(Duration timeout) {
        if (sender.isSenderThread()) {
            throw new IllegalStateException(
                    "flush() cannot be called from a producer callback, because it would deadlock");
        }
        return flushBarrier.await(System.nanoTime() + timeout.toNanos(), sender::wake);
    }

    @Override
    public boolean close(Duration timeout) {
        return shutDown(timeout) && sender.results().undelivered().isEmpty();
    }

    @Override
    public void close() {
        if (isClosed) {
            // The earlier call reports the result.
            return;
        }
        // The margin lets each record fail with the cause of its own timeout.
        boolean isFlushed = shutDown(config.deliveryTimeout().plus(EXPIRY_MARGIN));
        var undelivered = sender.results().undelivered();
        if (undelivered.isPresent()) {
            throw undelivered.get();
        }
        if (!isFlushed && !sender.isSenderThread()) {
            throw new ClientException.UndeliveredRecords(
                    "the producer is closed, but the nodes may not have received all records",
                    sender.lastFailure());
        }
    }

    /// Closes the producer, and returns whether all records completed within the timeout.
    private boolean shutDown(Duration timeout) {
        isClosed = true;
        sender.results().onClosing();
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
            // Called from a callback. The connections shut down on this thread, so it must not wait
            // for them.
            var unused = Thread.ofVirtual().name("weir-producer-close").start(connections::close);
        } else {
            connections.close();
        }
        return isFlushed;
    }

    @Override
    public Optional<ClientException> lastFailure() {
        return Optional.ofNullable(sender.lastFailure());
    }

    /// See [ProducerCore#onTransactionBegun]. Applies to all records that are sent after this call.
    public void beginTransaction(ProducerIdAndEpoch identity) {
        sender.post((core, nowNs) -> core.onTransactionBegun(identity, nowNs));
    }

    /// See [ProducerCore#onTransactionFailed]. Does not wait.
    public void failTransaction(ClientException cause) {
        sender.post((core, nowNs) -> core.onTransactionFailed(cause));
    }

    @Override
    public long usedMemoryBytes() {
        return bufferPool.usedBytes();
    }

    @Override
    public ProducerStats stats() {
        return sender.stats();
    }

    /// Appends a record that needs a new buffer (the slow path). The partition's lock is not held
    /// while waiting for memory.
    ///
    /// @return `false` if the partition is retired
    private boolean appendWithMemory(
            ProducerTopicState.Partition partition,
            ProducerRecord record,
            long timestampMs,
            SendCallback callback) {
        long singleBatchBytes =
                RecordBatchBuilder.singleRecordBatchBytes(
                        record.key(), record.value(), record.headers());
        if (singleBatchBytes > ProducerConfig.MAX_BATCH_BYTES) {
            checkLargeRecord(partition, record, singleBatchBytes);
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
                partition.lock.unlock();
                wakeSenderIfSkipped(partition);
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

    private void checkLargeRecord(
            ProducerTopicState.Partition partition, ProducerRecord record, long singleBatchBytes) {
        var failure = partition.sizeLimit.check(record, singleBatchBytes, config.compression());
        if (failure.isPresent() && !sender.isSenderThread()) {
            var limit = RecordSizeLimit.fetch(rpc, partition.id, config);
            partition.sizeLimit = limit;
            failure = limit.check(record, singleBatchBytes, config.compression());
        }
        if (failure.isPresent()) {
            throw failure.get();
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
                    "the producer's buffer memory is exhausted, and send() cannot block in a"
                            + " callback");
        }
        sender.wake();
        var buffer = bufferPool.allocate(requiredBytes, deadlineNs);
        if (buffer == null) {
            var failure = sender.lastFailure();
            throw new ClientException.BufferExhausted(
                    "failed to allocate "
                            + requiredBytes
                            + " bytes of producer buffer memory within "
                            + config.maxBlock().toMillis()
                            + " ms; "
                            + bufferPool.usedBytes()
                            + " of "
                            + config.bufferMemoryBytes()
                            + " bytes are held by unacknowledged records"
                            + SenderLoop.describeLastAttempt(failure),
                    failure);
        }
        if (isClosed) {
            bufferPool.deallocate(buffer);
            throw new ClientException.Closed("the producer is closed");
        }
        return buffer;
    }

    /// Wakes the sender loop if it skipped the partition while its lock was held. Must be called
    /// after each release of that lock.
    private void wakeSenderIfSkipped(ProducerTopicState.Partition partition) {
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
                    // A batch may have just filled up, before the linger deadline that the loop is
                    // waiting for.
                    sender.wake();
                }
                return;
            }
            partition.isActive = true;
        } finally {
            partition.lock.unlock();
            wakeSenderIfSkipped(partition);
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
            // Partitions may have been added since the last metadata lookup.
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

    /// Refreshes the partition count after a period without partition count notifications, so that
    /// the next record is not partitioned by a stale count. Skipped while records are pending,
    /// because their responses carry any change.
    private void refreshPartitionCount(ProducerTopicState topic, String name) {
        boolean isIdle = bufferPool.usedBytes() == 0 && !sender.isSenderThread();
        if (isIdle && topic.isStale.compareAndSet(true, false)) {
            try {
                // Use only the partition count. Leaders are looked up when a node becomes reachable
                // again, and this response may be older than that lookup.
                updatePartitionCount(
                        ProtoConverter.partitionCount(
                                refreshRpc.query(
                                        channel -> refreshRpc.describeTopic(channel, name))));
            } catch (ClientException e) {
                LOG.debug(
                        "Failed to refresh the metadata of topic {}; using the cached partition"
                                + " count",
                        name,
                        e);
            }
        }
    }

    private ProducerTopicState describe(String name) {
        if (sender.isSenderThread()) {
            throw new IllegalStateException(
                    "send() cannot wait for topic metadata in a producer callback");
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

    /// Applies the topic changes that the transport reports.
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
            new RecreatedTopicResender(
                            sender.results(),
                            batch,
                            () -> flushBarrier.onBatchCompleted(batch.flushEpoch()))
                    .resend(
                            name,
                            !topic.isExplicitlyTargeted(displaced.partition().partition()),
                            cause,
                            DefaultProducer.this::tryAppendDisplaced);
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
}
