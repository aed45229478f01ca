// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.FlushTicket;
import dev.weir.mailbox.OutputCork;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Tests how the flush requests of several partition logs are batched into writes to their shared
/// write-ahead journal. Also tests the delay between those writes, and what happens if the journal
/// rejects a write.
class JournalQueueTest {
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private final List<String> events = new ArrayList<>();
    private long nowNs;
    private final JournalQueue.Timer timer =
            new JournalQueue.Timer(
                    Clock.of(() -> nowNs, () -> 0), durationNs -> nowNs += Math.max(0, durationNs));
    private final FlushScheduler scheduler =
            new FlushScheduler(tasks::add, 1, new JournalQueue(tasks::add, this::write, timer));
    private boolean isFull;

    private final class Flush implements FlushTicket {
        private final String name;

        Flush(String name) {
            this.name = name;
        }

        @Override
        public void run() {
            events.add("direct " + name);
        }

        @Override
        public long endOffset() {
            return 1;
        }

        @Override
        public boolean canGroupFlush() {
            return false;
        }
    }

    private List<FlushTicket> write(List<FlushTicket> group) {
        events.add("write of " + group.size());
        return isFull ? group : List.of();
    }

    private void flush(String... names) {
        for (var name : names) {
            scheduler.runInJournal(new Flush(name), () -> events.add("done " + name));
        }
        runTasks();
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    @Test
    void flushesThatWaitTogetherShareAWrite() {
        flush("a", "b");

        assertThat(events).containsExactly("write of 2", "done a", "done b");
    }

    @Test
    void writesAreSpacedOnlyWhileLogsCompete() {
        flush("a");
        flush("b");
        flush("a", "b");
        assertThat(nowNs).isZero();

        flush("a");
        assertThat(nowNs).isEqualTo(JournalQueue.MIN_INTERVAL_NS);
        flush("a");
        assertThat(nowNs).isEqualTo(JournalQueue.MIN_INTERVAL_NS);
    }

    @Test
    void deferredFlushDoesNotDelayOtherThreads() {
        OutputCork.forEach(
                List.of("a"),
                name -> {
                    flush(name);
                    CompletableFuture.runAsync(() -> flush("b")).join();

                    assertThat(events).contains("done b");
                });
    }

    @Test
    void refusedFlushWaitsForASlot() {
        isFull = true;
        assertThat(scheduler.request(() -> {})).isTrue();

        flush("a");
        assertThat(events).containsExactly("write of 1");
        scheduler.release();
        runTasks();

        assertThat(events).containsExactly("write of 1", "direct a", "done a");
    }
}
