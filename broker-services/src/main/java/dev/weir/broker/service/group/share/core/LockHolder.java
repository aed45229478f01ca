// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/// The coordinator's view of one session of a share group: its locks, and the last poll that it has
/// sent. Polls can be delayed or repeated in the network, so only a newer one is accepted.
///
/// Not thread-safe.
final class LockHolder {

    final ShareSessionId id;

    /// Empty until a poll or a stored lock has named the member.
    String memberId = "";

    /// Null unless [KafkaConsumers] knows the session.
    KafkaConsumers.@Nullable Session consumerSession;

    /// The number of records in the session's locks.
    int lockedRecords;

    /// Whether the last record that the session acquired was one that is delivered alone.
    boolean tookIsolatedRecordLast;

    private final NavigableSet<RecordLock> locks = new TreeSet<>(RecordLock.BY_SEQUENCE);
    private int isolatedLocks;
    private long lastSequence;
    private boolean hasEnded;
    private boolean isInterrupted;

    LockHolder(ShareSessionId id) {
        this.id = id;
    }

    /// Registers a poll. Returns `false` if it is outdated and must have no effect.
    boolean tryAdvance(ShareEvent.Poll poll) {
        if (hasEnded || poll.sequence() <= lastSequence) {
            return false;
        }
        lastSequence = poll.sequence();
        // A node that was paused sends its last polls after the workers have left it.
        isInterrupted &= poll.isLast();
        return true;
    }

    boolean hasEnded() {
        return hasEnded;
    }

    /// Returns whether the session's node, and not its worker, is why its locks are not renewed.
    boolean isInterrupted() {
        return isInterrupted;
    }

    boolean holdsIsolatedRecord() {
        return isolatedLocks > 0;
    }

    /// Returns a copy of the list of locks.
    List<RecordLock> locks() {
        return List.copyOf(locks);
    }

    void add(RecordLock lock) {
        locks.add(lock);
        isolatedLocks += lock.isIsolated ? 1 : 0;
        // After a failover, the stored locks are the only evidence of earlier polls.
        lastSequence = Math.max(lastSequence, lock.sequence());
    }

    void remove(RecordLock lock) {
        locks.remove(lock);
        isolatedLocks -= lock.isIsolated ? 1 : 0;
    }

    /// Takes back what later polls have acquired, because their responses were lost.
    void undoLocksAfter(long receivedSequence) {
        while (!locks.isEmpty() && locks.last().sequence() > receivedSequence) {
            locks.last().undo();
        }
    }

    /// Ends the session. No later poll of it has an effect.
    void end(SessionEnd cause) {
        hasEnded = true;
        switch (cause) {
            case STOPPED -> locks().forEach(RecordLock::returnRecords);
            case FAILED -> locks().forEach(RecordLock::endUnacknowledged);
            case DISCONNECTED -> {}
            case INTERRUPTED -> interrupt();
        }
    }

    /// Applies [SessionEnd#INTERRUPTED]. A node that is fenced only briefly continues its sessions.
    void interrupt() {
        isInterrupted = true;
        if (id.isKafka()) {
            locks().forEach(RecordLock::returnRecords);
        }
    }
}
