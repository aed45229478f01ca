// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer.core;

import java.util.List;

/// Decides whether another voter's metadata log contradicts this voter's.
///
/// Raft assumes that two entries with the same term and index are equal. That is false once a
/// majority has lost entries and has used a term again, so entries are compared by a checksum that
/// covers the random id of the process that proposed them. Equal batches imply equal logs before
/// them. A voter therefore samples only its last committed batch, and the batches after it.
///
/// A divergence stays undetected if the other voter is so far ahead that it has purged the sampled
/// entries, and its metadata history no longer reaches back to them.
public final class LogDivergenceChecker {

    private LogDivergenceChecker() {}

    /// The contents of a log at one index.
    public sealed interface Entry {

        /// The entry exists.
        record Present(long term, int checksum) implements Entry {}

        /// The log ends before the index.
        record Absent() implements Entry {}

        /// The entry was purged, and the metadata history does not reach back to it.
        record Purged() implements Entry {}
    }

    /// One batch of this voter's log, and the other voter's entry at the same index.
    ///
    /// @param isCommitted whether this voter knows its batch to be committed
    public record Sample(long index, boolean isCommitted, Entry.Present own, Entry other) {}

    /// The outcome of a comparison.
    public sealed interface Result {

        /// The logs do not conflict. One may be behind, or have entries that Raft will replace.
        record Compatible() implements Result {}

        /// The other voter has purged the entries that the comparison needs.
        record Unknown() implements Result {}

        /// The logs belong to different histories.
        ///
        /// @param sample the first sample that shows it
        record Diverged(Sample sample) implements Result {}
    }

    /// Compares the samples.
    ///
    /// @param samples this voter's batches, read before the other voter was called
    /// @param ownTerm this voter's term, read after its batches
    /// @param other the state of the other voter while it read its entries
    public static Result compare(List<Sample> samples, long ownTerm, RaftState other) {
        Result result = new Result.Compatible();
        for (var sample : samples) {
            if (sample.other() instanceof Entry.Purged) {
                result = new Result.Unknown();
            } else if (!sample.own().equals(sample.other())
                    && (isTermReused(sample) || mustHave(other, sample, ownTerm))) {
                return new Result.Diverged(sample);
            }
        }
        return result;
    }

    private static boolean isTermReused(Sample sample) {
        return sample.other() instanceof Entry.Present(var term, _) && term == sample.own().term();
    }

    /// Returns whether Raft guarantees that the other voter has this voter's batch.
    private static boolean mustHave(RaftState other, Sample sample, long ownTerm) {
        if (!sample.isCommitted()) {
            return other.isLeader() && other.term() == sample.own().term();
        }
        return sample.index() <= other.commitIndex()
                || (other.isLeader() && other.term() >= ownTerm);
    }
}
