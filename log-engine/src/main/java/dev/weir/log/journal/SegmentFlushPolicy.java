// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

/// Decides how many log segments to flush in each round of freeing space in the [Journal], the
/// write-ahead log that the partitions of a data directory share.
///
/// The journal must keep its copy of a batch until the batch's segment has been flushed. A burst of
/// flushes, however, would use up the disk's IOPS and delay the journal's own writes. Each round
/// therefore flushes only a few segments, unless the journal would fill up.
///
/// Not thread-safe.
final class SegmentFlushPolicy {
    /// The flushes of a round in which the journal has enough space.
    private static final int MIN_FLUSHES_PER_ROUND = 2;

    /// A segment waits for this many rounds, so that a busy one is not flushed in each.
    static final int MIN_AGE_ROUNDS = 10;

    /// The number of segments from which a flush of the file system is cheaper than one of each.
    private static final int MIN_GROUP_SIZE = 100;

    private final long capacityBytes;
    private final int maxSegments;

    private long round;
    private long writtenBytes;
    private long allowedFlushes;
    private long requiredFlushes;

    /// @param maxSegments the number of segments that can be in the journal
    SegmentFlushPolicy(long capacityBytes, int maxSegments) {
        this.capacityBytes = capacityBytes;
        this.maxSegments = maxSegments;
    }

    /// Starts a round. At its pace, every segment is flushed while half of the journal is written.
    void beginRound(JournalContents contents) {
        long newBytes = contents.writtenBytes() - writtenBytes;
        writtenBytes += newBytes;
        round = contents.nextRound();
        allowedFlushes = contents.segmentCount() + 1L;
        requiredFlushes =
                Math.max(
                        MIN_FLUSHES_PER_ROUND,
                        Math.ceilDiv(2 * newBytes * contents.segmentCount(), capacityBytes));
    }

    /// Returns whether to flush the oldest segment now, and counts that flush.
    boolean takeFlush(JournalContents contents) {
        var oldest = contents.oldest().orElse(null);
        // The limit ends a round while segments are added as fast as they are flushed.
        if (oldest == null || allowedFlushes <= 0) {
            return false;
        }
        allowedFlushes--;
        boolean isOld =
                round - oldest.round() >= MIN_AGE_ROUNDS
                        || contents.neededBytes() > capacityBytes / 4;
        if (isOld && requiredFlushes > 0) {
            requiredFlushes--;
            return true;
        }
        return contents.neededBytes() > capacityBytes / 4 * 3 || hasTooManySegments(contents);
    }

    /// Returns whether to flush all segments as a group, which ends the round. If more logs are
    /// written in turn than the journal can hold, each append would otherwise cause a flush of its
    /// own.
    boolean takeGroupFlush(JournalContents contents) {
        if (!hasTooManySegments(contents) || contents.segmentCount() < MIN_GROUP_SIZE) {
            return false;
        }
        allowedFlushes = 0;
        return true;
    }

    private boolean hasTooManySegments(JournalContents contents) {
        return contents.segmentCount() > maxSegments - maxSegments / 4;
    }
}
