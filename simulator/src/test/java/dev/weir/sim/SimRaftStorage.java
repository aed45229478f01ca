// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.metadata.quorum.peer.core.RaftLogPosition;
import dev.weir.metadata.quorum.peer.core.VoterIntegrityState;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// The durable state of a [SimRaftVoter]. Every write is durable at once.
final class SimRaftStorage {

    /// One entry of the log.
    ///
    /// @param id an identifier that is unique within the run
    record Entry(long term, int id) {}

    final List<Entry> log = new ArrayList<>();
    long term;
    @Nullable String votedFor;
    int commitIndex = -1;
    VoterIntegrityState state = VoterIntegrityState.EMPTY;

    SimRaftStorage copy() {
        var copy = new SimRaftStorage();
        copy.log.addAll(log);
        copy.term = term;
        copy.votedFor = votedFor;
        copy.commitIndex = commitIndex;
        copy.state = state;
        return copy;
    }

    RaftLogPosition last() {
        return log.isEmpty()
                ? RaftLogPosition.NONE
                : new RaftLogPosition(log.getLast().term(), log.size() - 1);
    }

    /// Returns whether the two logs have different committed entries at some index.
    boolean contradicts(SimRaftStorage other) {
        int index = Math.min(commitIndex, other.commitIndex);
        return index >= 0 && !log.get(index).equals(other.log.get(index));
    }
}
