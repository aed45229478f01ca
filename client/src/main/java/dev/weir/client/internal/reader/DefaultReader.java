// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.ErrorReasons;
import dev.weir.client.FetchedBatch;
import dev.weir.client.IsolationLevel;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.RetryPolicy;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.connection.NodeConnections;
import dev.weir.client.internal.core.FetchPosition;
import dev.weir.client.internal.core.OffsetAndEpoch;
import dev.weir.client.internal.rpc.LeaderAddressCache;
import dev.weir.client.internal.rpc.ProtoConverter;
import dev.weir.client.internal.rpc.RetryingRpcClient;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFilter;
import dev.weir.record.RecordFormatException;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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

/// Implements [Reader]. Fetch streams put their responses in a queue, which the polling thread
/// processes. All other state is confined to that thread.
public final class DefaultReader implements Reader {

    private static final Logger LOG = LoggerFactory.getLogger(DefaultReader.class);

    private final ReaderConfig config;
    private final NodeConnections nodes;
    private final RetryingRpcClient rpc;
    private final BlockingQueue<FetchStreamCall.Event> events = new LinkedBlockingQueue<>();
    private final FetchSubscriptionManager subscriptions;
    private final FetchedBatchDecoder decoder;
    private PartitionFetchState.@Nullable CompletedFetch currentFetch;

    /// Resumed partitions, whose buffered batches are returned before any new response.
    private final SequencedSet<PartitionFetchState> resumed = new LinkedHashSet<>();

    private boolean isClosed;

    public DefaultReader(
            ReaderConfig config,
            FetchErrorPolicy errorPolicy,
            ConnectionConfig connection,
            NodeConnections nodes) {
        this.config = config;
        this.decoder = new FetchedBatchDecoder(config);
        this.nodes = nodes;
        this.rpc =
                new RetryingRpcClient(
                        nodes,
                        connection.requestTimeout(),
                        new LeaderAddressCache(System::nanoTime));
        this.subscriptions = new FetchSubscriptionManager(config, errorPolicy, nodes, events);
    }

    @Override
    public void assign(TopicPartition partition, StartPosition start) {
        dropCurrentFetch(partition);
        subscriptions.assign(partition, start);
    }

    @Override
    public void assign(String topic, StartPosition start) {
        var response = rpc.query(channel -> rpc.describeTopic(channel, topic));
        subscriptions.assignAll(ProtoConverter.partitionCount(response), start);
    }

    /// Assigns a partition of the topic with the given ID, and not of another topic with the same
    /// name.
    public void assign(TopicPartition partition, StartPosition start, ByteString topicId) {
        dropCurrentFetch(partition);
        subscriptions.assign(partition, start, topicId);
    }

    /// Starts reading a partition at a committed offset. The leader first validates it with its
    /// epoch, if it has one.
    public void assign(TopicPartition partition, OffsetAndEpoch committed, ByteString topicId) {
        assign(partition, StartPosition.at(committed.offset()), topicId);
        assignment(partition).cursor.assumeEpoch(committed.leaderEpoch());
    }

    /// Like [#assign(TopicPartition, StartPosition, ByteString)], but an offset that this reader
    /// has passed keeps its leader epoch, so that the leader validates it.
    public void seek(TopicPartition partition, StartPosition start, ByteString topicId) {
        var previous = subscriptions.find(partition);
        assign(partition, start, topicId);
        if (previous != null) {
            assignment(partition).cursor.inheritEpochs(previous.cursor);
        }
    }

    /// Moves an assigned partition back to an offset that this reader has passed.
    public void rewind(TopicPartition partition, long offset) {
        seek(partition, StartPosition.at(offset), assignment(partition).topicId());
    }

    /// Returns the position of an assigned partition, with its leader epochs.
    public FetchPosition cursor(TopicPartition partition) {
        return assignment(partition).cursor;
    }

    @Override
    public void unassign(TopicPartition partition) {
        dropCurrentFetch(partition);
        subscriptions.remove(partition);
    }

    @Override
    public void pause(TopicPartition partition) {
        var assignment = assignment(partition);
        assignment.setPaused(true);
        if (currentFetch != null && currentFetch.assignment() == assignment) {
            assignment.buffer(currentFetch, true);
            currentFetch = null;
        }
    }

    @Override
    public void resume(TopicPartition partition) {
        var assignment = assignment(partition);
        if (assignment.isPaused()) {
            assignment.setPaused(false);
            resumed.add(assignment);
        }
    }

    @Override
    public void wakeup() {
        events.add(new FetchStreamCall.Event.Wakeup());
    }

    @Override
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

