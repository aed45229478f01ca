// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.FlushTicket;

import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/// Tests how [FlushScheduler] limits, orders and groups flushes, using an executor whose tasks the
/// test runs by hand.
class FlushSchedulerTest {

    private final ArrayDeque<Runnable> threads = new ArrayDeque<>();
    private final List<String> granted = new ArrayList<>();

    private FlushScheduler.Client client(String name) {
        return () -> granted.add(name);
    }

    @Test
    void limitsConcurrentFlushesToSlotCount() {
        var scheduler = new FlushScheduler(threads::add, 2);

        assertThat(scheduler.request(client("a"))).isTrue();
        assertThat(scheduler.request(client("b"))).isTrue();
        assertThat(scheduler.request(client("c"))).isFalse();
        assertThat(granted).isEmpty();
    }

    @Test
    void grantsSlotsInFifoOrder() {
        var scheduler = new FlushScheduler(threads::add, 1);
        scheduler.request(client("a"));
        scheduler.request(client("b"));
        scheduler.request(client("c"));

        scheduler.run(() -> granted.add("a flushed"), () -> granted.add("a told"));
        threads.remove().run();
        scheduler.release();

        assertThat(granted).containsExactly("a flushed", "b", "a told", "c");
    }

    @Test
    void failedFlushReleasesSlotAndRunsCallback() {
        var scheduler = new FlushScheduler(threads::add, 1);
        scheduler.request(client("a"));
        scheduler.request(client("b"));
        scheduler.run(
                () -> {
                    throw new IllegalStateException("flush");
                },
                () -> granted.add("a told"));

        assertThatThrownBy(() -> threads.remove().run()).isInstanceOf(IllegalStateException.class);

        assertThat(granted).containsExactly("b", "a told");
    }

    @Test
    void groupsFirstFlushesWhenManyAreWaiting() {
        var sizes = new ArrayList<Integer>();
        var scheduler =
                new FlushScheduler(
                        threads::add,
                        1,
                        Runnable::run,
                        flushes -> sizes.add(flushes.size()),
                        new JournalQueue(threads::add, all -> all, JournalQueue.Timer.NONE));
        scheduler.request(client("first"));
        for (var i = 0; i < FlushScheduler.GROUP_FLUSH_THRESHOLD + 2; i++) {
            scheduler.request(
                    () -> scheduler.runInGroup(new FirstFlush(), () -> granted.add("told")));
        }
        scheduler.release();
        while (!threads.isEmpty()) {
            threads.remove().run();
        }

        assertThat(sizes).containsExactly(FlushScheduler.GROUP_FLUSH_THRESHOLD + 2);
        assertThat(granted).hasSize(FlushScheduler.GROUP_FLUSH_THRESHOLD + 2).containsOnly("told");
        assertThat(scheduler.request(client("next"))).as("a free slot").isTrue();
    }

    private record FirstFlush() implements FlushTicket {

        @Override
        public void run() {
            throw new AssertionError("the flush ran outside its group");
        }

        @Override
        public long endOffset() {
            return 1;
        }

        @Override
        public boolean canGroupFlush() {
            return true;
        }
    }

    @Test
    void grantsReleasedSlotImmediately() {
        var scheduler = new FlushScheduler(threads::add, 1);
        scheduler.request(client("a"));
        scheduler.release();

        assertThat(scheduler.request(client("b"))).isTrue();
    }
}
