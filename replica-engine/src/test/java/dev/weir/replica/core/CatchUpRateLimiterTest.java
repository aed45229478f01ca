// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.replication.CatchUpPriority;
import dev.weir.replica.core.replication.CatchUpRateLimiter;
import dev.weir.replica.core.replication.CatchUpRateLimiter.Account;

import org.junit.jupiter.api.Test;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Tests the rate, smoothness, fairness and priorities of [CatchUpRateLimiter] in virtual time.
class CatchUpRateLimiterTest {
    private static final long RATE = 20_000_000;
    private static final long SECOND_NS = 1_000_000_000;

    private final CatchUpRateLimiter limiter = new CatchUpRateLimiter();
    private final Map<Account, Long> batchBytes = new HashMap<>();
    private final Map<Account, Long> sentBytes = new HashMap<>();
    private long nowNs = -5 * SECOND_NS;

    CatchUpRateLimiterTest() {
        limiter.setRate(RATE, nowNs);
    }

    /// Starts a session that always has more batches of the given size to send.
    private Account session(CatchUpPriority priority, long sizeBytes) {
        var account = limiter.open(priority);
        batchBytes.put(account, sizeBytes);
        sentBytes.put(account, 0L);
        limiter.request(account);
        return account;
    }

    private void run(long durationNs, long timerLatenessNs) {
        for (long endNs = nowNs + durationNs; nowNs < endNs; ) {
            for (var account : limiter.grant(nowNs)) {
                long bytes = Math.max(batchBytes.get(account), limiter.availableBytes(account));
                limiter.spend(account, bytes, nowNs);
                sentBytes.merge(account, bytes, Long::sum);
                limiter.request(account);
            }
            long delayNs = limiter.delayNs().orElseThrow();
            nowNs += delayNs == 0 ? 0 : delayNs + timerLatenessNs;
        }
    }

    @Test
    void keepsTheRateAlthoughTheTimerIsLate() {
        var account = session(CatchUpPriority.REASSIGNMENT, 1_000);
        run(10 * SECOND_NS, 15_000_000);
        assertThat(sentBytes.get(account)).isCloseTo(10 * RATE, withinPercentage(1));
    }

    @Test
    void dividesBytesEquallyBetweenSessionsWithSmallAndLargeBatches() {
        var small = session(CatchUpPriority.REASSIGNMENT, 1_000);
        var large = session(CatchUpPriority.REASSIGNMENT, 1_000_000);
        run(10 * SECOND_NS, 0);
        assertThat(sentBytes.get(small)).isCloseTo(5 * RATE, withinPercentage(2));
        assertThat(sentBytes.get(large)).isCloseTo(5 * RATE, withinPercentage(2));
    }

    @Test
    void newSessionGetsOnlyAnEqualShare() {
        session(CatchUpPriority.REASSIGNMENT, 1_000);
        run(10 * SECOND_NS, 0);
        var late = session(CatchUpPriority.REASSIGNMENT, 1_000);
        run(SECOND_NS, 0);
        assertThat(sentBytes.get(late)).isCloseTo(RATE / 2, withinPercentage(3));
    }

    @Test
    void servesTheHighestPriorityFirstAndGivesTheRateToTheNextWhenItEnds() {
        var reassigned = session(CatchUpPriority.REASSIGNMENT, 1_000);
        var underReplicated = session(CatchUpPriority.UNDER_REPLICATED, 1_000);
        var urgent = session(CatchUpPriority.REASSIGNMENT, 1_000);
        limiter.setPriority(urgent, CatchUpPriority.BELOW_MIN_ISR);

        run(SECOND_NS, 0);
        assertThat(sentBytes.get(underReplicated)).isZero();

        limiter.close(urgent);
        run(SECOND_NS, 0);
        assertThat(sentBytes.get(underReplicated)).isCloseTo(RATE, withinPercentage(2));
        assertThat(sentBytes.get(reassigned)).isZero();
    }

    @Test
    void idleTimeAllowsOnlyASmallBurst() {
        for (int i = 0; i < 100; i++) {
            session(CatchUpPriority.REASSIGNMENT, 1_000);
        }
        assertThat(limiter.grant(nowNs + 3_600 * SECOND_NS).size() * limiter.grantBytes())
                .isLessThanOrEqualTo(600_000);
    }

    @Test
    void unspentGrantOfAClosedSessionGoesToTheNext() {
        var first = session(CatchUpPriority.REASSIGNMENT, 1_000);
        var second = session(CatchUpPriority.REASSIGNMENT, 1_000);
        assertThat(limiter.grant(nowNs)).containsExactly(first);

        limiter.close(first);

        assertThat(limiter.grant(nowNs)).containsExactly(second);
        assertThat(limiter.delayNs()).isEmpty();
    }

    @Test
    void lowerRateDoesNotInheritTheDebtOfTheHigherRate() {
        var account = session(CatchUpPriority.REASSIGNMENT, 1_000);
        limiter.spend(account, 1_000_000, nowNs);
        limiter.setRate(1_000, nowNs);
        assertThat(limiter.grant(nowNs)).containsExactly(account);
    }

    @Test
    void priorityFollowsTheSizeOfTheIsr() {
        var replicas = ReplicaHarness.assignment(1, 1, 1, List.of(1, 2, 3, 4), List.of(1));
        var builder = AssignmentBuilder.from(replicas).replicationFactor(3);
        var config = ReplicaHarness.config(Durability.FSYNC, 2);

        assertThat(
                        Stream.of(List.of(1), List.of(1, 2), List.of(1, 2, 3))
                                .map(isr -> CatchUpPriority.of(builder.isr(isr).build(), config)))
                .containsExactly(
                        CatchUpPriority.BELOW_MIN_ISR,
                        CatchUpPriority.UNDER_REPLICATED,
                        CatchUpPriority.REASSIGNMENT);
    }

    @Test
    void rejectsRateOfZero() {
        assertThatIllegalArgumentException().isThrownBy(() -> limiter.setRate(0, nowNs));
    }

    @Test
    void repeatedRequestOrRateChangesNothing() {
        var account = session(CatchUpPriority.REASSIGNMENT, 1_000);
        limiter.spend(account, RATE, nowNs);

        limiter.request(account);
        limiter.setRate(RATE, nowNs);

        assertThat(limiter.grant(nowNs)).isEmpty();
        assertThat(limiter.delayNs()).hasValue(SECOND_NS);
        assertThat(limiter.grant(nowNs + 2 * SECOND_NS)).containsExactly(account);
    }

    @Test
    void grantsEveryRequestImmediatelyWithoutALimit() {
        limiter.setRate(CatchUpRateLimiter.UNLIMITED, nowNs);
        var first = session(CatchUpPriority.REASSIGNMENT, 1_000);
        var second = session(CatchUpPriority.REASSIGNMENT, 1_000);
        limiter.spend(first, 1L << 40, nowNs);

        assertThat(limiter.grant(nowNs)).containsExactly(first, second);
        assertThat(limiter.availableBytes(first)).isEqualTo(CatchUpRateLimiter.UNLIMITED);
    }
}
