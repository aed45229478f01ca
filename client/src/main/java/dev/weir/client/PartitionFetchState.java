// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.Subscribe;
import dev.weir.api.v1.TopicRef;
import dev.weir.client.core.FetchPosition;
import dev.weir.client.core.RetryBackoff;
import dev.weir.record.RecordBatch;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.OptionalLong;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/// One partition that a reader was assigned: where it stands, and the subscription that brings what
/// follows. The reader's own.
final class PartitionFetchState {

    /// Batches that came together and are yet to be polled.
    ///
    /// @param holdsCredit whether the node may send as many bytes again once they are polled; else
    ///   it may already
    record CompletedFetch(
            PartitionFetchState assignment,
            FetchStreamCall stream,
            Iterator<RecordBatch> batches,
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

    /// Of the topic that is read, not of one made anew under its name; empty: not known yet.
    private ByteString topicId;

    /// When the topic had that id, as a metadata offset.
    private long topicMetadataOffset;

    /// Where it is subscribed; `null`: nowhere, until [#subscribeAtNs].
    private @Nullable FetchStreamCall stream;

    private int subscriptionId;

    /// When something of it came last, or was last missed.
    private long lastReceivedNs = System.nanoTime();

    /// Where a batch came damaged last; -1: nowhere.
    private long corruptOffset = -1;

    /// The leader could not be reached: another node forwards.
    private boolean isForwarded;

    private long subscribeAtNs = System.nanoTime();

    /// Whether nothing of it is wanted now.
    private boolean isPaused;

    /// What came before or during a pause, in order.
    private final Deque<CompletedFetch> buffered = new ArrayDeque<>();

    private long bufferedBytes;

    /// @param topicId the ID of the topic to read; empty for whichever topic has the name now
    /// @param previous the state that this one replaces after a seek, if any. Its pause is carried
    ///   over, and so is its leader epoch if the topic is the same
    /// @param rack where the reader runs; empty: leaders serve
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

    /// Puts a push aside, and lets the node send for other partitions.
    ///
    /// @param isFirst whether it comes before what is kept already
    /// @return bytes that are kept now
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

    /// The first push that was put aside.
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

    /// Whether a subscription is missing.
    boolean needsSubscription() {
        return stream == null && !isPaused && buffered.isEmpty();
    }

    /// The subscription is over; another one is due after a while.
    void scheduleRetry() {
        long nowNs = System.nanoTime();
        replica.clear(nowNs);
        stream = null;
        subscribeAtNs = nowNs + TimeUnit.MILLISECONDS.toNanos(backoff.nextDelayMs());
    }

    /// The subscription is given up for a better one, due now.
    void resubscribeNow() {
        sendUnsubscribe();
        stream = null;
        subscribeAtNs = System.nanoTime();
    }

    /// A node answered as it should.
    void onSuccess() {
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

    /// Goes on where reading stands, or begins.
    ///
    /// @param partitionCount how many the reader takes the topic to have, if it reads them all;
    ///   else 0
    Subscribe buildSubscribe(int id, int maxPushBytes, int partitionCount) {
        subscriptionId = id;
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
                        .setMaxBytes(maxPushBytes);
        if (partitionCount > 0) {
            subscribe.setTopicPartitions(partitionCount);
        }
        if (cursor.leaderEpoch() >= 0) {
            subscribe.setLeaderEpoch(cursor.leaderEpoch());
        }
        replica.addTo(subscribe, System.nanoTime());
        return subscribe.build();
    }
}