    @Override
    public Optional<FetchedBatch> pollBatch(Duration timeout) {
        return nextBatch(System.nanoTime() + timeout.toNanos()).map(this::takeBatch);
    }

    @Override
    public long skippedBatches() {
        return decoder.skippedBatches();
    }

    public FetchedBatchDecoder decoder() {
        return decoder;
    }

    /// Advances the position past the batch from [#nextBatch] and returns it undecoded.
    public FetchedBatch takeBatch(FetchedBatch fetched) {
        assignment(fetched.partition())
                .cursor
                .advanceTo(fetched.batch().nextOffset(), fetched.batch().leaderEpoch());
        return fetched;
    }

    /// Decodes the batch from [#nextBatch] and advances the position only past the records that
    /// could be decoded.
    public List<ConsumerRecord> takeRecords(FetchedBatch fetched) {
        var assignment = assignment(fetched.partition());
        boolean isRead = false;
        try {
            var decoded = decoder.decode(fetched);
            assignment.cursor.advanceTo(decoded.nextOffset(), fetched.batch().leaderEpoch());
            var corruption = decoded.corruption();
            if (corruption != null && decoded.records().isEmpty()) {
                throw corruption;
            }
            isRead = corruption == null;
            if (isRead) {
                skipTrailingMarkers(assignment);
            }
            return decoded.records();
        } finally {
            if (!isRead) {
                resetSubscription(assignment);
            }
        }
    }

    /// Advances the position past the markers that follow the records just taken, so that a commit
    /// after processing these records leaves no lag.
    private void skipTrailingMarkers(PartitionFetchState assignment) {
        if (currentFetch == null || currentFetch.assignment() != assignment) {
            return;
        }
        var batches = currentFetch.batches();
        for (var batch = batches.skipIfWithoutRecords();
                batch != null;
                batch = batches.skipIfWithoutRecords()) {
            assignment.cursor.advanceTo(batch.nextOffset(), batch.leaderEpoch());
        }
    }

