// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordFormatException;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// Reads partitions, from any position, committed records only. One thread at a time.
///
/// Nodes push; this side grants them bytes as records are polled, so memory stays within
/// `creditBytes` a node. A broken connection is opened again, during polls, and reading goes on at
/// the next offset.
public final class Reader implements AutoCloseable {

    private final ReaderConfig config;
    private final NodeConnections nodes;
    private final RetryingRpcClient rpc;
    private final BlockingQueue<FetchStreamCall.Event> events = new LinkedBlockingQueue<>();
    private final FetchSubscriptionManager subscriptions;
    private final FetchedBatchDecoder decoder;
    private PartitionFetchState.@Nullable CompletedFetch currentFetch;

    /// Partitions whose kept batches come next.
    private final SequencedSet<PartitionFetchState> resumed = new LinkedHashSet<>();

    private boolean isClosed;

    Reader(
            ReaderConfig config,
            FetchErrorPolicy errorPolicy,
            ConnectionConfig connection,
            NodeConnections nodes) {
        this.config = config;
        this.decoder = new FetchedBatchDecoder(config);
        this.nodes = nodes;
        this.rpc = new RetryingRpcClient(nodes, connection.requestTimeout());
        this.subscriptions = new FetchSubscriptionManager(config, errorPolicy, nodes, events);
    }

    /// Begins to read a partition, or to read it anew from another position.
    public void assign(TopicPartition partition, StartPosition start) {
        dropCurrentFetch(partition);
        subscriptions.assign(partition, start);
    }

    /// Begins to read a topic: every partition that it has, and from their first record those that
    /// it gets. If it is deleted and made again, reading begins anew with the new one.
    ///
    /// @param start in the partitions that there are
    /// @throws ClientException `Refused` if there is no such topic
    public void assign(String topic, StartPosition start) {
        var response = rpc.query(channel -> rpc.describeTopic(channel, topic));
        subscriptions.assignAll(ProtoConverter.partitionCount(response), start);
    }

    /// The same as for any partition of that name, but for one of this very topic.
    void assign(TopicPartition partition, StartPosition start, ByteString topicId) {
        dropCurrentFetch(partition);
        subscriptions.assign(partition, start, topicId);
    }

    /// Stops reading a partition. Records of it that wait are dropped.
    public void unassign(TopicPartition partition) {
        dropCurrentFetch(partition);
        subscriptions.remove(partition);
    }

    /// Hands out nothing of a partition until [#resume]; its position stays. A little is still
    /// fetched and kept, so that a short pause costs nothing: at most `maxPushBytes` and what was
    /// on its way, and `creditBytes` of all that are paused.
    public void pause(TopicPartition partition) {
        var assignment = assignment(partition);
        assignment.setPaused(true);
        if (currentFetch != null && currentFetch.assignment() == assignment) {
            assignment.buffer(currentFetch, true);
            currentFetch = null;
        }
    }

    /// Reads on where a partition was paused.
    public void resume(TopicPartition partition) {
        var assignment = assignment(partition);
        if (assignment.isPaused()) {
            assignment.setPaused(false);
            resumed.add(assignment);
        }
    }

    /// Ends a poll that waits for records, or the next one that would, without any. Any thread.
    public void wakeup() {
        events.add(new FetchStreamCall.Event.Wakeup());
    }

    /// The records of the next batch.
    ///
    /// @param timeout how long to wait for one; a second more while the cluster cannot be reached
    /// @return in offset order, one partition; empty if none came in time
    /// @throws ClientException `Refused` if a partition cannot be read on (its offset is out of
    ///   range, its topic is gone): it is no longer assigned then; `CorruptBatch` at a batch that
    ///   is damaged: reading stands before it, and the next poll tries it again
    public List<ConsumerRecord> poll(Duration timeout) {
        long deadlineNs = System.nanoTime() + timeout.toNanos();
        while (true) {
            var next = nextBatch(deadlineNs);
            if (next.isEmpty()) {
                return List.of();
            }
            var records = takeRecords(next.get());
            if (!records.isEmpty()) {
                return records;
            }
        }
    }

    /// The next batch as it is stored, CRC checked, not decoded: for programs that read much.
    ///
    /// @param timeout how long to wait for one; a second more while the cluster cannot be reached
    /// @return empty if none came in time
    /// @throws ClientException as [#poll]
    public Optional<FetchedBatch> pollBatch(Duration timeout) {
        return nextBatch(System.nanoTime() + timeout.toNanos()).map(this::takeBatch);
    }

    /// Damaged batches that were left out because [ReaderConfig#skipCorrupt] says so. Any thread.
    public long skippedBatches() {
        return decoder.skippedBatches();
    }

    FetchedBatchDecoder decoder() {
        return decoder;
    }

    /// The program gets the batch that came last as it is.
    FetchedBatch takeBatch(FetchedBatch fetched) {
        assignment(fetched.partition()).cursor.advanceTo(fetched.batch().nextOffset());
        return fetched;
    }

