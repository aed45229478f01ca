// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static dev.weir.metadata.quorum.LeaderStallDetector.FOLLOWER_TIMEOUT_MS;
import static dev.weir.metadata.quorum.LeaderStallDetector.GRACE_PERIOD_MS;
import static dev.weir.metadata.quorum.LeaderStallDetector.MAX_TIMEOUT_MS;
import static dev.weir.metadata.quorum.LeaderStallDetector.MIN_TIMEOUT_MS;
import static dev.weir.metadata.quorum.LeaderStallDetector.TIMEOUT_RESET_MS;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.quorum.LeaderStallDetector.Sample;

import org.junit.jupiter.api.Test;

/// Tests when [LeaderStallDetector] considers the quorum leader stalled, using a manual clock.
class LeaderStallDetectorTest {

    private final LeaderStallDetector detector = new LeaderStallDetector();
    private long nowMs = 1_000;

    private boolean checkStalled(long done, long last, long passedMs) {
        nowMs += passedMs;
        return detector.isStalled(new Sample(done, last, last, false, 0, 0), nowMs);
    }

    @Test
    void detectsEntryPendingPastTimeout() {
        assertThat(checkStalled(9, 10, 0)).isFalse();
        assertThat(checkStalled(9, 10, MIN_TIMEOUT_MS - 1)).isFalse();
        assertThat(checkStalled(9, 10, 1)).isTrue();
        assertThat(checkStalled(9, 10, 0)).as("once").isFalse();
    }

    @Test
    void detectsStallAfterLongLeadership() {
        assertThat(checkStalled(10, 10, 0)).isFalse();
        assertThat(checkStalled(10, 10, 100 * MIN_TIMEOUT_MS)).isFalse();
        assertThat(checkStalled(10, 11, 1)).isFalse();
        assertThat(checkStalled(10, 40, MIN_TIMEOUT_MS)).isTrue();
    }

    @Test
    void progressResetsTimeout() {
        assertThat(checkStalled(5, 10, 0)).isFalse();
        assertThat(checkStalled(6, 10, MIN_TIMEOUT_MS)).isFalse();
        assertThat(checkStalled(6, 10, MIN_TIMEOUT_MS - 1)).isFalse();
    }

    @Test
    void detectsStalledWorkOnlyAfterGracePeriod() {
        assertThat(detector.isStalled(new Sample(10, 10, 10, false, MIN_TIMEOUT_MS, 0), nowMs))
                .isFalse();
        nowMs += GRACE_PERIOD_MS;
        assertThat(detector.isStalled(new Sample(10, 10, 10, false, MIN_TIMEOUT_MS - 1, 0), nowMs))
                .isFalse();
        assertThat(detector.isStalled(new Sample(10, 10, 10, false, MIN_TIMEOUT_MS, 0), nowMs))
                .isTrue();
    }

    @Test
    void timeAsFollowerDoesNotCount() {
        assertThat(checkStalled(9, 10, 0)).isFalse();
        detector.onNotLeader();
        assertThat(checkStalled(9, 10, 100 * MIN_TIMEOUT_MS)).isFalse();
    }

    @Test
    void leaderStaysWhileTheOtherNodesAreAsSlow() {
        assertThat(detector.isStalled(new Sample(10, 10, 10, false, 0, 0), 0)).isFalse();

        assertThat(
                        detector.isStalled(
                                new Sample(10, 10, 10, false, 3_500, 11_200), GRACE_PERIOD_MS))
                .isFalse();
        assertThat(
                        detector.isStalled(
                                new Sample(10, 10, 10, false, 11_200, 11_200), GRACE_PERIOD_MS))
                .isTrue();
    }

    @Test
    void entryMayTakeSeveralTimesAsLongAsOnTheFastestVoter() {
        assertThat(detector.isStalled(new Sample(9, 9, 10, false, 0, 0), 0)).isFalse();
        assertThat(detector.isStalled(new Sample(9, 9, 10, false, 0, 0), 2_900)).isFalse();

        var flushedByFollower = new Sample(9, 10, 10, false, 0, 0);
        assertThat(detector.isStalled(flushedByFollower, 3_000)).isFalse();
        assertThat(detector.isStalled(flushedByFollower, 11_999)).isFalse();
        assertThat(detector.isStalled(flushedByFollower, 12_000)).isTrue();
    }

    @Test
    void leaderStepsDownEventuallyIfNoVoterFlushesAnEntry() {
        var unflushed = new Sample(9, 9, 10, false, 0, 0);

        assertThat(detector.isStalled(unflushed, 0)).isFalse();
        assertThat(detector.isStalled(unflushed, MAX_TIMEOUT_MS - 1)).isFalse();
        assertThat(detector.isStalled(unflushed, MAX_TIMEOUT_MS)).isTrue();
    }

    @Test
    void leaderWaitsLongerForItsFollowersThanForItself() {
        var uncommitted = new Sample(9, 10, 10, true, 0, 0);

        assertThat(detector.isStalled(uncommitted, 0)).isFalse();
        assertThat(detector.isStalled(uncommitted, FOLLOWER_TIMEOUT_MS - 1)).isFalse();
        assertThat(detector.isStalled(uncommitted, FOLLOWER_TIMEOUT_MS)).isTrue();
    }

    @Test
    void slowFollowersNeitherShortenNorExtendTheTimeToApplyAnEntry() {
        var uncommitted = new Sample(9, 10, 10, true, 0, 0);
        assertThat(detector.isStalled(uncommitted, 0)).isFalse();
        assertThat(detector.isStalled(uncommitted, 7_000)).isFalse();

        var committed = new Sample(9, 10, 10, false, 0, 0);
        assertThat(detector.isStalled(committed, 7_000 + MIN_TIMEOUT_MS - 1)).isFalse();
        assertThat(detector.isStalled(committed, 7_000 + MIN_TIMEOUT_MS)).isTrue();
    }

    @Test
    void timeoutDoublesAndResetsAfterStableLeadership() {
        for (var timeoutMs = MIN_TIMEOUT_MS; timeoutMs < MAX_TIMEOUT_MS; timeoutMs *= 2) {
            assertThat(checkStalled(9, 10, 0)).isFalse();
            assertThat(checkStalled(9, 10, timeoutMs - 1)).isFalse();
            assertThat(checkStalled(9, 10, 1)).isTrue();
            detector.onNotLeader();
        }
        assertThat(checkStalled(10, 10, 0)).isFalse();
        assertThat(checkStalled(10, 10, TIMEOUT_RESET_MS)).isFalse();
        assertThat(checkStalled(9, 10, 0)).isFalse();
        assertThat(checkStalled(9, 10, MIN_TIMEOUT_MS)).isTrue();
    }

    @Test
    void repeatedPausesGiveAnEntryMoreTime() {
        detector.setPauseExtensionMs(1_000);

        assertThat(checkStalled(9, 10, 0)).isFalse();
        assertThat(checkStalled(9, 10, MIN_TIMEOUT_MS + 3_999)).isFalse();
        assertThat(checkStalled(9, 10, 1)).isTrue();
    }
}
