// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.log.error.LogException;
import dev.weir.log.segment.LogSlice;
import dev.weir.replica.core.ReplicaEffect;
import dev.weir.replica.core.replication.CatchUpPriority;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.status.ReplicaStateSnapshot;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/// Streams a partition's log from the leader to one follower during one replication session. Sends
/// whole batches as stored, up to the log end offset, subject to the follower's flow-control window
/// and the connection's backpressure.
///
/// A follower that is caught up is sent the batches just appended, from their original buffers.
/// Memory-mapped data is read inline and sent without a copy. Other data is read by a reader
/// thread, one read at a time. On the catch-up lane, a [CatchUpPacer] limits the rate, and all
/// reads use a reader thread, because old data may have left the page cache even if it is mapped.
///
/// Not thread-safe: confined to the partition's mailbox. At most [#WINDOW_BYTES] are
/// unacknowledged, except that the first batch is always sent.
final class FollowerPushStream {

    private static final Logger LOG = LoggerFactory.getLogger(FollowerPushStream.class);

    /// The maximum number of unacknowledged bytes.
    static final int WINDOW_BYTES = 4 << 20;

    /// The maximum size of a push, unless a single batch is larger.
    static final int PUSH_BYTES = 256 << 10;

    /// The maximum number of unacknowledged pushes, regardless of their size.
    private static final int MAX_UNACKED_PUSHES = 256;

    /// The maximum number of pushes per mailbox turn, so that other events are not starved.
    private static final int MAX_PUSHES_PER_TURN = 4;

    private final PartitionLog log;
    private final PartitionContext context;
    private final ReplicaEffect.StartPush target;
    private final int leaderEpoch;
    private final Consumer<PartitionMailboxMessage> mailbox;

    private final ArrayDeque<UnackedPush> unacked = new ArrayDeque<>();

    /// `null` on the in-sync lane, and once the stream has stopped.
    private @Nullable CatchUpPacer pacer;

    /// Whether the batches that are being read count toward the catch-up throttle.
    private boolean isReadThrottled;

    /// The size of the next batches if they did not fit into the window, otherwise 0.
    private int blockedBytes;

    private long unackedBytes;
    private long nextOffset;
    private boolean pushDue = true;
    private boolean hasPushed;
    private boolean waitsForLink;
    private boolean waitsForRead;
    private boolean waitsForTurn;
    private boolean readRejected;
    private boolean stopped;

    private record UnackedPush(long endOffset, int bytes) {}

    /// Wraps a log slice for a push. Releasing the push releases the slice.
    private record SliceBatches(LogSlice slice) implements PushedBatches {

        @Override
        public ByteBuffer buffer() {
            return slice.buffer();
        }

        @Override
        public int sizeBytes() {
            return slice.sizeBytes();
        }

        @Override
        public void release() {
            slice.release();
        }
    }

    /// @param leaderEpoch the current leader epoch
    /// @param pacer `null` on the in-sync lane; closed when the stream stops
    /// @param mailbox submits tasks to the partition's mailbox
    FollowerPushStream(
            PartitionLog log,
            PartitionContext context,
            ReplicaEffect.StartPush target,
            int leaderEpoch,
            @Nullable CatchUpPacer pacer,
            Consumer<PartitionMailboxMessage> mailbox) {
        this.log = log;
        this.context = context;
        this.target = target;
        this.leaderEpoch = leaderEpoch;
        this.pacer = pacer;
        this.mailbox = mailbox;
        this.nextOffset = target.fromOffset();
    }

    ReplicaEffect.StartPush target() {
        return target;
    }

    /// Returns whether the stream is waiting for a tick to retry a read that the reader pool
    /// rejected.
    boolean isAwaitingRetry() {
        return readRejected && !stopped;
    }

    /// Allows a rejected read to be retried.
    void tick() {
        readRejected = false;
    }

    /// Makes the next [#pump] send a push, even if it is empty.
    void forcePush() {
        pushDue = true;
    }