    /// The program gets the records of the batch that came last. The position goes no further than
    /// they do.
    List<ConsumerRecord> takeRecords(FetchedBatch fetched) {
        var assignment = assignment(fetched.partition());
        boolean isRead = false;
        try {
            var decoded = decoder.decode(fetched);
            assignment.cursor.advanceTo(decoded.nextOffset());
            var corruption = decoded.corruption();
            if (corruption != null && decoded.records().isEmpty()) {
                throw corruption;
            }
            isRead = corruption == null;
            return decoded.records();
        } finally {
            if (!isRead) {
                resetSubscription(assignment);
            }
        }
    }

    /// The next batch, if there is one before a monotonic time. The position stays before it until
    /// it is taken, by [#takeBatch] or [#takeRecords].
    Optional<FetchedBatch> nextBatch(long deadlineNs) {
        if (isClosed) {
            throw new ClientException.Closed("the reader is closed");
        }
        while (true) {
            var batch = nextBufferedBatch();
            if (batch != null) {
                return Optional.of(batch);
            }
            long nextTaskAtNs = subscriptions.runDueTasks(System.nanoTime());
            long nowNs = System.nanoTime();
            long remainingNs = Math.max(0, Math.min(deadlineNs - nowNs, nextTaskAtNs - nowNs));
            var event = await(Math.min(remainingNs, IdleNodeProber.CHECK_INTERVAL_NS));
            switch (event) {
                case null -> {
                    if (System.nanoTime() - deadlineNs >= 0
                            || Thread.currentThread().isInterrupted()) {
                        return Optional.empty();
                    }
                }
                case FetchStreamCall.Event.Ended(
                                FetchStreamCall stream,
                                ClientException failure) -> {
                    subscriptions.onStreamEnded(stream, failure);
                    if (!GrpcErrorMapper.isRetriable(failure)) {
                        throw failure;
                    }
                }
                case FetchStreamCall.Event.Received(
                                FetchStreamCall stream,
                                FetchResponse response) ->
                        onResponse(stream, response);
                case FetchStreamCall.Event.Wakeup() -> {
                    return Optional.empty();
                }
            }
        }
    }

    /// Offset of the next record that a poll returns; empty until the node has said what the start
    /// position stands for.
    public OptionalLong position(TopicPartition partition) {
        return assignment(partition).cursor.position();
    }

    /// The newest high watermark heard of, exclusive; empty until the first answer.
    public OptionalLong highWatermark(TopicPartition partition) {
        return assignment(partition).cursor.highWatermark();
    }

    /// Records between position and high watermark; empty until both are known.
    public OptionalLong lag(TopicPartition partition) {
        var cursor = assignment(partition).cursor;
        return cursor.position().isPresent() && cursor.highWatermark().isPresent()
                ? OptionalLong.of(
                        Math.max(
                                0,
                                cursor.highWatermark().getAsLong() - cursor.position().getAsLong()))
                : OptionalLong.empty();
    }

