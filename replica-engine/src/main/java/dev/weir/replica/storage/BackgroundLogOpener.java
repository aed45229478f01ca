// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;

/// Opens logs in the background after a node has started. A log is otherwise opened only on first
/// use, but unused logs must be opened too, so that lost or corrupt files are detected and
/// retention applies.
///
/// It opens one log at a time, so a request never waits behind a queue of background work. Logs are
/// opened in rounds with pauses in between. The first rounds open only a few logs, because the
/// first requests after a start compete for the processors.
///
/// Its steps run on several threads, but one at a time.
final class BackgroundLogOpener {

    private static final int MAX_ROUND_SIZE = 256;

    private final Queue<LazyPartition> remaining;
    private final Executor delayed;
    private int roundSize = 1;

    private BackgroundLogOpener(List<LazyPartition> partitions, Executor delayed) {
        this.remaining = new ArrayDeque<>(partitions);
        this.delayed = delayed;
    }

    /// Starts opening the partitions, in order. Those that are opened or closed meanwhile are
    /// skipped.
    ///
    /// @param delayed runs a brief task after the pause between two rounds
    static void start(List<LazyPartition> partitions, Executor delayed) {
        new BackgroundLogOpener(partitions, delayed).scheduleRound();
    }

    private void scheduleRound() {
        if (!remaining.isEmpty()) {
            delayed.execute(() -> open(roundSize));
        }
    }

    private void open(int count) {
        while (!remaining.isEmpty() && !remaining.element().isUnopened()) {
            remaining.remove();
        }
        if (count > 0 && !remaining.isEmpty()) {
            remaining.remove().open(() -> open(count - 1));
        } else {
            roundSize = Math.min(2 * roundSize, MAX_ROUND_SIZE);
            scheduleRound();
        }
    }
}
