// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import dev.weir.broker.service.fetch.model.FilterCounts;
import dev.weir.broker.service.fetch.model.RecordCopies.Preview;
import dev.weir.broker.service.fetch.model.RecordSelector;

import java.util.ArrayDeque;
import java.util.LongSummaryStatistics;

/// Searches from the newest record to the oldest. It reads a window at the end of the remaining
/// range, keeps the newest matches that fit into the response, and continues with the preceding
/// window.
///
/// Windows grow while they contain little data. Only a completed window shortens the range, so one
/// that turns out too expensive is abandoned and replaced by one of at most half its length.
final class BackwardSearchScan extends SearchScan {

    private static final long INITIAL_WINDOW_OFFSETS = 64;

    /// The next window is shorter after one that reaches this size.
    private static final long TARGET_WINDOW_BYTES = 1 << 20;

    /// A window is abandoned when it exceeds this many filter steps before its last offset.
    private static final long MAX_WINDOW_STEPS = RecordSelector.MAX_REQUEST_STEPS / 2;

    /// A match, with the selector's counts at the time when it was found.
    private record Match(Preview preview, FilterCounts counts) {}

    /// The offset and the call's totals at the start of a window.
    private record WindowStart(long offset, long searchedBytes, long steps, FilterCounts counts) {}

    /// The matches in the current window, oldest first.
    private final ArrayDeque<Match> matches = new ArrayDeque<>();

    private WindowStart start;
    private long matchBytes;
    private boolean hasDroppedMatches;
    private boolean hasCompletedWindow;

    BackwardSearchScan(
            SearchPage page, DecodingSelector selection, long fromOffset, long beforeOffset) {
        super(page, selection, fromOffset, beforeOffset);
        startWindow(INITIAL_WINDOW_OFFSETS);
    }

    private void startWindow(long length) {
        position = Math.max(fromOffset, beforeOffset - length);
        start =
                new WindowStart(
                        position, page.searchedBytes(), selector.steps(), selector.counts());
        windowTimestampsMs = new LongSummaryStatistics();
        matches.clear();
        matchBytes = 0;
        hasDroppedMatches = false;
    }

    @Override
    boolean advance() {
        if (!isWindowOver()) {
            return true;
        }
        long nextLength = nextWindowLength();
        if (position >= beforeOffset) {
            completeWindow();
        }
        // A call completes at least one window, so that repeating it always makes progress.
        boolean isAtLimit = hasCompletedWindow && (page.isComplete() || selector.isExhausted());
        if (isAtLimit || fromOffset >= beforeOffset) {
            return false;
        }
        startWindow(nextLength);
        return true;
    }

    private long nextWindowLength() {
        if (position < beforeOffset) {
            return Math.clamp(position - 1 - start.offset(), 1, beforeOffset - position);
        }
        long length = beforeOffset - start.offset();
        if (page.searchedBytes() - start.searchedBytes() >= TARGET_WINDOW_BYTES) {
            return Math.max(1, length / 2);
        }
        return windowSteps() * 4 < MAX_WINDOW_STEPS
                ? 4 * Math.min(length, Long.MAX_VALUE / 4)
                : length;
    }

    /// If matches were dropped, the next call scans the older part of the window again, so that
    /// part is not counted now.
    private void completeWindow() {
        matches.reversed().forEach(match -> page.addMatch(match.preview()));
        var earlierCounts = hasDroppedMatches ? matches.getFirst().counts() : start.counts();
        page.addScanned(windowTimestampsMs, selector.counts().minus(earlierCounts));
        beforeOffset =
                hasDroppedMatches
                        ? matches.getFirst().preview().record().offset()
                        : Math.min(beforeOffset, start.offset());
        hasCompletedWindow = true;
    }

    @Override
    boolean isWindowAtLimit() {
        return windowSteps() > MAX_WINDOW_STEPS;
    }

    private long windowSteps() {
        return selector.steps() - start.steps();
    }

    /// Adds a match, and drops the oldest ones as long as the others still fill the response.
    @Override
    void onMatch(Preview match) {
        matches.add(new Match(match, selector.counts()));
        matchBytes += match.sizeBytes();
        while (page.isFullWith(
                matches.size() - 1, matchBytes - matches.getFirst().preview().sizeBytes())) {
            matchBytes -= matches.removeFirst().preview().sizeBytes();
            hasDroppedMatches = true;
        }
    }
}
