// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.log.segment.LogSegment;

import org.jspecify.annotations.Nullable;

/// Decides when a segment skips the write-ahead [Journal] and flushes its own file.
///
/// The journal makes appends to many segments durable with one flush instead of one per segment. If
/// only one segment is being written, one flush is needed either way, and the journal only adds
/// latency. That segment therefore bypasses the journal.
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
