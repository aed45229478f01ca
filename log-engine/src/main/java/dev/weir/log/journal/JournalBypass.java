// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.log.segment.LogSegment;

import org.jspecify.annotations.Nullable;

/// Lets a segment flush its own file while no other segment uses the journal. The journal then
/// saves no flush, and its copy and checkpoints only add latency.
///
/// Not thread-safe.
final class JournalBypass {
    /// High enough that logs which are written in turns keep sharing the journal.
    private static final int MIN_CONSECUTIVE_ENTRIES = 1_000;

    private @Nullable LogSegment lastSegment;
    private int consecutiveEntries;

    /// Records an entry that has been written to the journal.
    void onEntry(JournalEntry entry) {
        var segment = entry.segment();
        if (!segment.equals(lastSegment)) {
            if (lastSegment != null) {
                lastSegment.setJournalBypassed(false);
            }
            lastSegment = segment;
            consecutiveEntries = 0;
        }
        if (++consecutiveEntries == MIN_CONSECUTIVE_ENTRIES) {
            segment.setJournalBypassed(true);
        }
    }
}
