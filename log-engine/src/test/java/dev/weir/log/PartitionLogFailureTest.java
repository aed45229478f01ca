// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static dev.weir.log.LogFixture.batch;
import static dev.weir.log.LogFixture.flush;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.error.LogException;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.DiskOperation.Kind;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/// Tests how a [PartitionLog] handles a full disk, I/O errors, exhausted file descriptors and
/// corrupt batches.
class PartitionLogFailureTest {

    private SimulatedDisk disk;
    private LogFixture fixture;
    private LogDirectory directory;
    private PartitionLog log;

    @BeforeEach
    void openLog() {
        disk = new SimulatedDisk();
        fixture = LogFixture.formatted(disk, Path.of("/data"));
        directory = fixture.open();
        log = LogFixture.log(directory);
    }

    private void injectIoError(Kind kind) {
        disk.inject(
                operation ->
                        operation.kind() == kind ? new DiskFault.IoError() : new DiskFault.None());
    }

    @Test
    void fullDiskThrowsDiskFullAndReadsContinue() {
        var appended = fillTheDisk();

        assertThatThrownBy(() -> log.append(batch("more", 100), 0, 0))
                .isInstanceOf(LogException.DiskFullException.class);
        assertThat(log.failure()).isEmpty();
        assertThat(LogFixture.batches(log, 0, 10_000)).hasSize(appended);
    }

    @Test
    void resumesAppendsAfterSpaceIsFreedWithoutOverwriting() {
        var appended = fillTheDisk();
        // The bytes that the failed write left after the end are undefined, so the segment is
        // sealed.
        assertThat(log.segments().getLast().sealed()).isTrue();
        disk.limitTo(Long.MAX_VALUE);

        log.append(batch("again", 1), 0, 0);

        assertThat(flush(log)).isEqualTo(new FlushResult.Durable(log.logEndOffset()));
        assertThat(LogFixture.batches(log, 0, 10_000)).hasSize(appended + 1);
        fixture = fixture.on(disk.crashed(CrashPolicy.all()));
        log = LogFixture.log(fixture.open());
        assertThat(LogFixture.batches(log, 0, 10_000)).hasSize(appended + 1);
    }

    private int fillTheDisk() {
        log.append(batch("v", 1), 0, 0);
        disk.limitTo(6_000);
        var appended = 1;
        try {
            while (true) {
                log.append(batch("v" + appended, 10), 0, 0);
                appended++;
            }
        } catch (LogException.DiskFullException e) {
            return appended;
        }
    }

    @Test
    void diskFullAtFirstBatchLeavesBaseOffsetReusable() {
        disk.limitTo(1_000);
        assertThatThrownBy(() -> log.append(batch("x".repeat(3_000), 1), 0, 0))
                .isInstanceOf(LogException.DiskFullException.class);
        assertThatThrownBy(() -> log.append(batch("x".repeat(3_000), 1), 0, 0))
                .isInstanceOf(LogException.DiskFullException.class);
        disk.limitTo(Long.MAX_VALUE);

        log.append(batch("fits", 1), 0, 0);

        assertThat(log.logEndOffset()).isEqualTo(1);
        assertThat(log.segments()).extracting(SegmentInfo::baseOffset).containsExactly(0L);
        assertThat(flush(log)).isEqualTo(new FlushResult.Durable(1));
    }

    @Test
    void diskFullWhileRemovingEmptySegmentRejectsOnlyThatAppend() {
        disk.limitTo(1_000);
        assertThatThrownBy(() -> log.append(batch("x".repeat(3_000), 1), 0, 0))
                .isInstanceOf(LogException.DiskFullException.class);
        disk.limitTo(Long.MAX_VALUE);
        disk.inject(
                operation -> {
                    if (operation.kind() == Kind.RENAME
                            && operation.path().toString().endsWith(SegmentFileNames.SIDECAR)) {
                        throw new LogException.DiskFullException(operation.path(), 0, null);
                    }
                    return new DiskFault.None();
                });
        assertThatThrownBy(() -> log.append(batch("a", 1), 0, 0))
                .isInstanceOf(LogException.DiskFullException.class);
        disk.inject(_ -> new DiskFault.None());

        log.append(batch("a", 1), 0, 0);

        assertThat(flush(log)).isEqualTo(new FlushResult.Durable(1));
        assertThat(log.segments()).extracting(SegmentInfo::baseOffset).containsExactly(0L);
    }

