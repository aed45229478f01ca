// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/// Tests making the first records of many new logs durable with a single file system sync.
class GroupFlushTest {

    private static final Path DATA = Path.of("/data");
    private static final int NEW_LOGS = 30;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(disk, DATA);
    private final LogDirectory directory =
            fixture.open(LogFixture.BUDGETS.withMaxOpenFiles(20), Runnable::run);
    private final List<PartitionLog> logs =
            open(directory, 0, GroupFlusher.MIN_LOGS + NEW_LOGS).stream()
                    .skip(GroupFlusher.MIN_LOGS)
                    .toList();

    private static List<PartitionLog> open(LogDirectory directory, int from, int count) {
        return IntStream.range(from, from + count)
                .mapToObj(i -> new TopicIdPartition(new UUID(1, 2), i))
                .map(id -> PartitionLog.open(directory, id, LogFixture.SMALL, 0))
                .toList();
    }

    private List<FlushTicket> begin() {
        var tickets = new ArrayList<FlushTicket>();
        for (var log : logs) {
            log.append(LogFixture.batch("a", 3), 5, 0);
            tickets.add(log.beginFlush().orElseThrow());
        }
        return tickets;
    }

    private List<FlushResult> complete(List<FlushTicket> tickets) {
        return IntStream.range(0, logs.size())
                .mapToObj(i -> logs.get(i).complete(tickets.get(i)))
                .toList();
    }

    @Test
    void oneFlushMakesAllNewLogsDurable() {
        var tickets = begin();
        assertThat(tickets).allMatch(FlushTicket::canGroupFlush);
        var before = disk.operations();
        var flushes = new ArrayList<DiskOperation>();
        disk.observe(flushes::add);
        directory.groupFlush(tickets);
        flushes.removeIf(
                operation ->
                        switch (operation.kind()) {
                            case FLUSH, SYNC_DIRECTORY, SYNC_ALL -> false;
                            default -> true;
                        });

        assertThat(complete(tickets)).allMatch(FlushResult.Durable.class::isInstance);
        assertThat(disk.operations()).isGreaterThan(before);
        assertThat(flushes).hasSize(1);
        for (var policy : List.of(CrashPolicy.none(), CrashPolicy.all())) {
            var again = fixture.on(disk.crashed(policy)).open();
            assertThat(open(again, GroupFlusher.MIN_LOGS, NEW_LOGS))
                    .allMatch(log -> log.logEndOffset() == 3 && log.latestEpoch() == 5);
        }
    }

    @Test
    void fileSystemErrorFailsAllFlushes() {
        var tickets = begin();
        disk.inject(
                operation ->
                        operation.kind() == DiskOperation.Kind.SYNC_ALL
                                ? new DiskFault.IoError()
                                : new DiskFault.None());
        directory.groupFlush(tickets);

        assertThat(complete(tickets)).allMatch(FlushResult.Failed.class::isInstance);
        assertThat(logs).allMatch(log -> log.durableEndOffset() == 0);
        assertThat(directory.failure()).isPresent();
    }

    /// A write error of these logs may have been reported to another caller before the volume was
    /// opened.
    @Test
    void logsWrittenBeforeVolumeFlushIndividually() {
        var other = LogFixture.formatted(new SimulatedDisk(), DATA).open();
        var early = open(other, 0, 2);
        early.getFirst().append(LogFixture.batch("a", 1), 1, 0);
        open(other, 2, GroupFlusher.MIN_LOGS);
        early.getLast().append(LogFixture.batch("a", 1), 1, 0);

        assertThat(early)
                .extracting(log -> log.beginFlush().orElseThrow().canGroupFlush())
                .containsExactly(false, true);
    }

    @Test
    void largeLaterFlushIsNotGrouped() {
        var tickets = begin();
        directory.groupFlush(tickets);
        complete(tickets);
        logs.getFirst().append(LogFixture.batch("b".repeat(200_000), 1), 5, 0);

        assertThat(logs.getFirst().beginFlush().orElseThrow().canGroupFlush()).isFalse();
    }
}
