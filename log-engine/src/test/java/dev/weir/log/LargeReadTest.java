// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.disk.RealDisk;
import dev.weir.log.error.LogException;
import dev.weir.log.segment.LogSlice;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;

/// Tests large reads, which are verified and copied into pooled buffers, or served from a memory
/// mapping when the pool is exhausted.
class LargeReadTest {

    private static final int LARGE = 1 << 20;

    @TempDir Path temporary;

    private final RealDisk disk = new RealDisk();
    private PartitionLog log;
    private Path segment;

    @BeforeEach
    void appendALargeBatch() {
        var fixture = LogFixture.formatted(disk, temporary.resolve("data"));
        var directory =
                fixture.open(
                        new LogDirectoryConfig(4 << 20, 100, 4 << 20, 100, 512, 4096),
                        Runnable::run);
        log = LogFixture.log(directory);
        log.append(LogFixture.batch("x".repeat(1_000), 900), 0, 0);
        segment = log.segments().getFirst().file();
    }

    private LogSlice read() {
        return read(false);
    }

    private LogSlice read(boolean mayBlock) {
        return ((ReadResult.Batches) log.read(0, LARGE, log.logEndOffset(), mayBlock)).slice();
    }

    /// Asserts that a non-blocking read defers to a blocking one, which reports the corruption.
    /// Finding the end of a corrupt batch requires reading the file.
    private void assertCorruptionDetected() {
        assertThat(log.read(0, LARGE, log.logEndOffset(), false))
                .isInstanceOf(ReadResult.WouldBlock.class);
        assertThatThrownBy(() -> read(true)).isInstanceOf(LogException.CorruptLogException.class);
    }

    /// Changes a byte in the middle of the stored batch.
    private void corrupt() {
        try (var file = disk.open(segment)) {
            file.write(LARGE / 2, ByteBuffer.wrap(new byte[] {'?'}));
        }
    }

    @Test
    void largeReadVerifiesRecentlyWrittenData() {
        read().release();

        corrupt();

        assertCorruptionDetected();
    }

    @Test
    void mappedReadOfSealedSegmentIsVerified() {
        log.append(LogFixture.batch("y", 1), 0, 0);
        var held = new ArrayList<LogSlice>();
        for (var i = 0; i < 40; i++) {
            held.add(read());
        }

        corrupt();

        assertThat(held.getFirst().buffer().get(LARGE / 2)).isEqualTo((byte) 'x');
        assertThat(held.getLast().buffer().get(LARGE / 2)).isEqualTo((byte) '?');
        assertCorruptionDetected();
        held.forEach(LogSlice::release);
    }

    @Test
    void slowReadersGetMappedPagesWhenBufferPoolIsFull() {
        var held = new ArrayList<LogSlice>();
        for (var i = 0; i < 40; i++) {
            held.add(read());
        }

        corrupt();

        assertThat(held.getFirst().buffer().get(LARGE / 2)).isEqualTo((byte) 'x');
        assertThat(held.getLast().buffer().get(LARGE / 2)).isEqualTo((byte) '?');
        held.forEach(LogSlice::release);
        assertCorruptionDetected();
    }
}
