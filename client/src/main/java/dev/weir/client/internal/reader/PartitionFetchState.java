// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.Subscribe;
import dev.weir.api.v1.TopicRef;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.core.FetchPosition;
import dev.weir.client.internal.core.RetryBackoff;
import dev.weir.client.internal.rpc.ProtoConverter;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/// The fetch state of one partition assigned to a [Reader]: its position, its current subscription
/// on a fetch stream, its retry backoff, and the batches buffered while it is paused.
///
/// Not thread-safe: used by the polling thread.
final class PartitionFetchState {

    /// The batches of one fetch response that have not been polled yet.
    ///
    /// @param holdsCredit whether their flow-control credit has yet to be returned to the node
    record CompletedFetch(
            PartitionFetchState assignment,
            FetchStreamCall stream,
            ResponseBatches batches,
            int sizeBytes,
            boolean holdsCredit) {

        void returnCredit() {
            if (holdsCredit) {
                stream.onConsumed(sizeBytes);
            }
        }
    }

    final TopicPartition partition;
    final FetchPosition cursor;
    final PreferredReadReplicaState replica;
    private final StartPosition start;
    private final RetryBackoff backoff =
            RetryBackoff.forLeaders(ThreadLocalRandom.current().nextLong());

    /// The ID of the topic being read, which distinguishes it from a re-created topic with the same
    /// name. Empty until it is known.
    private ByteString topicId;

    /// The highest metadata offset at which the topic was seen with `topicId`.
    private long topicMetadataOffset;

    /// The stream that carries the subscription, or `null` if there is none. The next attempt is
    /// then due at [#subscribeAtNs].
    private @Nullable FetchStreamCall stream;

    private int subscriptionId;

    /// Whether the current subscription has had a successful response.
    private boolean isStarted;

    /// The time of the last response or the last idle timeout.
    private long lastReceivedNs = System.nanoTime();

    /// The offset of the last corrupt batch received, or -1.
    private long corruptOffset = -1;

    /// Whether another node forwards the subscription because the leader was unreachable.
    private boolean isForwarded;

    private long subscribeAtNs = System.nanoTime();

    private boolean isPaused;

    /// The unpolled responses that arrived before or during a pause, in offset order.
    private final Deque<CompletedFetch> buffered = new ArrayDeque<>();

    private long bufferedBytes;

    /// @param topicId the ID of the topic to read; empty for whichever topic has the name now
    /// @param previous the state that this one replaces after a seek, if any. Its pause is carried
    ///   over, and so is its leader epoch if the topic is the same
    /// @param rack the reader's rack, or empty to always fetch from the leader
    PartitionFetchState(
            TopicPartition partition,
            StartPosition start,
            ByteString topicId,
            @Nullable PartitionFetchState previous,
            String rack) {
        this.replica = new PreferredReadReplicaState(rack, System.nanoTime());
        this.partition = partition;
        this.start = start;
        var known =
                start instanceof StartPosition.AtOffset(long offset)
                        ? OptionalLong.of(offset)
                        : OptionalLong.empty();
        int leaderEpoch =
                previous == null || !previous.topicId.equals(topicId)
                        ? FetchPosition.NO_EPOCH
                        : previous.cursor.leaderEpoch();
        this.cursor = new FetchPosition(known, leaderEpoch);
        this.topicId = topicId;
        this.topicMetadataOffset = previous == null ? 0 : previous.topicMetadataOffset;
        this.isPaused = previous != null && previous.isPaused;
    }

    ByteString topicId() {
        return topicId;
    }

    /// Returns whether metadata describes the topic that is being read. If the topic's ID is not
    /// known yet, the given one is adopted.
    boolean observeTopic(ByteString id, long metadataOffset) {
        if (topicId.isEmpty()) {
            topicId = id;
        }
        boolean isSame = topicId.equals(id);
        if (isSame) {
            topicMetadataOffset = Math.max(topicMetadataOffset, metadataOffset);
        }
        return isSame;
    }

    /// Returns whether metadata at this offset is older than the metadata that showed the topic.
    boolean isStaleMetadata(long metadataOffset) {
        return metadataOffset < topicMetadataOffset;
    }

    /// Returns the fetch stream that the partition is subscribed on, or `null` if there is none.
    @Nullable FetchStreamCall stream() {
        return stream;
    }

    int subscriptionId() {
        return subscriptionId;
    }

    /// Returns the `System.nanoTime()` at which the next attempt to subscribe is due.
    long subscribeAtNs() {
        return subscribeAtNs;
    }

    /// Returns whether the current subscription goes through a node that forwards to the leader.
    boolean hasForwardedSubscription() {
        return isForwarded && stream != null;
    }

    boolean isPaused() {
        return isPaused;
    }

    void setPaused(boolean isPaused) {
        this.isPaused = isPaused;
    }

