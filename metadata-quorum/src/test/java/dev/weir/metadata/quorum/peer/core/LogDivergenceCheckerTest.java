// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.quorum.peer.core.LogDivergenceChecker.Entry;
import dev.weir.metadata.quorum.peer.core.LogDivergenceChecker.Result;
import dev.weir.metadata.quorum.peer.core.LogDivergenceChecker.Sample;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.TreeMap;

/// Tests [LogDivergenceChecker] on uncommitted entries, a case that the simulator rarely reaches.
class LogDivergenceCheckerTest {

    @Test
    void differentEntryOfTheSameTermIsADivergence() {
        assertThat(compareWithLeader(6, new Entry.Present(5, 2)))
                .isInstanceOf(Result.Diverged.class);
    }

    @Test
    void leaderThatLacksAnEntryOfItsOwnTermIsADivergence() {
        assertThat(compareWithLeader(5, new Entry.Absent())).isInstanceOf(Result.Diverged.class);
    }

    @Test
    void laterLeaderMayReplaceOrLackAnUncommittedEntry() {
        assertThat(compareWithLeader(6, new Entry.Present(6, 2)))
                .isInstanceOf(Result.Compatible.class);
        assertThat(compareWithLeader(6, new Entry.Absent())).isInstanceOf(Result.Compatible.class);
    }

    private static Result compareWithLeader(long term, Entry other) {
        var leader = new RaftState(term, true, new RaftLogPosition(term, 10), 9, new TreeMap<>());
        var uncommitted = new Sample(10, false, new Entry.Present(5, 1), other);
        return LogDivergenceChecker.compare(List.of(uncommitted), 5, leader);
    }
}
