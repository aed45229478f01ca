// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.group.core.GroupStateRecord;
import dev.weir.replica.Partition;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.core.Durability;
import dev.weir.replica.core.NotLeaderHint;
import dev.weir.replica.core.ProduceOutcome;
import dev.weir.replica.core.ProduceReceipt;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ScheduledThreadPoolExecutor;

/// Tests when [OffsetsPartitionLog] allows the coordinator to reload the log in the same leader
/// epoch.
class OffsetsPartitionLogTest {

    private static final int EPOCH = 3;
    private static final NotLeaderHint HINT = new NotLeaderHint(2, EPOCH);

    private final Queue<ProduceListener> appends = new ArrayDeque<>();
    private final List<String> events = new ArrayList<>();

    /// Runs callbacks on the test's thread.
    private final ScheduledThreadPoolExecutor executor =
            new ScheduledThreadPoolExecutor(1) {
                @Override
                public void execute(Runnable task) {
                    task.run();
                }
            };

    private final OffsetsPartitionLog log =
            new OffsetsPartitionLog(partition(), EPOCH, executor, _ -> events.add("failed"));

    @AfterEach
    void stopExecutor() {
        executor.shutdownNow();
    }

    @Test
    void appendEndsWhenCommitted() {
        append();
        assertThat(log.isAppending()).isTrue();

        appends.remove().onOutcome(accepted());

        assertThat(events).containsExactly("committed");
        assertThat(log.isAppending()).isFalse();
    }

    @Test
    void appendInFlightOutlastsClose() {
        append();
        log.close();
        assertThat(log.isAppending()).isTrue();

        appends.remove().onOutcome(accepted());

        assertThat(log.isAppending()).isFalse();
    }

    @Test
    void appendStartedByCommitCallbackIsInFlight() {
        log.append(List.of(new GroupStateRecord.GroupRemoved("g")), 0, 0, this::append);

        appends.remove().onOutcome(accepted());

        assertThat(log.isAppending()).isTrue();
    }

    @Test
    void appendEndsWhenRejectedWithoutWriting() {
        append();

        appends.remove().onOutcome(new ProduceOutcome.Rejected(HINT, false));

        assertThat(events).containsExactly("failed");
        assertThat(log.isAppending()).isFalse();
    }

    @ParameterizedTest
    @MethodSource("unknownOutcomes")
    void appendWithUnknownOutcomeNeverEnds(ProduceOutcome outcome) {
        append();

        appends.remove().onOutcome(outcome);

        assertThat(events).containsExactly("failed");
        assertThat(log.isAppending()).isTrue();
    }

    static List<ProduceOutcome> unknownOutcomes() {
        return List.of(
                new ProduceOutcome.Rejected(HINT, true),
                new ProduceOutcome.LogDirOffline("I/O error", true),
                new ProduceOutcome.Closed(true),
                new ProduceOutcome.TimedOut());
    }

    private void append() {
        log.append(
                List.of(new GroupStateRecord.GroupRemoved("g")),
                0,
                0,
                () -> events.add("committed"));
    }

    private static ProduceOutcome accepted() {
        return new ProduceOutcome.Accepted(
                new ProduceReceipt(
                        0, 1, EPOCH, Durability.FSYNC, List.of(1), List.of(1), false, -1));
    }

    /// Returns a partition that only records the listeners of produce requests.
    private Partition partition() {
        return (Partition)
                Proxy.newProxyInstance(
                        Partition.class.getClassLoader(),
                        new Class<?>[] {Partition.class},
                        (_, method, arguments) -> {
                            assertThat(method.getName()).isEqualTo("produce");
                            appends.add((ProduceListener) arguments[1]);
                            return null;
                        });
    }
}
