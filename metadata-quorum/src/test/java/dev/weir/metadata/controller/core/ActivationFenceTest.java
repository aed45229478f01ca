// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Runs controllers on an [AdversarialRaftLog] to check that the activation fence rejects stale
/// batches under any sequence of leadership changes. The tests of the image check each rule of the
/// fence separately; this test checks them together.
class ActivationFenceTest {

    private static final long SEEDS = Long.getLong("fence.seeds", 400);
    private static final int STEPS = 1_000;

    @Test
    void decisionsApplyOnlyToTheirImageAndRepliesAreAccurate() {
        var applied = 0;
        var committedReplies = 0;
        var unknown = 0;
        var skipped = 0;
        for (var seed = 1L; seed <= SEEDS; seed++) {
            // Given
            var log = new AdversarialRaftLog(seed, 2 + (int) (seed % 2));

            // When
            try {
                for (var i = 0; i < STEPS; i++) {
                    log.step();
                }

                // Then
                assertThat(log.convergesWithoutFaults())
                        .as("seed %d: makes progress after the faults stop", seed)
                        .isTrue();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
            applied += log.appliedDecisions;
            committedReplies += log.committedReplies;
            unknown += log.unknown;
            skipped += log.skipped;
        }
        assertThat(applied).as("decisions applied").isGreaterThan((int) SEEDS * 5);
        assertThat(committedReplies).as("Committed replies").isGreaterThan((int) SEEDS * 3);
        assertThat(unknown).as("Unknown replies").isGreaterThan((int) SEEDS / 4);
        assertThat(skipped).as("entries that the fence skipped").isGreaterThan((int) SEEDS / 4);
    }
}