    @Test
    void descriptorExhaustionRejectsWritesWithoutFailingLog() {
        injectDescriptorExhaustion(Kind.CREATE);
        assertThatThrownBy(() -> log.append(batch("a", 1), 0, 0))
                .isInstanceOf(LogException.ResourcesExhaustedException.class);
        disk.inject(_ -> new DiskFault.None());
        log.append(batch("a", 1), 0, 0);
        injectDescriptorExhaustion(Kind.CREATE);
        assertThat(flush(log)).isInstanceOf(FlushResult.Rejected.class);
        injectDescriptorExhaustion(Kind.SYNC_DIRECTORY);
        assertThat(flush(log)).isInstanceOf(FlushResult.Rejected.class);
        assertThat(log.durableEndOffset()).isZero();
        disk.inject(_ -> new DiskFault.None());

        assertThat(flush(log)).isEqualTo(new FlushResult.Durable(1));
        assertThat(log.failure()).isEmpty();
        assertThat(directory.failure()).isEmpty();
        disk = disk.crashed(CrashPolicy.none());
        log = LogFixture.log(fixture.on(disk).open());
        assertThat(log.logEndOffset()).isEqualTo(1);
    }

    private void injectDescriptorExhaustion(Kind kind) {
        disk.inject(
                operation -> {
                    if (operation.kind() == kind) {
                        throw new LogException.ResourcesExhaustedException(
                                operation.path(), "open", new IOException("Too many open files"));
                    }
                    return new DiskFault.None();
                });
    }

    @Test
    void nothingBecomesDurableAfterFailedFlush() {
        log.append(batch("a", 1), 0, 0);
        injectIoError(Kind.FLUSH);
        assertThat(flush(log)).isInstanceOf(FlushResult.Failed.class);
        disk.inject(_ -> new DiskFault.None());

        assertThat(log.durableEndOffset()).isZero();
        assertThat(log.failure()).isPresent();
        assertThat(directory.failure()).isPresent();
        assertThat(log.beginFlush()).isEmpty();
        assertThatThrownBy(() -> log.append(batch("b", 1), 0, 0))
                .isInstanceOf(LogException.DiskFailedException.class);
        assertThat(LogFixture.batches(log, 0, 100)).hasSize(1);
    }

    @Test
    void flushAbortedByJvmErrorFailsLog() {
        log.append(batch("a", 1), 0, 0);
        var ticket = log.beginFlush().orElseThrow();
        disk.inject(
                operation -> {
                    if (operation.kind() == Kind.FLUSH) {
                        throw new OutOfMemoryError("Cannot reserve direct buffer memory");
                    }
                    return new DiskFault.None();
                });
        assertThatThrownBy(ticket::run).isInstanceOf(OutOfMemoryError.class);
        disk.inject(_ -> new DiskFault.None());

        assertThat(log.complete(ticket)).isInstanceOf(FlushResult.Failed.class);
        assertThat(log.durableEndOffset()).isZero();
        assertThat(log.failure()).isPresent();
    }

    @Test
    void flushFailurePersistsAcrossRestart() {
        log.append(batch("a", 1), 0, 0);
        var ticket = log.beginFlush().orElseThrow();
        var failed = new AtomicBoolean();
        disk.inject(
                operation ->
                        operation.kind() == Kind.FLUSH && failed.compareAndSet(false, true)
                                ? new DiskFault.IoError()
                                : new DiskFault.None());
        ticket.run();
        assertThat(log.complete(ticket)).isInstanceOf(FlushResult.Failed.class);
        log.close();
        directory.close();
        var marker = directory.path().resolve(DiskFailureMarker.FILE);

        assertThatThrownBy(() -> fixture.open())
                .isInstanceOf(LogException.PreviousFailureException.class)
                .hasMessageContaining("Input/output error")
                .hasMessageContaining("remove " + marker);
        disk.delete(marker);

        try (var again = fixture.open()) {
            assertThat(again.failure()).isEmpty();
        }
    }

