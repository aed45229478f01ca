// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer.core;

/// The term and index of an entry of the metadata log, ordered as Raft orders logs by their last
/// entry: by term, then by index.
public record RaftLogPosition(long term, long index) implements Comparable<RaftLogPosition> {

    /// The end of an empty log.
    public static final RaftLogPosition NONE = new RaftLogPosition(0, -1);

    @Override
    public int compareTo(RaftLogPosition other) {
        return term != other.term
                ? Long.compare(term, other.term)
                : Long.compare(index, other.index);
    }

    /// Returns whether a log that ends here is at least as up to date as one that ends at `other`.
    public boolean isAtLeast(RaftLogPosition other) {
        return compareTo(other) >= 0;
    }
}
