// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.LogException;
import dev.weir.log.LogSlice;
import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.replica.core.PushedBatches;
import dev.weir.replica.core.ReplicaEffect;
import dev.weir.replica.core.ReplicaMessage;
import dev.weir.replica.core.ReplicaStateSnapshot;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/// Pushes one partition's log to one follower, for one session: whole batches as they lie in the
/// log, up to its end, as far as the follower's window and the link let it.
///
/// A follower that has everything else is pushed what the turn appended, as it came. What is mapped
/// is read in the turn and goes out as the mapped slice itself; cold bytes are read by a reader
/// thread, one read at a time.
///
/// **Threading:** the partition's turn. **Bound:** [#WINDOW_BYTES] are out and not acknowledged,
/// but the first batch always goes.
final class FollowerPushStream {

    private static final Logger LOG = LoggerFactory.getLogger(FollowerPushStream.class);

    /// Most bytes that are pushed and not acknowledged.
    static final int WINDOW_BYTES = 4 << 20;

    /// Bytes of one push, except where one batch is larger.
    static final int PUSH_BYTES = 256 << 10;

    /// Pushes that may wait in front of a follower, whatever their size.
    private static final int MAX_UNACKED_PUSHES = 256;

    /// Pushes of one turn; then other events have their chance.
    private static final int MAX_PUSHES_PER_TURN = 4;

    private final PartitionLog log;
    private final PartitionContext context;
    private final ReplicaEffect.StartPush target;
    private final int leaderEpoch;
    private final Consumer<PartitionTask> mailbox;

    private final ArrayDeque<UnackedPush> unacked = new ArrayDeque<>();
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

    /// Lends a slice's bytes to a link.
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

    /// @param leaderEpoch of the leader whose feed this is
    /// @param mailbox takes what comes back to the partition
    FollowerPushStream(
            PartitionLog log,
            PartitionContext context,
            ReplicaEffect.StartPush target,
            int leaderEpoch,
            Consumer<PartitionTask> mailbox) {
        this.log = log;
        this.context = context;
        this.target = target;
        this.leaderEpoch = leaderEpoch;
        this.mailbox = mailbox;
        this.nextOffset = target.fromOffset();
    }

    ReplicaEffect.StartPush target() {
        return target;
    }

    boolean isStopped() {
        return stopped;
    }

    /// Whether only time lets it go on: the readers had no room for it.
    boolean isAwaitingRetry() {
        return readRejected && !stopped;
    }

    /// Time passed.
    void tick() {
        readRejected = false;
    }

    /// A push is due, empty if need be.
    void forcePush() {
        pushDue = true;
    }

    /// The follower holds everything below an offset.
    void advance(long ackedEnd) {
        while (!unacked.isEmpty() && unacked.peek().endOffset() <= ackedEnd) {
            unackedBytes -= unacked.remove().bytes();
        }
    }

    /// The link admits pushes again, or it is this feed's turn again.
    void resume(boolean linkWritable) {
        if (linkWritable) {
            waitsForLink = false;
        } else {
            waitsForTurn = false;
        }
    }

    /// Pushes nothing any more.
    void stop() {
        stopped = true;
    }

    /// Pushes what can go now.
    ///
    /// @param view as published
    /// @param justAppended what this turn has appended, if it is at hand
    void pump(ReplicaStateSnapshot view, @Nullable JustAppendedBatches justAppended) {
        for (var pushes = 0; !stopped && !waitsForLink && !waitsForTurn; pushes++) {
            var hasWindow =
                    WINDOW_BYTES - unackedBytes >= PUSH_BYTES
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
                    push(view, PushedBatches.NONE, nextOffset);
                }
                return;
            }
        }
    }

    private void post(boolean linkWritable) {
        mailbox.accept(new PartitionTask.PushResumed(this, linkWritable));
    }

    /// @return whether batches were pushed
    private boolean pushNext(
            ReplicaStateSnapshot view, @Nullable JustAppendedBatches justAppended) {
        if (justAppended == null || justAppended.baseOffset() != nextOffset) {
            return read(view);
        }
        if (!fits(justAppended.sizeBytes())) {
            return false;
        }
        push(view, justAppended.retain(), justAppended.endOffset());
        return true;
    }

    private boolean read(ReplicaStateSnapshot view) {
        try {
            return switch (log.read(nextOffset, PUSH_BYTES, log.logEndOffset(), false)) {
                case ReadResult.Batches(var slice) -> push(view, slice);
                case ReadResult.WouldBlock _ -> {
                    readCold();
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

    private void readCold() {
        var from = nextOffset;
        try {
            context.threads()
                    .readers()
                    .execute(
                            () -> {
                                PartitionTask done;
                                try {
                                    var read = log.read(from, PUSH_BYTES, log.logEndOffset(), true);
                                    done = new PartitionTask.PushReadDone(this, read);
                                } catch (RuntimeException e) {
                                    done = new PartitionTask.PushReadFailed(this, e);
                                }
                                mailbox.accept(done);
                            });
            waitsForRead = true;
        } catch (RejectedExecutionException _) {
            readRejected = true;
        }
    }

    /// A cold read has come back. What it brought is given back if it is not wanted any more.
    void onRead(ReplicaStateSnapshot view, ReadResult result) {
        waitsForRead = false;
        switch (result) {
            case ReadResult.Batches(var slice) when stopped -> slice.release();
            case ReadResult.Batches(var slice) -> push(view, slice);
            case ReadResult.WouldBlock _ ->
                    throw new IllegalStateException("a read that may block was answered with Cold");
            case ReadResult.OutOfRange _ -> fail();
        }
    }

    void onReadFailed(RuntimeException failure) {
        waitsForRead = false;
        fail(failure);
    }

    private boolean push(ReplicaStateSnapshot view, LogSlice slice) {
        if (slice.sizeBytes() == 0 || !fits(slice.sizeBytes())) {
            slice.release();
            return false;
        }
        if (slice.baseOffset() < nextOffset) {
            // The follower's end lies inside a batch: it is not a copy of this log.
            slice.release();
            fail();
            return false;
        }
        push(view, new SliceBatches(slice), slice.nextOffset());
        return true;
    }

    private boolean fits(int bytes) {
        return unackedBytes == 0 || unackedBytes + bytes <= WINDOW_BYTES;
    }

    private void push(ReplicaStateSnapshot view, PushedBatches batches, long endOffset) {
        if (!hasPushed && batches.sizeBytes() > PUSH_BYTES) {
            // The first push confirms the session, and the follower waits only briefly for it.
            push(view, PushedBatches.NONE, nextOffset);
        }
        hasPushed = true;
        if (batches.sizeBytes() > 0) {
            unacked.add(new UnackedPush(endOffset, batches.sizeBytes()));
            unackedBytes += batches.sizeBytes();
        }
        var message =
                new ReplicaMessage.Push(
                        target.session(),
                        leaderEpoch,
                        nextOffset,
                        batches,
                        view.highWatermark(),
                        log.logStartOffset());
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
                    .log("A read for follower {} failed", target.follower());
        }
        fail();
    }

    private void fail() {
        if (!stopped) {
            stopped = true;
            mailbox.accept(new PartitionTask.PushEnded(this));
        }
    }
}
