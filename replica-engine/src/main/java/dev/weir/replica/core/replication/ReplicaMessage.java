// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.replication;

import java.nio.ByteBuffer;
import java.util.UUID;

/// A message of the replication protocol between a partition's leader and a follower. Unlike in
/// Kafka, the leader pushes batches and the follower acknowledges them.
///
/// Every message carries a session id, so lost, late, duplicate and reordered messages are
/// harmless. The follower opens a session. The leader's first response is [Diverged], [Reset],
/// [Rejected] or the first [Push]; after that, only pushes and acknowledgements are exchanged. A
/// session ends when the leader epoch ends, when the follower opens a newer session or restarts, or
/// when a push does not start at the follower's log end offset.
public sealed interface ReplicaMessage {

    /// Returns the session that this message belongs to.
    ReplicationSessionId session();

    /// Returns the leader epoch in which the session was opened.
    int leaderEpoch();

    /// A message from a follower to the leader.
    sealed interface ToLeader extends ReplicaMessage {}

    /// A message from the leader to a follower.
    sealed interface ToFollower extends ReplicaMessage {}

    /// A follower's request to open a session.
    ///
    /// @param directoryId the id of the data directory that holds the follower's log
    /// @param lane the lane to use for the session
    /// @param fetchOffset the follower's log end offset, exclusive
    /// @param lastEpoch the leader epoch of the follower's last batch, or -1 if its log is empty
    /// @param highWatermark the follower's high watermark, from which the leader can detect that it
    ///   lacks committed records
    /// @param isDiskFull whether the follower's last append was rejected for lack of disk space
    /// @param purgeOffset the purge offset of the follower's log
    /// @param copiedHighWatermark that of the follower's log if it has records and has missed an
    ///   unclean election or a quorum recovery, and otherwise [#RECONCILED]
    /// @param fingerprint that of the follower's log, or [LogFingerprint#NONE] if the leader epochs
    ///   alone decide whether the logs match
    record OpenSession(
            ReplicationSessionId session,
            int leaderEpoch,
            UUID directoryId,
            ReplicationLane lane,
            long fetchOffset,
            int lastEpoch,
            long highWatermark,
            boolean isDiskFull,
            long purgeOffset,
            long copiedHighWatermark,
            LogFingerprint fingerprint)
            implements ToLeader {

        /// The copied high watermark of a log that has missed no unclean election.
        public static final long RECONCILED = -1;

        /// Creates the request of a log that has missed no unclean election, without a fingerprint.
        public OpenSession(
                ReplicationSessionId session,
                int leaderEpoch,
                UUID directoryId,
                ReplicationLane lane,
                long fetchOffset,
                int lastEpoch,
                long highWatermark,
                boolean isDiskFull,
                long purgeOffset) {
            this(
                    session,
                    leaderEpoch,
                    directoryId,
                    lane,
                    fetchOffset,
                    lastEpoch,
                    highWatermark,
                    isDiskFull,
                    purgeOffset,
                    RECONCILED,
                    LogFingerprint.NONE);
        }

        /// Creates the request of a log from which no tombstone was removed.
        public OpenSession(
                ReplicationSessionId session,
                int leaderEpoch,
                UUID directoryId,
                ReplicationLane lane,
                long fetchOffset,
                int lastEpoch,
                long highWatermark,
                boolean isDiskFull) {
            this(
                    session,
                    leaderEpoch,
                    directoryId,
                    lane,
                    fetchOffset,
                    lastEpoch,
                    highWatermark,
                    isDiskFull,
                    0);
        }

        public OpenSession withFingerprint(LogFingerprint value) {
            return new OpenSession(
                    session,
                    leaderEpoch,
                    directoryId,
                    lane,
                    fetchOffset,
                    lastEpoch,
                    highWatermark,
                    isDiskFull,
                    purgeOffset,
                    copiedHighWatermark,
                    value);
        }
    }