    /// Returns whether nothing has arrived for longer than `timeoutNs`. If so, the timer restarts.
    boolean checkIdleTimeout(long nowNs, long timeoutNs) {
        if (nowNs - lastReceivedNs <= timeoutNs) {
            return false;
        }
        lastReceivedNs = nowNs;
        return true;
    }

    /// Records the offset of a corrupt batch, and returns whether the previous corrupt batch had
    /// the same offset.
    boolean recordCorruptBatch(long offset) {
        boolean isRepeated = corruptOffset == offset;
        corruptOffset = offset;
        return isRepeated;
    }

    /// Buffers a response and returns its credit, so that the node can keep sending other
    /// partitions.
    ///
    /// @param isFirst whether the response precedes those already buffered
    /// @return the number of bytes now buffered for this partition
    long buffer(CompletedFetch fetch, boolean isFirst) {
        fetch.returnCredit();
        var released =
                new CompletedFetch(this, fetch.stream, fetch.batches, fetch.sizeBytes, false);
        if (isFirst) {
            buffered.addFirst(released);
        } else {
            buffered.addLast(released);
        }
        bufferedBytes += fetch.sizeBytes;
        return bufferedBytes;
    }

    /// Removes and returns the oldest buffered response, or `null` if there is none.
    @Nullable CompletedFetch pollBuffered() {
        var fetch = buffered.poll();
        bufferedBytes -= fetch == null ? 0 : fetch.sizeBytes;
        return fetch;
    }

    long bufferedBytes() {
        return bufferedBytes;
    }

    void clearBuffered() {
        buffered.clear();
        bufferedBytes = 0;
    }

    /// Returns whether the next response may come from a log that has lost records below what this
    /// reader has received. Only a leader checks that, and only when a subscription starts.
    boolean isNextResponseUnvalidated() {
        boolean canDiverge = cursor.lastFetchedEpoch() >= 0 || !buffered.isEmpty();
        return canDiverge && (isStarted || !replica.address().isEmpty());
    }

    /// Returns whether the partition has no subscription and is ready for one.
    boolean needsSubscription() {
        return stream == null && !isPaused && buffered.isEmpty();
    }

    /// Clears the ended subscription and schedules a new one after a backoff.
    void scheduleRetry() {
        long nowNs = System.nanoTime();
        replica.clear(nowNs);
        stream = null;
        subscribeAtNs = nowNs + TimeUnit.MILLISECONDS.toNanos(backoff.nextDelayMs());
    }

    /// Postpones a scheduled retry so that it happens no sooner than `delayMs` from now.
    void postponeRetry(long delayMs) {
        long earliestNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delayMs);
        if (earliestNs - subscribeAtNs > 0) {
            subscribeAtNs = earliestNs;
        }
    }

    /// Ends the current subscription and makes a new one due immediately.
    void resubscribeNow() {
        sendUnsubscribe();
        stream = null;
        subscribeAtNs = System.nanoTime();
    }

    /// Resets the idle timer and the backoff after a successful response.
    void onSuccess() {
        isStarted = true;
        lastReceivedNs = System.nanoTime();
        backoff.reset();
        replica.onSuccess();
    }

    /// Records the stream that the next subscription uses.
    ///
    /// @param isForwarded whether its node forwards to the leader
    void attachTo(FetchStreamCall stream, boolean isForwarded) {
        this.stream = stream;
        this.isForwarded = isForwarded;
    }

    /// Asks the node, if there is one, to end the current subscription.
    void sendUnsubscribe() {
        if (stream != null) {
            stream.unsubscribe(subscriptionId);
        }
    }

    /// Builds a subscription that starts at the current position, or at the start position if that
    /// has not been resolved yet.
    ///
    /// @param partitionCount the topic's partition count as known to the reader if the whole topic
    ///   is assigned, otherwise 0
    Subscribe buildSubscribe(int id, ReaderConfig config, int partitionCount) {
        subscriptionId = id;
        isStarted = false;
        var position = cursor.position();
        var from = position.isPresent() ? StartPosition.at(position.getAsLong()) : start;
        var subscribe =
                Subscribe.newBuilder()
                        .setSubscriptionId(id)
                        .setTopic(
                                topicId.isEmpty()
                                        ? ProtoConverter.topicRef(partition.topic())
                                        : TopicRef.newBuilder().setId(topicId).build())
                        .setPartition(partition.partition())
                        .setStart(ProtoConverter.startPosition(from))
                        .setMaxBytes(config.maxPushBytes())
                        .setIsolationLevel(ProtoConverter.isolationLevel(config.isolationLevel()));
        if (partitionCount > 0) {
            subscribe.setTopicPartitions(partitionCount);
        }
        if (cursor.leaderEpoch() >= 0) {
            subscribe.setLeaderEpoch(cursor.leaderEpoch());
        }
        if (cursor.lastFetchedEpoch() >= 0) {
            subscribe.setLastFetchedEpoch(cursor.lastFetchedEpoch());
        }
        replica.addTo(subscribe, System.nanoTime());
        return subscribe.build();
    }
}
