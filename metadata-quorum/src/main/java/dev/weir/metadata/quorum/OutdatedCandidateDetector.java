// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.atomic.AtomicBoolean;

/// Keeps a Raft candidate that cannot win from blocking the election of a metadata quorum leader.
/// If this voter rejects a candidate for having a shorter log, and there is still no leader shortly
/// afterwards, this class makes this voter start an election.
///
/// For example, with three voters, leader A transfers leadership to B and then hangs. B needs the
/// vote of C, but C refuses because its own log is longer. Ratis, the Raft library, skips the
/// pre-vote during a transfer, so B keeps retrying with higher terms. Each new term resets C's
/// election timer. Without this class, C would never become a candidate, although only C can win.
///
/// Thread-safe. [#onVoteRequest] does not block.
final class OutdatedCandidateDetector {

    private static final Logger LOG = LoggerFactory.getLogger(OutdatedCandidateDetector.class);

    /// The delay before the check, because the other voters may still elect the candidate.
    private static final long DELAY_MS = 300;

    private final RatisMetadataLog log;
    private final AtomicBoolean isChecking = new AtomicBoolean();

    OutdatedCandidateDetector(RatisMetadataLog log) {
        this.log = log;
    }

    /// Handles a vote request, other than a pre-vote, that Ratis has responded to.
    void onVoteRequest(TermIndex candidateLastEntry) {
        if (isChecking.compareAndSet(false, true)) {
            var _ =
                    Thread.ofVirtual()
                            .name("weir-outdated-candidate")
                            .start(() -> check(candidateLastEntry));
        }
    }

    private void check(TermIndex candidateLastEntry) {
        try {
            Thread.sleep(DELAY_MS + log.timeouts().electionExtensionMs() / 2);
            if (log.hasEntryAfter(candidateLastEntry) && log.startPreVoteIfLeaderless()) {
                LOG.info(
                        "The candidate for quorum leader has a shorter log than this voter;"
                                + " starting an election");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            LOG.debug("Failed to start an election; waiting for the election timeout instead", e);
        } finally {
            isChecking.set(false);
        }
    }
}