    /// Acknowledges the follower's end offsets. Never sent before the follower has accepted the
    /// session's first push.
    ///
    /// @param appendedEnd the log end offset, exclusive
    /// @param durableEnd the end of the records on stable storage, exclusive
    /// @param highWatermark the follower's high watermark, from which the leader can tell whether
    ///   to send a newer one
    /// @param hasWaitingReaders whether fetches on the follower are waiting for a higher high
    ///   watermark
    /// @param creditBytes the total size of the throttled pushes that the follower accepts in this
    ///   session, or [#UNLIMITED_CREDIT]; the leader starts none once it has sent that much
    /// @param headroomBytes the space that the follower's disk has left for a coordinator's log, at
    ///   least 0; [#AMPLE_HEADROOM] for other logs, and unless the space is low
    record Ack(
            ReplicationSessionId session,
            int leaderEpoch,
            long appendedEnd,
            long durableEnd,
            long highWatermark,
            boolean hasWaitingReaders,
            long creditBytes,
            long headroomBytes)
            implements ToLeader {
        /// The credit of a follower that does not limit its incoming traffic.
        public static final long UNLIMITED_CREDIT = Long.MAX_VALUE;

        /// The headroom of a follower that reports no shortage of disk space.
        public static final long AMPLE_HEADROOM = Long.MAX_VALUE;

        /// Creates an acknowledgement with unlimited credit and ample headroom.
        public Ack(
                ReplicationSessionId session,
                int leaderEpoch,
                long appendedEnd,
                long durableEnd,
                long highWatermark,
                boolean hasWaitingReaders) {
            this(
                    session,
                    leaderEpoch,
                    appendedEnd,
                    durableEnd,
                    highWatermark,
                    hasWaitingReaders,
                    UNLIMITED_CREDIT,
                    AMPLE_HEADROOM);
        }

        public Ack withCredit(long bytes) {
            return new Ack(
                    session,
                    leaderEpoch,
                    appendedEnd,
                    durableEnd,
                    highWatermark,
                    hasWaitingReaders,
                    bytes,
                    headroomBytes);
        }

        /// Returns a copy whose log end offset is the durable one.
        public Ack withoutUnflushedRecords() {
            return new Ack(
                    session,
                    leaderEpoch,
                    durableEnd,
                    durableEnd,
                    highWatermark,
                    hasWaitingReaders,
                    creditBytes,
                    headroomBytes);
        }

        public Ack withHeadroom(long bytes) {
            return new Ack(
                    session,
                    leaderEpoch,
                    appendedEnd,
                    durableEnd,
                    highWatermark,
                    hasWaitingReaders,
                    creditBytes,
                    bytes);
        }
    }

    /// Instructs the follower to truncate its log to the smaller of `endOffset` and its own end
    /// offset of `epoch`, and then open a new session. Valid only as the first response in a
    /// session.
    ///
    /// @param epoch the largest epoch in the leader's log that does not exceed the follower's last
    ///   epoch, or -1 if there is none
    /// @param endOffset the end offset of that epoch on the leader, exclusive, or the leader's log
    ///   start offset if there is none
    /// @param isLogEnd whether the leader's log ends at `endOffset`
    record Diverged(
            ReplicationSessionId session,
            int leaderEpoch,
            int epoch,
            long endOffset,
            boolean isLogEnd)
            implements ToFollower {}

    /// Instructs the follower to discard its log, restart it at `logStart` with the given state,
    /// and then open a new session. The reset must be durable before the follower reports any
    /// offset. Valid only as the first response in a session.
    ///
    /// @param epochHistory the encoded leader epochs below `logStart`
    /// @param producerStates the encoded producer state as of `logStart`
    /// @param purgeOffset the purge offset of the leader's log, which the new log adopts
    /// @param isRecopy whether the follower's log is a prefix of the leader's, so that the reset
    ///   loses no record, and is needed only because of removed tombstones
    record Reset(
            ReplicationSessionId session,
            int leaderEpoch,
            long logStart,
            ByteBuffer epochHistory,
            ByteBuffer producerStates,
            long purgeOffset,
            boolean isRecopy)
            implements ToFollower {

        /// Creates the reset of a leader that has removed no tombstone.
        public Reset(
                ReplicationSessionId session,
                int leaderEpoch,
                long logStart,
                ByteBuffer epochHistory,
                ByteBuffer producerStates) {
            this(session, leaderEpoch, logStart, epochHistory, producerStates, 0, false);
        }
    }

    /// Carries zero or more batches that start at the follower's log end offset.
    ///
    /// @param baseOffset the follower's log end offset as the leader expects it
    /// @param highWatermark the leader's high watermark; never decreases
    /// @param logStart the leader's log start offset; never decreases
    /// @param isThrottled whether the batches count toward the follower's [credit][Ack#creditBytes]
    record Push(
            ReplicationSessionId session,
            int leaderEpoch,
            long baseOffset,
            PushedBatches batches,
            long highWatermark,
            long logStart,
            boolean isThrottled)
            implements ToFollower {
        /// Creates a push that is not throttled.
        public Push(
                ReplicationSessionId session,
                int leaderEpoch,
                long baseOffset,
                PushedBatches batches,
                long highWatermark,
                long logStart) {
            this(session, leaderEpoch, baseOffset, batches, highWatermark, logStart, false);
        }
    }

    /// Rejects or ends a session, for example because the sender is not the leader, has a different
    /// epoch or does not know the follower's incarnation. The follower opens a new session after a
    /// backoff or a metadata change.
    record Rejected(ReplicationSessionId session, int leaderEpoch) implements ToFollower {}
}
