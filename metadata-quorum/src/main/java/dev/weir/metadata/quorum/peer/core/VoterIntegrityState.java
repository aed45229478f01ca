// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer.core;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/// The state that a quorum voter persists to detect that a voter's disk was restored from an old
/// copy, or that two voters' logs have diverged. It is separate from Raft's term and vote.
///
/// Each run of a voter's process has a random *start id*, which the other voters record. A disk
/// that lacks a start id that another voter recorded for it is an old copy.
///
/// @param starts the start ids of this voter that the disk accounts for, oldest first
/// @param peerStarts the latest known start id of each other voter, by peer id
/// @param isStale whether the disk is known to lack votes or entries, and has not caught up yet
/// @param lostVoteTerm the highest term in which this voter may have cast a vote that the disk does
///   not have; 0 if it was never stale
/// @param divergences the voters whose logs contradict this one's, by peer id
public record VoterIntegrityState(
        List<UUID> starts,
        SortedMap<String, UUID> peerStarts,
        boolean isStale,
        long lostVoteTerm,
        SortedMap<String, LogDivergence> divergences) {

    /// The state of a voter that has never contacted another one.
    public static final VoterIntegrityState EMPTY =
            new VoterIntegrityState(List.of(), new TreeMap<>(), false, 0, new TreeMap<>());

    public VoterIntegrityState {
        starts = List.copyOf(starts);
        peerStarts = Collections.unmodifiableSortedMap(new TreeMap<>(peerStarts));
        divergences = Collections.unmodifiableSortedMap(new TreeMap<>(divergences));
    }

    /// Returns the state of this voter after an operator has discarded its log.
    ///
    /// `lostVoteTerm` is reset, because it belongs to the discarded history. The surviving history
    /// may be in an earlier term, and this voter must be able to follow its leader.
    public VoterIntegrityState withoutLog() {
        return new VoterIntegrityState(starts, peerStarts, true, 0, new TreeMap<>());
    }
}