    /// Returns the next batch, or empty if none arrives before `deadlineNs`, a `System.nanoTime()`
    /// value. The position does not advance until [#takeBatch] or [#takeRecords] is called.
    public Optional<FetchedBatch> nextBatch(long deadlineNs) {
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
                    if (!RetryPolicy.isRetriable(failure)) {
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

    @Override
    public OptionalLong position(TopicPartition partition) {
        return assignment(partition).cursor.position();
    }

    @Override
    public OptionalLong highWatermark(TopicPartition partition) {
        return assignment(partition).cursor.highWatermark();
    }

    @Override
    public OptionalLong lastStableOffset(TopicPartition partition) {
        return assignment(partition).cursor.lastStableOffset();
    }

    @Override
    public OptionalLong lag(TopicPartition partition) {
        var position = position(partition);
        var end =
                config.isolationLevel() == IsolationLevel.READ_COMMITTED
                        ? lastStableOffset(partition)
                        : highWatermark(partition);
        return position.isPresent() && end.isPresent()
                ? OptionalLong.of(Math.max(0, end.getAsLong() - position.getAsLong()))
                : OptionalLong.empty();
    }

    @Override
    public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
        var ends = new HashMap<TopicPartition, Long>();
        for (var partition : partitions) {
            ends.put(partition, endOffset(partition));
        }
        return Map.copyOf(ends);
    }

    @Override
    public long endOffset(TopicPartition partition) {
        return listOffset(partition, StartPosition.LATEST, IsolationLevel.READ_UNCOMMITTED);
    }

    @Override
    public long offsetFor(TopicPartition partition, StartPosition position) {
        return listOffset(partition, position, config.isolationLevel());
    }

    private long listOffset(
            TopicPartition partition, StartPosition position, IsolationLevel isolationLevel) {
        var request =
                ListOffsetsRequest.newBuilder()
                        .setTopic(ProtoConverter.topicRef(partition.topic()))
                        .setPartition(partition.partition())
                        .setPosition(ProtoConverter.startPosition(position))
                        .setIsolationLevel(ProtoConverter.isolationLevel(isolationLevel));
        var assigned = subscriptions.find(partition);
        if (assigned != null && assigned.cursor.leaderEpoch() >= 0) {
            request.setLeaderEpoch(assigned.cursor.leaderEpoch());
        }
        return rpc.queryLeader(
                        partition,
                        leader ->
                                FetchServiceGrpc.newBlockingStub(leader)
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
                        return FetchedBatch.of(assignment.partition, fromOffset, batch);
                    }
                    case DELIVER_OFFSETS -> {
                        var empty = RecordBatch.at(RecordBatchFilter.placeholderFor(batch), 0);
                        return FetchedBatch.of(assignment.partition, fromOffset, empty);
                    }
                    case SKIP -> {}
                    case CORRUPT ->
                            onCorruptBatch(
                                    assignment,
                                    new ClientException.CorruptBatch(
                                            assignment.partition,
                                            batch.baseOffset(),
                                            OptionalLong.of(batch.nextOffset()),
                                            "CRC mismatch",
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

    /// Returns the response that holds the next batch: the current one, or else a buffered response
    /// of a resumed partition.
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

    /// Handles a batch that arrived corrupt. It is fetched once more before it is reported, because
    /// corruption in transit is unlikely to recur.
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

    /// Handles a corrupt batch in the leader's log. The leader has already ended the subscription.
    private void onLeaderCorruption(
            PartitionFetchState assignment, ClientException.CorruptBatch corruption) {
        subscriptions.scheduleRetry(assignment);
        if (!decoder.trySkip(corruption)) {
            throw corruption;
        }
        corruption.nextOffset().ifPresent(assignment.cursor::advanceTo);
    }

    /// Ends a subscription that delivered invalid data. A later poll subscribes again at the same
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
            // The node sent this before it received the unsubscribe request, so only return the
            // credit.
            stream.onConsumed(response.getRecordBatches().size());
            return;
        }
        if (response.hasError() && !GrpcErrorMapper.isOk(response.getError())) {
            var failure = GrpcErrorMapper.toException(response.getError());
            if (GrpcErrorMapper.isCorruptBatch(failure) && assignment.replica.address().isEmpty()) {
                onLeaderCorruption(
                        assignment, GrpcErrorMapper.toCorruptBatch(assignment.partition, failure));
            } else if (GrpcErrorMapper.isUnknownTopic(failure)) {
                // A leader with stale metadata may not have a new topic yet. The following leader
                // lookup determines whether the topic exists.
                subscriptions.scheduleRetry(assignment);
            } else if (failure.reason().equals(ErrorReasons.OFFSET_OUT_OF_RANGE)
                    && assignment.isNextResponseUnvalidated()) {
                // A new leader may have a shorter log. If not, the error is repeated.
                subscriptions.revalidate(assignment);
            } else {
                subscriptions.onFetchError(assignment, failure);
            }
            return;
        }
        if (response.hasPreferredReadReplica()) {
            subscriptions.switchToReplica(assignment, response.getPreferredReadReplica());
            return;
        }
        if (response.getLeaderEpoch() > assignment.cursor.leaderEpoch()
                && assignment.isNextResponseUnvalidated()) {
            stream.onConsumed(response.getRecordBatches().size());
            subscriptions.revalidate(assignment);
            return;
        }
        if (response.hasStartOffset()) {
            rewindIfDiverged(assignment, response.getStartOffset());
        }
        assignment.onSuccess();
        nodes.pendingAttempts().onFetched(assignment, !response.getRecordBatches().isEmpty());
        assignment.cursor.onResponse(
                response.getHighWatermark(),
                response.getLeaderEpoch(),
                response.hasStartOffset()
                        ? OptionalLong.of(response.getStartOffset())
                        : OptionalLong.empty());
        if (response.hasStartOffset()) {
            assignment.cursor.assumeEpoch(response.getLeaderEpoch());
        }
        assignment.cursor.onLastStableOffset(response.getLastStableOffset());
        int sizeBytes = response.getRecordBatches().size();
        if (sizeBytes > 0) {
            var batches = new ResponseBatches(ByteStrings.unwrap(response.getRecordBatches()));
            var next =
                    new PartitionFetchState.CompletedFetch(
                            assignment, stream, batches, sizeBytes, true);
            if (!assignment.isPaused()) {
                currentFetch = next;
            } else if (subscriptions.bufferedBytes() + sizeBytes > config.creditBytes()) {
                // All paused partitions together may buffer at most creditBytes.
                next.returnCredit();
                subscriptions.resubscribeNow(assignment);
            } else if (assignment.buffer(next, false) >= config.maxPushBytes()) {
                subscriptions.suspend(assignment);
            }
        }
    }

    /// Follows the start offset of a subscription. There are no batches to discard, because a
    /// partition subscribes only when it has none buffered.
    private static void rewindIfDiverged(PartitionFetchState assignment, long startOffset) {
        long position = assignment.cursor.position().orElse(startOffset);
        if (assignment.cursor.rewindIfDiverged(startOffset)) {
            LOG.warn(
                    "{} has lost records that were already read; moving back from offset {} to"
                            + " offset {}, where its log diverged",
                    assignment.partition,
                    position,
                    startOffset);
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