    /// Frees the window space of the pushes that end at or below `ackedEnd`.
    void advance(long ackedEnd) {
        while (!unacked.isEmpty() && unacked.peek().endOffset() <= ackedEnd) {
            unackedBytes -= unacked.remove().bytes();
        }
    }

    /// Resumes the stream after the link has become writable, or otherwise after it yielded to
    /// other events.
    void resume(boolean linkWritable) {
        if (linkWritable) {
            waitsForLink = false;
        } else {
            waitsForTurn = false;
        }
    }

    /// Stops the stream permanently.
    void stop() {
        stopped = true;
        if (pacer != null) {
            pacer.close();
            pacer = null;
        }
    }

    void setPriority(CatchUpPriority priority) {
        if (pacer != null) {
            pacer.setPriority(priority);
        }
    }

    void onAppended(List<ByteBuffer> batches) {
        if (pacer != null) {
            pacer.onAppended(batches.stream().mapToLong(ByteBuffer::remaining).sum());
        }
    }

    void onAck(ReplicaMessage.Ack ack) {
        if (pacer != null && ack.session().equals(target.session())) {
            pacer.onAck(ack);
        }
    }

    /// Sends as many pushes as the limits allow.
    ///
    /// @param view the published state
    /// @param justAppended the batches appended in this turn, or `null` if they are not available
    ///   in memory
    void pump(ReplicaStateSnapshot view, @Nullable JustAppendedBatches justAppended) {
        for (var pushes = 0; !stopped && !waitsForLink && !waitsForTurn; pushes++) {
            var hasWindow =
                    WINDOW_BYTES - unackedBytes >= PUSH_BYTES
                            && fits(blockedBytes)
                            && unacked.size() < MAX_UNACKED_PUSHES;
            var hasMore =
                    !waitsForRead && !readRejected && hasWindow && nextOffset < log.logEndOffset();
            if (!hasMore && !pushDue) {
                return;
            }
            if (!context.ports()
                    .links()
                    .isWritable(target.follower(), target.lane(), () -> post(true))) {
                waitsForLink = true;
                return;
            }
            if (pushes == MAX_PUSHES_PER_TURN) {
                waitsForTurn = true;
                post(false);
                return;
            }
            if (!hasMore || !pushNext(view, justAppended)) {
                if (pushDue) {
                    push(view, PushedBatches.NONE, nextOffset, false);
                }
                return;
            }
        }
    }

    private void post(boolean linkWritable) {
        mailbox.accept(new PartitionMailboxMessage.PushResumed(this, linkWritable));
    }

    /// Pushes the next batches and returns whether any were sent.
    private boolean pushNext(
            ReplicaStateSnapshot view, @Nullable JustAppendedBatches justAppended) {
        if (justAppended == null || justAppended.baseOffset() != nextOffset) {
            return pacer == null ? read(view) : readPaced(pacer);
        }
        if (!fits(justAppended.sizeBytes())) {
            return false;
        }
        push(view, justAppended.retain(), justAppended.endOffset(), false);
        return true;
    }

    private boolean read(ReplicaStateSnapshot view) {
        try {
            return switch (log.read(nextOffset, PUSH_BYTES, log.logEndOffset(), false)) {
                case ReadResult.Batches(var slice) -> push(view, slice);
                case ReadResult.WouldBlock _ -> {
                    readCold(PUSH_BYTES);
                    yield false;
                }
                case ReadResult.OutOfRange _ -> {
                    fail();
                    yield false;
                }
            };
        } catch (LogException e) {
            fail(e);
            return false;
        }
    }

    /// Starts a read if the throttle permits one. Returns `false`, because nothing is sent yet.
    private boolean readPaced(CatchUpPacer limit) {
        var permit = limit.tryAcquire();
        if (permit != null) {
            isReadThrottled = permit.isThrottled();
            readCold(permit.maxBytes());
        }
        return false;
    }

