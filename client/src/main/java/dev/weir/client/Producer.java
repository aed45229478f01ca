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
    private static final Duration GLANCE_TIMEOUT = Duration.ofSeconds(1);
    private static final int IN_FLIGHT_MAX = 5;
    // Without sequences only one request at a time keeps the order through a retry.
    private static final int IN_FLIGHT_MAX_UNSEQUENCED = 1;

    private final ProducerConfig config;
    private final Calls calls;

    /// For questions that can do without an answer.
    private final Calls glances;

    private final MemoryPool memory;
    private final FlushGate flushes = new FlushGate();
    private final ProducerWire wire;
    private final SenderLoop loop;
    private final PartitionAccumulator.Settings batching;
    private final Map<String, ProducerTopic> topics = new ConcurrentHashMap<>();
    private final ProducerConnections connections;
    private final Runnable unfollowNodes;
    private final Runnable unfollowClient;
    private volatile boolean isClosed;

    /// @param connections the producer's from here on
    Producer(ProducerConfig config, ConnectionConfig connection, ProducerConnections connections) {
        var nodes = connections.nodes();
        this.config = config;
        this.calls = new Calls(nodes, atLeastOneMs(config.maxBlock()));
        this.glances = new Calls(nodes, GLANCE_TIMEOUT);
        this.memory = new MemoryPool(config.memoryBytes());
        this.wire =
                new ProducerWire(nodes, connection.requestTimeout(), config.acks(), new Topics());
        this.batching =
                new PartitionAccumulator.Settings(
                        config.compression(),
                        config.batchBytes(),
                        config.linger().toNanos(),
                        config.deliveryTimeout().toNanos());
        boolean isAnswered = config.acks() != Acks.NONE;
        var core =
                new ProducerCore<SendCallback>(
                        new ProducerCore.Settings(
                                config.idempotent(),
                                isAnswered,
                                config.idempotent() ? IN_FLIGHT_MAX : IN_FLIGHT_MAX_UNSEQUENCED,
                                connection.requestTimeout().toNanos(),
                                ThreadLocalRandom.current().nextLong()));
        this.connections = connections;
        this.loop = new SenderLoop(core, wire, memory, flushes, isAnswered, connections.thread());
        this.unfollowNodes = wire.followReachability(loop);
        this.unfollowClient = connections.client().whenClosing(() -> close(Duration.ZERO));
    }

    /// Sends a record.
    ///
    /// Blocks while the producer's memory is full or the topic is not known yet, at most for
    /// `maxBlock`. The first record of a partition above [ProducerConfig#MAX_BATCH_BYTES] also
    /// waits for the size limits of the topic and its leader.
    ///
    /// @return fails with a [ClientException]
    /// @throws ClientException if the record was not taken: `MemoryExhausted`, `RecordTooLarge`,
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
        var stamp = record.timestampMs();
        long timestampMs = stamp == null ? System.currentTimeMillis() : stamp;
        var partition = partitionOf(record);
        while (!append(partition, record, timestampMs, callback)) {
            Thread.onSpinWait();
            partition = partitionOf(record);
        }
        if (isClosed) {
            // Closed while this record was on its way in: the loop may have looked here for the
            // last time before.
            loop.awaitEnd(CLOSE_TIMEOUT.toNanos());
            loop.failLeft(partition, new ClientException.Closed("the producer is closed"));
        }
    }

    /// Takes a record whose partition is gone, in a turn: nothing is waited for.
    ///
    /// @throws ClientException if it cannot be taken now
    private boolean place(ProducerRecord record, long timestampMs, SendCallback callback) {
        var partition = topic(record.topic()).partitionOf(record);
        return partition != null && append(partition, record, timestampMs, callback);
    }

    /// @return `false`: the partition is retired
    private boolean append(
            ProducerTopic.Partition partition,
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
            leave(partition);
        }
        if (!isAppended) {
            return appendWithMemory(partition, record, timestampMs, callback);
        }
        if (isActivated) {
            loop.activate(partition);
        }
        return true;
    }

    /// Sends what lingers and waits until every record sent before has been delivered or has
    /// failed; with `acks=none`, until the nodes have it.
    ///
    /// @return `false` if the timeout came first
    public boolean flush(Duration timeout) {
        if (loop.isTurnThread()) {
            throw new IllegalStateException("flush in a callback would wait for itself");
        }
        return flushes.await(System.nanoTime() + timeout.toNanos(), loop::wake);
    }

    /// Takes no more records, waits for those sent before, and fails what is left with `Closed`.
    ///
    /// @return `false` if something was left
    public boolean close(Duration timeout) {
        isClosed = true;
        unfollowNodes.run();
        unfollowClient.run();
        long deadlineNs = System.nanoTime() + timeout.toNanos();
        boolean isFlushed = !loop.isTurnThread() && flushes.await(deadlineNs, loop::wake);
        loop.close(
                new ClientException.Closed(
                        "the producer was closed before the record was acknowledged"));
        loop.awaitEnd(CLOSE_TIMEOUT.toNanos());
        if (loop.isTurnThread()) {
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
        return Optional.ofNullable(loop.lastFailure());
    }

    /// Memory of records without an answer, in bytes.
    long usedMemoryBytes() {
        return memory.usedBytes();
    }

    ProducerCounts counts() {
        return loop.counts();
    }

    /// The slow way: the batch needs memory, which is taken without the partition's lock if it has
    /// to be waited for.
    ///
    /// @return `false`: the partition is retired
    private boolean appendWithMemory(
            ProducerTopic.Partition partition,
            ProducerRecord record,
            long timestampMs,
            SendCallback callback) {
        long aloneBytes =
                RecordBatchBuilder.sizeBytesOfOne(record.key(), record.value(), record.headers());
        if (aloneBytes > ProducerConfig.MAX_BATCH_BYTES) {
            checkLargeRecord(partition, aloneBytes);
        }
        long deadlineNs = System.nanoTime() + config.maxBlock().toNanos();
        byte[] brought = null;
        boolean isAppended = false;
        while (true) {
            int wantedBytes;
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
                wantedBytes = partition.accumulator.memoryWanted((int) aloneBytes);
                if (brought == null || brought.length < wantedBytes) {
                    brought = exchange(brought, wantedBytes);
                }
                if (brought != null) {
                    long epoch = flushes.enter();
                    var spare =
                            partition.accumulator.offerMemory(
                                    brought, (int) aloneBytes, System.nanoTime(), epoch);
                    if (spare != null) {
                        flushes.leave(epoch);
                        memory.giveBack(spare);
                    }
                    brought = null;
                    continue;
                }
            } finally {
                leave(partition);
            }
            brought = waitForMemory(wantedBytes, deadlineNs);
        }
        if (brought != null) {
            memory.giveBack(brought);
        }
        if (isAppended) {
            activate(partition);
        }
        return isAppended;
    }

    private void checkLargeRecord(ProducerTopic.Partition partition, long aloneBytes) {
        var limit = partition.sizeLimit;
        if (aloneBytes > limit.bytes() && !loop.isTurnThread()) {
            limit = RecordSizeLimit.fetch(calls, partition.id, config);
            partition.sizeLimit = limit;
        }
        if (aloneBytes > limit.bytes()) {
            throw new ClientException.RecordTooLarge(aloneBytes, limit.bytes(), limit.remedy());
        }
    }

    private byte @Nullable [] exchange(byte @Nullable [] brought, int wantedBytes) {
        if (brought != null) {
            memory.giveBack(brought);
        }
        return memory.tryTake(wantedBytes);
    }

    private byte[] waitForMemory(int wantedBytes, long deadlineNs) {
        if (loop.isTurnThread()) {
            throw new ClientException.MemoryExhausted(
                    "memory is full, and a callback cannot wait for it");
        }
        loop.wake();
        var memoryTaken = memory.take(wantedBytes, deadlineNs);
        if (memoryTaken == null) {
            var failure = loop.lastFailure();
            throw new ClientException.MemoryExhausted(
                    "no "
                            + wantedBytes
                            + " bytes within "
                            + config.maxBlock().toMillis()
                            + " ms; "
                            + memory.usedBytes()
                            + " of "
                            + config.memoryBytes()
                            + " bytes wait for answers"
                            + SenderLoop.lastAttempt(failure),
                    failure);
        }
        if (isClosed) {
            memory.giveBack(memoryTaken);
            throw new ClientException.Closed("the producer is closed");
        }
        return memoryTaken;
    }

    /// Gives a partition's lock back, and has the turns come if they wanted it meanwhile.
    private void leave(ProducerTopic.Partition partition) {
        partition.lock.unlock();
        if (partition.isMissed) {
            partition.isMissed = false;
            loop.wake();
        }
    }

    private void activate(ProducerTopic.Partition partition) {
        partition.lock.lock();
        try {
            if (partition.isActive) {
                if (partition.isAwaited) {
                    // A batch may have become full just now, which is sooner than the loop expects
                    // one.
                    loop.wake();
                }
                return;
            }
            partition.isActive = true;
        } finally {
            leave(partition);
        }
        loop.activate(partition);
    }

    private ProducerTopic.Partition partitionOf(ProducerRecord record) {
        var topic = topics.get(record.topic());
        if (topic == null || topic.partitionCount() == 0) {
            topic = describe(record.topic());
        } else if (topic.isStale.get()) {
            lookAgain(topic, record.topic());
        }
        var partition = topic.partitionOf(record);
        if (partition == null) {
            // The topic may have grown since it was last looked at.
            partition = describe(record.topic()).partitionOf(record);
        }
        if (partition == null) {
            var named = record.partition();
            throw StatusMapping.unknownPartition(
                    record.topic(),
                    named == null ? "that the partitioner chose" : String.valueOf(named));
        }
        return partition;
    }

    /// After a silence in which no node could say that the topic has changed: else this record
    /// would be placed by an old number of partitions. Not while others wait for answers, which
    /// bring the news.
    private void lookAgain(ProducerTopic topic, String name) {
        boolean isQuiet = memory.usedBytes() == 0 && !loop.isTurnThread();
        if (isQuiet && topic.isStale.compareAndSet(true, false)) {
            try {
                // Only for the number: who leads is said by who is asked for it when a node is
                // back,
                // and this answer may be older.
                learn(
                        Descriptions.partitions(
                                glances.ask(any -> glances.describeTopic(any, name))));
            } catch (ClientException e) {
                LOG.debug("{} is taken to have the partitions that it had", name, e);
            }
        }
    }

    private ProducerTopic describe(String name) {
        if (loop.isTurnThread()) {
            throw new IllegalStateException("a callback cannot wait for a topic's metadata");
        }
        var response = calls.ask(any -> calls.describeTopic(any, name));
        if (response.getTopic().getPartitionsCount() == 0) {
            throw StatusMapping.unknownPartition(name, "any");
        }
        learn(Descriptions.partitions(response));
        wire.postLeaders(loop, response);
        return topic(name);
    }

    private void learn(TopicPartitions topic) {
        var name = topic.getTopic();
        int count = topic.getPartitions();
        if (topic(name).resize(count, topic.getMetadataOffset())) {
            var cause = StatusMapping.gonePartitions(name, count);
            loop.post((core, nowNs) -> core.onPartitions(name, count, cause, nowNs));
        }
    }

    private ProducerTopic topic(String name) {
        return topics.computeIfAbsent(
                name,
                ignored ->
                        new ProducerTopic(
                                name,
                                batching,
                                config.partitioner(),
                                ThreadLocalRandom.current().nextLong()));
    }

    private static Duration atLeastOneMs(Duration duration) {
        return duration.compareTo(Duration.ofMillis(1)) < 0 ? Duration.ofMillis(1) : duration;
    }

    /// What is learnt of topics while records are sent.
    private final class Topics implements ProducerWire.Listener {

        @Override
        public void learned(TopicPartitions topic) {
            learn(topic);
        }

        @Override
        public int partitionCount(String name) {
            var topic = topics.get(name);
            return topic == null ? 0 : topic.partitionCount();
        }

        @Override
        public void deaf() {
            topics.values().forEach(topic -> topic.isStale.set(true));
        }

        @Override
        public void move(ProducerEffect.Displaced<SendCallback> displaced) {
            var batch = displaced.batch();
            var name = displaced.partition().topic();
            memory.forget(batch.memory());
            var topic = topic(name);
            var cause = StatusMapping.toException(displaced.cause());
            new MovedRecords(batch, () -> flushes.leave(batch.flushEpoch()))
                    .send(
                            name,
                            !topic.isNamed(displaced.partition().partition()),
                            cause,
                            Producer.this::place);
        }

        @Override
        public boolean forget(String name) {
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
