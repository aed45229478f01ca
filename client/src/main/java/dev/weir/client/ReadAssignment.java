// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.Subscribe;
import dev.weir.api.v1.TopicRef;
import dev.weir.client.core.ReadCursor;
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
final class ReadAssignment {

    /// Batches that came together and are yet to be polled.
    ///
    /// @param isOwed whether the node may send as many bytes again once they are polled; else it
    ///   may already
    record Push(
            ReadAssignment assignment,
            FetchCall call,
            Iterator<RecordBatch> batches,
            int sizeBytes,
            boolean isOwed) {

        void giveBack() {
            if (isOwed) {
                call.consumed(sizeBytes);
            }
        }
    }

    final TopicPartition partition;
    final ReadCursor cursor;
    final ReplicaChoice replica;
    private final StartPosition start;
    private final RetryBackoff backoff =
            RetryBackoff.forLeaders(ThreadLocalRandom.current().nextLong());

    /// Of the topic that is read, not of one made anew under its name; empty: not known yet.
    private ByteString topicId;

    /// When the topic had that id, as a metadata offset.
    private long topicSeenAt;

    /// Where it is subscribed; `null`: nowhere, until [#subscribeAtNs].
    private @Nullable FetchCall call;

    private int subscriptionId;

    /// When something of it came last, or was last missed.
    private long heardAtNs = System.nanoTime();

    /// Where a batch came damaged last; -1: nowhere.
    private long damagedOffset = -1;

    /// The leader could not be reached: another node forwards.
    private boolean isDetour;

    private long subscribeAtNs = System.nanoTime();

    /// Whether nothing of it is wanted now.
    private boolean isPaused;

    /// What came before or during a pause, in order.
    private final Deque<Push> kept = new ArrayDeque<>();

    private long keptBytes;

    /// @param topicId the ID of the topic to read; empty for whichever topic has the name now
    /// @param previous the state that this one replaces after a seek, if any. Its pause is carried
    ///   over, and so is its leader epoch if the topic is the same
    /// @param rack where the reader runs; empty: leaders serve
    ReadAssignment(
            TopicPartition partition,
            StartPosition start,
            ByteString topicId,
            @Nullable ReadAssignment previous,
            String rack) {
        this.replica = new ReplicaChoice(rack, System.nanoTime());
        this.partition = partition;
        this.start = start;
        var known =
                start instanceof StartPosition.AtOffset(long offset)
                        ? OptionalLong.of(offset)
                        : OptionalLong.empty();
        int leaderEpoch =
                previous == null || !previous.topicId.equals(topicId)
                        ? ReadCursor.NO_EPOCH
                        : previous.cursor.leaderEpoch();
        this.cursor = new ReadCursor(known, leaderEpoch);
        this.topicId = topicId;
        this.topicSeenAt = previous == null ? 0 : previous.topicSeenAt;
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
            topicSeenAt = Math.max(topicSeenAt, metadataOffset);
        }
        return isSame;
    }

    /// Returns whether metadata at this offset is older than the metadata that showed the topic.
    boolean isStaleMetadata(long metadataOffset) {
        return metadataOffset < topicSeenAt;
    }

    /// Returns the fetch stream that the partition is subscribed on, or `null` if there is none.
    @Nullable FetchCall call() {
        return call;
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
        return isDetour && call != null;
    }

    boolean isPaused() {
        return isPaused;
    }

    void setPaused(boolean isPaused) {
        this.isPaused = isPaused;
    }

    /// Returns whether nothing has arrived for longer than `timeoutNs`. If so, the timer restarts.
    boolean checkIdleTimeout(long nowNs, long timeoutNs) {
        if (nowNs - heardAtNs <= timeoutNs) {
            return false;
        }
        heardAtNs = nowNs;
        return true;
    }

    /// Records the offset of a corrupt batch, and returns whether the previous corrupt batch had
    /// the same offset.
    boolean recordCorruptBatch(long offset) {
        boolean isRepeated = damagedOffset == offset;
        damagedOffset = offset;
        return isRepeated;
    }

    /// Puts a push aside, and lets the node send for other partitions.
    ///
    /// @param isFirst whether it comes before what is kept already
    /// @return bytes that are kept now
    long keep(Push push, boolean isFirst) {
        push.giveBack();
        var free = new Push(this, push.call, push.batches, push.sizeBytes, false);
        if (isFirst) {
            kept.addFirst(free);
        } else {
            kept.addLast(free);
        }
        keptBytes += push.sizeBytes;
        return keptBytes;
    }

    /// The first push that was put aside.
    @Nullable Push takeKept() {
        var push = kept.poll();
        keptBytes -= push == null ? 0 : push.sizeBytes;
        return push;
    }

    long keptBytes() {
        return keptBytes;
    }

    void dropKept() {
        kept.clear();
        keptBytes = 0;
    }

    /// Whether a subscription is missing.
    boolean isToSubscribe() {
        return call == null && !isPaused && kept.isEmpty();
    }

    /// The subscription is over; another one is due after a while.
    void again() {
        long nowNs = System.nanoTime();
        replica.over(nowNs);
        call = null;
        subscribeAtNs = nowNs + TimeUnit.MILLISECONDS.toNanos(backoff.nextDelayMs());
    }

    /// The subscription is given up for a better one, due now.
    void moveOn() {
        sendUnsubscribe();
        call = null;
        subscribeAtNs = System.nanoTime();
    }

    /// A node answered as it should.
    void succeeded() {
        heardAtNs = System.nanoTime();
        backoff.reset();
        replica.succeeded();
    }

    /// Records the stream that the next subscription uses.
    ///
    /// @param isDetour whether its node forwards to the leader
    void attachTo(FetchCall call, boolean isDetour) {
        this.call = call;
        this.isDetour = isDetour;
    }

    /// Asks the node, if there is one, to end the current subscription.
    void sendUnsubscribe() {
        if (call != null) {
            call.unsubscribe(subscriptionId);
        }
    }

    /// Goes on where reading stands, or begins.
    ///
    /// @param topicPartitions how many the reader takes the topic to have, if it reads them all;
    ///   else 0
    Subscribe subscription(int id, int maxPushBytes, int topicPartitions) {
        subscriptionId = id;
        var position = cursor.position();
        var from = position.isPresent() ? StartPosition.at(position.getAsLong()) : start;
        var subscribe =
                Subscribe.newBuilder()
                        .setSubscriptionId(id)
                        .setTopic(
                                topicId.isEmpty()
                                        ? Descriptions.topicRef(partition.topic())
                                        : TopicRef.newBuilder().setId(topicId).build())
                        .setPartition(partition.partition())
                        .setStart(Descriptions.start(from))
                        .setMaxBytes(maxPushBytes);
        if (topicPartitions > 0) {
            subscribe.setTopicPartitions(topicPartitions);
        }
        if (cursor.leaderEpoch() >= 0) {
            subscribe.setLeaderEpoch(cursor.leaderEpoch());
        }
        replica.addTo(subscribe, System.nanoTime());
        return subscribe.build();
    }
}
