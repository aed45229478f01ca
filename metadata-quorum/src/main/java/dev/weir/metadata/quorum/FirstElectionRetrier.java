// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/// Repeats the first pre-vote of a starting voter at short intervals.
///
/// Voters that start together compare their logs before they exchange votes, so their first
/// pre-votes often fail. Ratis, the Raft library, would then wait for a whole election timeout. A
/// pre-vote changes no term, so repeating it cannot disturb a leader. The repetitions end once the
/// term rises, so that they cannot disturb a candidate either.
final class FirstElectionRetrier {

    /// The bounds of the random delay before each attempt, in milliseconds.
    static final int MIN_DELAY_MS = 200;

    static final int MAX_DELAY_MS = 400;

    private static final Logger LOG = LoggerFactory.getLogger(FirstElectionRetrier.class);

    /// A voter that starts later than this makes its own attempts.
    private static final int MAX_ELECTION_TIMEOUTS = 3;

    private FirstElectionRetrier() {}

    /// Starts the repetitions in the background. They also end when the log is closed.
    static void start(RatisMetadataLog log) {
        long term = log.term();
        var _ = Thread.ofVirtual().name("weir-first-election").start(() -> run(log, term));
    }

    private static void run(RatisMetadataLog log, long term) {
        long durationMs = (long) MAX_ELECTION_TIMEOUTS * log.timeouts().maxRpcTimeoutMs();
        long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(durationMs);
        try {
            // Ratis makes the first attempt.
            Thread.sleep(MAX_DELAY_MS);
            while (System.nanoTime() - deadlineNs < 0) {
                long maxDelayMs = MAX_DELAY_MS + log.timeouts().electionExtensionMs();
                Thread.sleep(ThreadLocalRandom.current().nextLong(MIN_DELAY_MS, maxDelayMs));
                if (!log.isHealthy() || log.term() != term || log.leaderHint().isPresent()) {
                    return;
                }
                log.startPreVoteIfLeaderless();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            LOG.debug("Failed to start an election; waiting for the election timeout instead", e);
        }
    }
}
