// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer.core;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/// A snapshot of a voter's Raft state.
///
/// @param term the voter's current term
/// @param isLeader whether it is the leader in that term
/// @param last the last entry of its log or snapshot
/// @param commitIndex the last index that it knows to be committed; -1 if there is none
/// @param voters the quorum addresses by peer id, from the latest configuration in its log. During
///   a change, it includes both the old and the new voters.
public record RaftState(
        long term,
        boolean isLeader,
        RaftLogPosition last,
        long commitIndex,
        SortedMap<String, String> voters) {

    public RaftState {
        voters = Collections.unmodifiableSortedMap(new TreeMap<>(voters));
    }
}
