// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.PartitionLog;
import dev.weir.replica.core.ReplicaEffect;
import dev.weir.replica.core.replication.CatchUpPriority;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.status.ReplicaStateSnapshot;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Holds the streams on which a leader pushes batches to its followers, at most one per follower.
///
/// Not thread-safe: confined to the partition's mailbox.
final class FollowerPushStreams {

    private final PartitionLog log;
    private final PartitionContext context;
    private final Consumer<PartitionMailboxMessage> mailbox;
    private final TreeMap<Integer, FollowerPushStream> streams = new TreeMap<>();
    private CatchUpPriority priority = CatchUpPriority.REASSIGNMENT;

    FollowerPushStreams(
            PartitionLog log, PartitionContext context, Consumer<PartitionMailboxMessage> mailbox) {
        this.log = log;
        this.context = context;
        this.mailbox = mailbox;
    }

    /// Starts a stream, replacing any earlier one to the same follower.
    void start(ReplicaEffect.StartPush target, int leaderEpoch) {
        stop(target.follower());
        var pacer = target.lane() == ReplicationLane.CATCHING_UP ? newPacer() : null;
        streams.put(
                target.follower(),
                new FollowerPushStream(log, context, target, leaderEpoch, pacer, mailbox));
    }

    private CatchUpPacer newPacer() {
        Runnable onGranted = () -> mailbox.accept(new PartitionMailboxMessage.ThrottleGranted());
        return new CatchUpPacer(context.ports().throttles().outgoing().open(priority, onGranted));
    }

    void setPriority(CatchUpPriority newPriority) {
        priority = newPriority;
        streams.values().forEach(stream -> stream.setPriority(newPriority));
    }

    void onAppended(List<ByteBuffer> batches) {
        if (!streams.isEmpty()) {
            for (var stream : streams.values()) {
                stream.onAppended(batches);
            }
        }
    }

    void onAck(int follower, ReplicaMessage.Ack ack) {
        var stream = streams.get(follower);
        if (stream != null) {
            stream.onAck(ack);
        }
    }

    void advance(int follower, long ackedEnd) {
        var stream = streams.get(follower);
        if (stream != null) {
            stream.advance(ackedEnd);
        }
    }

    void forcePush(int follower) {
        var stream = streams.get(follower);
        if (stream != null) {
            stream.forcePush();
        }
    }

    /// Makes every stream send a push, even if it is empty.
    void forcePushAll() {
        streams.values().forEach(FollowerPushStream::forcePush);
    }

    void stop(int follower) {
        var stream = streams.remove(follower);
        if (stream != null) {
            stream.stop();
        }
    }

    void stopAll() {
        streams.values().forEach(FollowerPushStream::stop);
        streams.clear();
    }

    /// Removes a stream that has failed.
    ///
    /// @return whether it was still the follower's current stream
    boolean remove(FollowerPushStream stream) {
        return streams.remove(stream.target().follower(), stream);
    }

    /// Sends as many pushes as the limits allow on every stream.
    ///
    /// @param justAppended the batches appended in this turn, or `null` if they are not available
    ///   in memory
    void pump(ReplicaStateSnapshot view, @Nullable JustAppendedBatches justAppended) {
        if (!streams.isEmpty()) {
            for (var stream : streams.values()) {
                stream.pump(view, justAppended);
            }
        }
    }

    boolean isEmpty() {
        return streams.isEmpty();
    }

    boolean isAwaitingRetry() {
        for (var stream : streams.values()) {
            if (stream.isAwaitingRetry()) {
                return true;
            }
        }
        return false;
    }

    void tick() {
        streams.values().forEach(FollowerPushStream::tick);
    }
}
