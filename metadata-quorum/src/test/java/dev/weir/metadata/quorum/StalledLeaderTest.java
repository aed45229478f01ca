// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static dev.weir.metadata.quorum.StalledLeader.GOOD_MS;
import static dev.weir.metadata.quorum.StalledLeader.PATIENCE_MS;
import static dev.weir.metadata.quorum.StalledLeader.PATIENCE_MS_MAX;
import static dev.weir.metadata.quorum.StalledLeader.SETTLED_MS;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.quorum.StalledLeader.Sample;

import org.junit.jupiter.api.Test;

class StalledLeaderTest {

    private final StalledLeader stall = new StalledLeader();
    private long nowMs = 1_000;

    private boolean leading(long done, long last, long passedMs) {
        nowMs += passedMs;
        return stall.isStalled(new Sample(done, last, last, 0, 0), nowMs);
    }

    @Test
    void aLeaderThatDoesNotGetDoneWithAnEntryStepsDown() {
        assertThat(leading(9, 10, 0)).isFalse();
        assertThat(leading(9, 10, PATIENCE_MS - 1)).isFalse();
        assertThat(leading(9, 10, 1)).isTrue();
        assertThat(leading(9, 10, 0)).as("once").isFalse();
    }

    @Test
    void soDoesOneThatHasLedForLong() {
        assertThat(leading(10, 10, 0)).isFalse();
        assertThat(leading(10, 10, 100 * PATIENCE_MS)).isFalse();
        assertThat(leading(10, 11, 1)).isFalse();
        assertThat(leading(10, 40, PATIENCE_MS)).isTrue();
    }

    @Test
    void aLeaderThatGetsOnHasItsTime() {
        assertThat(leading(5, 10, 0)).isFalse();
        assertThat(leading(6, 10, PATIENCE_MS)).isFalse();
        assertThat(leading(6, 10, PATIENCE_MS - 1)).isFalse();
    }

    @Test
    void aLeaderWhoseOtherWorkDoesNotEndStepsDownOnceItHasLedForAWhile() {
        assertThat(stall.isStalled(new Sample(10, 10, 10, PATIENCE_MS, 0), nowMs)).isFalse();
        nowMs += SETTLED_MS;
        assertThat(stall.isStalled(new Sample(10, 10, 10, PATIENCE_MS - 1, 0), nowMs)).isFalse();
        assertThat(stall.isStalled(new Sample(10, 10, 10, PATIENCE_MS, 0), nowMs)).isTrue();
    }

    @Test
    void timeAsAFollowerDoesNotCount() {
        assertThat(leading(9, 10, 0)).isFalse();
        stall.follows();
        assertThat(leading(9, 10, 100 * PATIENCE_MS)).isFalse();
    }

    @Test
    void leaderStaysWhileTheOtherNodesAreAsSlow() {
        assertThat(stall.isStalled(new Sample(10, 10, 10, 0, 0), 0)).isFalse();

        assertThat(stall.isStalled(new Sample(10, 10, 10, 3_500, 11_200), SETTLED_MS)).isFalse();
        assertThat(stall.isStalled(new Sample(10, 10, 10, 11_200, 11_200), SETTLED_MS)).isTrue();
    }

    @Test
    void entryMayTakeSeveralTimesAsLongAsOnTheFastestVoter() {
        assertThat(stall.isStalled(new Sample(9, 9, 10, 0, 0), 0)).isFalse();
        assertThat(stall.isStalled(new Sample(9, 9, 10, 0, 0), 2_900)).isFalse();

        var flushedByFollower = new Sample(9, 10, 10, 0, 0);
        assertThat(stall.isStalled(flushedByFollower, 3_000)).isFalse();
        assertThat(stall.isStalled(flushedByFollower, 11_999)).isFalse();
        assertThat(stall.isStalled(flushedByFollower, 12_000)).isTrue();
    }

    @Test
    void leaderStepsDownEventuallyIfNoVoterFlushesAnEntry() {
        var unflushed = new Sample(9, 9, 10, 0, 0);

        assertThat(stall.isStalled(unflushed, 0)).isFalse();
        assertThat(stall.isStalled(unflushed, PATIENCE_MS_MAX - 1)).isFalse();
        assertThat(stall.isStalled(unflushed, PATIENCE_MS_MAX)).isTrue();
    }

    @Test
    void thePatienceDoublesUntilALeadershipHasBeenGoodForAWhile() {
        for (var patience = PATIENCE_MS; patience < PATIENCE_MS_MAX; patience *= 2) {
            assertThat(leading(9, 10, 0)).isFalse();
            assertThat(leading(9, 10, patience - 1)).isFalse();
            assertThat(leading(9, 10, 1)).isTrue();
            stall.follows();
        }
        assertThat(leading(10, 10, 0)).isFalse();
        assertThat(leading(10, 10, GOOD_MS)).isFalse();
        assertThat(leading(9, 10, 0)).isFalse();
        assertThat(leading(9, 10, PATIENCE_MS)).isTrue();
    }
}