    @Test
    void failureOfOneLogFailsWholeDirectory() {
        log.append(batch("a", 1), 0, 0);
        var other =
                PartitionLog.open(
                        directory,
                        new TopicIdPartition(LogFixture.PARTITION.topicId(), 9),
                        LogFixture.SMALL,
                        0);
        other.append(batch("b", 1), 0, 0);
        var ticket = other.beginFlush().orElseThrow();
        ticket.run();
        injectIoError(Kind.WRITE);
        assertThatThrownBy(() -> log.append(batch("c", 1), 0, 0))
                .isInstanceOf(LogException.DiskFailedException.class);
        disk.inject(_ -> new DiskFault.None());

        assertThat(other.complete(ticket)).isInstanceOf(FlushResult.Failed.class);
        assertThat(other.durableEndOffset()).isZero();
    }

    @Test
    void failedTruncationFailsLog() {
        for (var i = 0; i < 60; i++) {
            log.append(batch("v" + i, 1), 0, 0);
        }
        injectIoError(Kind.SYNC_DIRECTORY);
        assertThatThrownBy(() -> log.truncateTo(3))
                .isInstanceOf(LogException.DiskFailedException.class);
        disk.inject(_ -> new DiskFault.None());

        assertThatThrownBy(() -> log.append(batch("x", 1), 0, 0))
                .isInstanceOf(LogException.DiskFailedException.class);
    }

    @Test
    void diskFullOnStateFilesOnlyDelaysFlush() {
        log.append(batch("a", 1), 0, 0);
        var ticket = log.beginFlush().orElseThrow();
        disk.limitTo(0);
        ticket.run();

        assertThat(log.complete(ticket)).isInstanceOf(FlushResult.Rejected.class);

        assertThat(log.durableEndOffset()).isZero();
        disk.limitTo(Long.MAX_VALUE);
        assertThat(flush(log)).isEqualTo(new FlushResult.Durable(1));
    }

    @Test
    void closeThrowsButClosesWhenFlushFails() {
        log.append(batch("a", 1), 0, 0);
        disk.limitTo(0);
        assertThatThrownBy(log::close).isInstanceOf(LogException.DiskFullException.class);
        assertThat(log.durableEndOffset()).isZero();
        disk.limitTo(Long.MAX_VALUE);

        log = LogFixture.log(directory);
        log.append(batch("b", 1), 0, 0);
        injectIoError(Kind.FLUSH);
        assertThatThrownBy(log::close).isInstanceOf(LogException.DiskFailedException.class);
        assertThat(log.durableEndOffset()).isEqualTo(1);
    }

    @Test
    void closeThrowsButClosesDuringIncompleteTruncation() {
        log.append(batch("a", 1), 0, 0);
        log.append(batch("b", 1), 0, 0);
        disk.limitTo(0);
        assertThatThrownBy(() -> log.truncateTo(1))
                .isInstanceOf(LogException.DiskFullException.class);

        assertThatThrownBy(log::close).isInstanceOf(IllegalStateException.class);

        disk.limitTo(Long.MAX_VALUE);
        assertThat(LogFixture.log(directory).logEndOffset()).isPositive();
    }

    @Test
    void neverServesCorruptBatch() {
        for (var i = 0; i < 3; i++) {
            log.append(batch("v" + i, 1), 0, 0);
        }
        log.close();
        directory.close();
        var size = batch("v0", 1).remaining();
        try (var file = disk.open(log.segments().getFirst().file())) {
            file.write(2L * size - 1, ByteBuffer.wrap(new byte[] {99}));
        }
        log = LogFixture.log(fixture.open());

        var before = ((ReadResult.Batches) log.read(0, 3 * size, 3, true)).slice();
        assertThat(before.nextOffset()).isEqualTo(1);
        assertThat(before.sizeBytes()).isEqualTo(size);
        before.release();
        assertThatThrownBy(() -> log.read(1, size, 3, true))
                .isInstanceOf(LogException.CorruptLogException.class)
                .satisfies(
                        e ->
                                assertThat(((LogException.CorruptLogException) e).position())
                                        .isEqualTo(size));
    }

    @Test
    void powerLossBeforeFirstFlushLeavesEmptyLog() {
        log.append(List.of(batch("a", 1), batch("b", 2)), 0, 0);
        fixture = fixture.on(disk.crashed(CrashPolicy.none()));

        log = LogFixture.log(fixture.open());

        assertThat(log.logEndOffset()).isZero();
        log.append(batch("c", 1), 0, 0);
    }
}
