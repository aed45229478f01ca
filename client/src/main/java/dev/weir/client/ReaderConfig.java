// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// How a reader reads. Begin with [#DEFAULT].
///
/// @param creditBytes most bytes that may be on their way or waiting to be polled, for each node
///   read from
/// @param maxPushBytes most bytes that a node sends at once for one partition
/// @param rack where the reader runs, as in the nodes' `broker.rack`: partitions are read from an
///   in-sync replica there, if there is one, a moment later than from the leader; empty: from
///   leaders
/// @param skipCorrupt whether batches that cannot be read are left out and counted; else reading
///   stops at them
public record ReaderConfig(long creditBytes, int maxPushBytes, String rack, boolean skipCorrupt) {

    /// 2 MiB and 1 MiB. More is worth it where a node is far away: it pushes no faster than
    /// `creditBytes` in the time of a question and its answer. Near by it only costs: what waits
    /// long is read from memory that the processor's caches have forgotten.
    public static final ReaderConfig DEFAULT = new ReaderConfig(2L * 1024 * 1024, 1024 * 1024);

    /// Refuses a credit smaller than one push.
    public ReaderConfig {
        if (maxPushBytes < 1 || creditBytes < maxPushBytes) {
            throw new IllegalArgumentException(
                    "maxPushBytes " + maxPushBytes + " is not in 1..creditBytes " + creditBytes);
        }
    }

    /// A reader that reads from leaders.
    public ReaderConfig(long creditBytes, int maxPushBytes) {
        this(creditBytes, maxPushBytes, "", false);
    }

    /// The same with another bound for what is on its way; not below `maxPushBytes`.
    public ReaderConfig withCreditBytes(long newCreditBytes) {
        return new ReaderConfig(newCreditBytes, maxPushBytes, rack, skipCorrupt);
    }

    /// The same with another bound for one partition; not above `creditBytes`.
    public ReaderConfig withMaxPushBytes(int newMaxPushBytes) {
        return new ReaderConfig(creditBytes, newMaxPushBytes, rack, skipCorrupt);
    }

    /// The same, for a reader that runs in that rack.
    public ReaderConfig withRack(String newRack) {
        return new ReaderConfig(creditBytes, maxPushBytes, newRack, skipCorrupt);
    }

    /// The same, for a reader that goes past damaged batches, whose records are lost to it, or does
    /// not.
    public ReaderConfig withSkipCorrupt(boolean newSkipCorrupt) {
        return new ReaderConfig(creditBytes, maxPushBytes, rack, newSkipCorrupt);
    }
}
