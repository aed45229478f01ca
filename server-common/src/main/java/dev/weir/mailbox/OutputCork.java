// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.function.Consumer;

/// Combines the output of many partitions into fewer writes, as `TCP_CORK` does for a socket.
///
/// One request, replication message or journal write can concern many partitions. While a thread
/// processes them, it holds back the replication messages, journal writes and fetch responses that
/// they cause, and releases them together at the end. Nothing waits for a timer.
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