    private void readCold(int maxBytes) {
        var from = nextOffset;
        try {
            context.threads()
                    .readers()
                    .execute(
                            () -> {
                                PartitionMailboxMessage done;
                                try {
                                    var read = log.read(from, maxBytes, log.logEndOffset(), true);
                                    done = new PartitionMailboxMessage.PushReadDone(this, read);
                                } catch (RuntimeException e) {
                                    done = new PartitionMailboxMessage.PushReadFailed(this, e);
                                }
                                mailbox.accept(done);
                            });
            waitsForRead = true;
        } catch (RejectedExecutionException _) {
            readRejected = true;
        }
    }

    /// Handles a completed disk read. Releases the data if it is no longer needed.
    void onRead(ReplicaStateSnapshot view, ReadResult result) {
        waitsForRead = false;
        switch (result) {
            case ReadResult.Batches(var slice) when stopped -> slice.release();
            case ReadResult.Batches(var slice) -> push(view, slice);
            case ReadResult.WouldBlock _ ->
                    throw new IllegalStateException("a blocking read returned WouldBlock");
            case ReadResult.OutOfRange _ -> fail();
        }
    }

    void onReadFailed(RuntimeException failure) {
        waitsForRead = false;
        fail(failure);
    }

    private boolean push(ReplicaStateSnapshot view, LogSlice slice) {
        if (slice.sizeBytes() == 0 || !fits(slice.sizeBytes())) {
            blockedBytes = slice.sizeBytes();
            slice.release();
            return false;
        }
        // Checked after the read, because the offset rises before a tombstone disappears.
        long purgeOffset = log.purgeOffset();
        if (purgeOffset != target.purgeOffset() && nextOffset < purgeOffset) {
            // The next session decides whether the follower copies the log again.
            slice.release();
            fail();
            return false;
        }
        if (slice.baseOffset() < nextOffset) {
            // The follower's log ends in the middle of a batch, so it is not a prefix of this log.
            slice.release();
            fail();
            return false;
        }
        blockedBytes = 0;
        push(view, new SliceBatches(slice), slice.nextOffset(), isReadThrottled);
        return true;
    }

    private boolean fits(int bytes) {
        return unackedBytes == 0 || unackedBytes + bytes <= WINDOW_BYTES;
    }

    private void push(
            ReplicaStateSnapshot view, PushedBatches batches, long endOffset, boolean isThrottled) {
        if (!hasPushed && batches.sizeBytes() > PUSH_BYTES) {
            // The first push confirms the session, and the follower waits only briefly for it.
            push(view, PushedBatches.NONE, nextOffset, false);
        }
        hasPushed = true;
        if (batches.sizeBytes() > 0) {
            unacked.add(new UnackedPush(endOffset, batches.sizeBytes()));
            unackedBytes += batches.sizeBytes();
            if (pacer != null) {
                pacer.onPushed(batches.sizeBytes(), isThrottled);
            }
        }
        var message =
                new ReplicaMessage.Push(
                        target.session(),
                        leaderEpoch,
                        nextOffset,
                        batches,
                        view.highWatermark(),
                        log.logStartOffset(),
                        isThrottled);
        nextOffset = endOffset;
        pushDue = false;
        context.ports().links().send(target.follower(), target.lane(), log.partition(), message);
    }

    private void fail(RuntimeException failure) {
        var closed = stopped || failure instanceof LogException.LogClosedException;
        if (!closed && failure instanceof LogException reason) {
            context.onLogFailure().accept(reason);
        } else if (!closed) {
            LOG.atError()
                    .addKeyValue("partition", log.partition())
                    .setCause(failure)
                    .log(
                            "Failed to read the log for replication to follower {}",
                            target.follower());
        }
        fail();
    }

    private void fail() {
        if (!stopped) {
            stop();
            mailbox.accept(new PartitionMailboxMessage.PushEnded(this));
        }
    }
}
