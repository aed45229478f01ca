// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.atomic.AtomicBoolean;

/// Starts an election when this voter has rejected a candidate whose log is shorter than its own,
/// and no leader is elected afterwards.
///
/// During a leadership transfer, the chosen candidate skips the pre-vote. If the old leader then
/// hangs instead of voting, Ratis repeats that election for as long as the hang lasts. Each round
/// has a new term, which restarts the election timer of this voter, the only one that could win.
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
