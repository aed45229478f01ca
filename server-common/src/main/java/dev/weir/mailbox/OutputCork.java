// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.function.Consumer;

/// Combines the output of many partitions into fewer writes, as `TCP_CORK` does for a socket.
///
/// A thread often handles many partitions in one loop, for example for a produce request. Each
/// partition can cause output: a replication message, a write to the write-ahead journal, or a
/// fetch response. If the loop uses [#forEach], this output is held back and released together,
/// after every [#MAX_CORKED_ITEMS] items and at the end of the loop. No timer is involved.
///
/// Thread-safe: each thread has its own instance.
public final class OutputCork {
    /// Output is released after this many items, so that its receiver can start on them.
    static final int MAX_CORKED_ITEMS = 32;

    private static final ThreadLocal<OutputCork> CURRENT = ThreadLocal.withInitial(OutputCork::new);

    private final SequencedSet<Runnable> held = new LinkedHashSet<>();
    private boolean isCorked;

    private OutputCork() {}

    /// Processes items on the calling thread, and runs their output before it returns or throws. A
    /// nested call leaves the output to the outer one.
    ///
    /// @param action must not wait for the effect of any output
    public static <T> void forEach(Iterable<T> items, Consumer<? super T> action) {
        var cork = CURRENT.get();
        if (cork.isCorked) {
            items.forEach(action);
            return;
        }
        int count = 0;
        try {
            for (var item : items) {
                cork.isCorked = true;
                action.accept(item);
                if (++count % MAX_CORKED_ITEMS == 0) {
                    cork.release();
                }
            }
        } finally {
            cork.release();
        }
    }

    /// Runs `output` now, or later on this thread if that is inside [#forEach]. An object that is
    /// passed repeatedly while it is held runs once.
    public static void runOrDefer(Runnable output) {
        var cork = CURRENT.get();
        if (cork.isCorked) {
            cork.held.add(output);
        } else {
            output.run();
        }
    }

    private void release() {
        isCorked = false;
        try {
            while (!held.isEmpty()) {
                held.removeFirst().run();
            }
        } finally {
            // An output that throws must not strand the others.
            if (!held.isEmpty()) {
                release();
            }
        }
    }
}