    /// High watermarks, asked now.
    public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
        var ends = new HashMap<TopicPartition, Long>();
        for (var partition : partitions) {
            ends.put(partition, offsetFor(partition, StartPosition.LATEST));
        }
        return Map.copyOf(ends);
    }

    /// The offset that a position stands for, asked now.
    public long offsetFor(TopicPartition partition, StartPosition position) {
        var request =
                ListOffsetsRequest.newBuilder()
                        .setTopic(ProtoConverter.topicRef(partition.topic()))
                        .setPartition(partition.partition())
                        .setPosition(ProtoConverter.startPosition(position));
        var assigned = subscriptions.find(partition);
        if (assigned != null && assigned.cursor.leaderEpoch() >= 0) {
            request.setLeaderEpoch(assigned.cursor.leaderEpoch());
        }
        return rpc.queryLeader(
                        partition,
                        leader ->
                                rpc.withAttemptDeadline(FetchServiceGrpc.newBlockingStub(leader))
                                        .listOffsets(request.build()))
                .getOffset();
    }

    @Override
    public void close() {
        isClosed = true;
        subscriptions.close();
        events.clear();
        currentFetch = null;
    }

    private @Nullable FetchedBatch nextBufferedBatch() {
        for (var current = nextFetch(); current != null; current = nextFetch()) {
            var assignment = current.assignment();
            try {
                var batch = current.batches().next();
                long fromOffset = assignment.cursor.position().orElse(batch.baseOffset());
                switch (assignment.cursor.onBatch(batch)) {
                    case DELIVER -> {
                        return new FetchedBatch(assignment.partition, fromOffset, batch);
                    }
                    case SKIP -> {}
                    case CORRUPT ->
                            onCorruptBatch(
                                    assignment,
                                    new ClientException.CorruptBatch(
                                            assignment.partition,
                                            batch.baseOffset(),
                                            OptionalLong.of(batch.nextOffset()),
                                            "its CRC is wrong",
                                            null));
                }
            } catch (RecordFormatException e) {
                onCorruptBatch(
                        assignment,
                        new ClientException.CorruptBatch(
                                assignment.partition,
                                assignment.cursor.position().orElse(0),
                                OptionalLong.empty(),
                                String.valueOf(e.getMessage()),
                                e));
            }
        }
        return null;
    }

    /// The push whose next batch is due: the one in hand, or what was kept of a partition that is
    /// read again.
    private PartitionFetchState.@Nullable CompletedFetch nextFetch() {
        while (currentFetch == null || !currentFetch.batches().hasNext()) {
            if (currentFetch != null) {
                currentFetch.returnCredit();
                currentFetch = null;
            }
            if (resumed.isEmpty()) {
                return null;
            }
            var assignment = resumed.getFirst();
            currentFetch = assignment.isPaused() ? null : assignment.pollBuffered();
            if (currentFetch == null) {
                resumed.removeFirst();
            }
        }
        return currentFetch;
    }

    /// A batch came damaged. What the way did to it is not there the second time.
    private void onCorruptBatch(
            PartitionFetchState assignment, ClientException.CorruptBatch corruption) {
        resetSubscription(assignment);
        boolean isRepeated = assignment.recordCorruptBatch(corruption.offset());
        if (!isRepeated) {
            return;
        }
        if (!decoder.trySkip(corruption)) {
            throw corruption;
        }
        corruption.nextOffset().ifPresent(assignment.cursor::advanceTo);
    }

    /// The leader's own copy is damaged. It has ended the subscription.
    private void onLeaderCorruption(
            PartitionFetchState assignment, ClientException.CorruptBatch corruption) {
        subscriptions.scheduleRetry(assignment);
        if (!decoder.trySkip(corruption)) {
            throw corruption;
        }
        corruption.nextOffset().ifPresent(assignment.cursor::advanceTo);
    }

    /// Gives up a subscription that sent nonsense; the next poll subscribes again at the same
    /// position.
    private void resetSubscription(PartitionFetchState assignment) {
        dropCurrentFetch(assignment.partition);
        assignment.clearBuffered();
        assignment.sendUnsubscribe();
        subscriptions.scheduleRetry(assignment);
    }

    private void dropCurrentFetch(TopicPartition partition) {
        if (currentFetch != null && currentFetch.assignment().partition.equals(partition)) {
            currentFetch.returnCredit();
            currentFetch = null;
        }
    }

    private FetchStreamCall.@Nullable Event await(long remainingNs) {
        try {
            return events.poll(remainingNs, TimeUnit.NANOSECONDS);
        } catch (InterruptedException ignored) {
            Thread.currentThread().interrupt();
            return null;
        }
    }

    private void onResponse(FetchStreamCall stream, FetchResponse response) {
        if (response.hasTopicPartitions()) {
            subscriptions.onPartitionCount(response.getTopicPartitions());
            return;
        }
        var assignment = subscriptions.find(response.getSubscriptionId());
        if (assignment == null) {
            // Pushed before an unsubscription arrived: its bytes are free again.
            stream.onConsumed(response.getRecordBatches().size());
            return;
        }
        if (response.hasError() && !GrpcErrorMapper.isOk(response.getError())) {
            var failure = GrpcErrorMapper.toException(response.getError());
            if (GrpcErrorMapper.isCorruptBatch(failure) && assignment.replica.address().isEmpty()) {
                onLeaderCorruption(
                        assignment, GrpcErrorMapper.toCorruptBatch(assignment.partition, failure));
            } else if (GrpcErrorMapper.isUnknownTopic(failure)) {
                // A leader may not know a new topic yet; whether it is there at all is said by who
                // is asked for the leader next.
                subscriptions.scheduleRetry(assignment);
            } else {
                subscriptions.onFetchError(assignment, failure);
            }
            return;
        }
        if (response.hasPreferredReadReplica()) {
            subscriptions.switchToReplica(assignment, response.getPreferredReadReplica());
            return;
        }
        assignment.onSuccess();
        nodes.pendingAttempts().end(assignment);
        assignment.cursor.onResponse(
                response.getHighWatermark(),
                response.getLeaderEpoch(),
                response.hasStartOffset()
                        ? OptionalLong.of(response.getStartOffset())
                        : OptionalLong.empty());
        int sizeBytes = response.getRecordBatches().size();
        if (sizeBytes > 0) {
            var batches = RecordBatches.in(ByteStrings.unwrap(response.getRecordBatches()));
            var next =
                    new PartitionFetchState.CompletedFetch(
                            assignment, stream, batches.iterator(), sizeBytes, true);
            if (!assignment.isPaused()) {
                currentFetch = next;
            } else if (subscriptions.bufferedBytes() + sizeBytes > config.creditBytes()) {
                // Many are paused: all together they may keep no more than a node may send.
                next.returnCredit();
                subscriptions.resubscribeNow(assignment);
            } else if (assignment.buffer(next, false) >= config.maxPushBytes()) {
                subscriptions.suspend(assignment);
            }
        }
    }

    private PartitionFetchState assignment(TopicPartition partition) {
        var assignment = subscriptions.find(partition);
        if (assignment == null) {
            throw new IllegalArgumentException(partition + " is not assigned");
        }
        return assignment;
    }
}
