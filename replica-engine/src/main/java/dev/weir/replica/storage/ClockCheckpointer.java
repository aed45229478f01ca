// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.log.LogDirectory;
import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.replica.Clocks;
import dev.weir.replica.clock.ClockMonitor;

import java.nio.ByteBuffer;
import java.util.OptionalLong;

/// Stores the last trusted wall-clock time in a data directory, so that the [ClockMonitor] of the
/// next start can compare its clock with that time.
final class ClockCheckpointer {
    static final String FILE = "known-time";

    private final CheckpointFile file;
    private final ClockMonitor monitor;

    /// Reads the file. A corrupt one is treated as missing, so the current clock is trusted.
    ClockCheckpointer(LogDirectory directory, Clocks clocks) {
        file = new CheckpointFile(directory.disk(), directory.path(), FILE, "TIME", 1);
        monitor = new ClockMonitor(read(file), clocks);
    }

    private static OptionalLong read(CheckpointFile file) {
        return file.read() instanceof CheckpointFile.ReadOutcome.Present(_, var payload)
                        && payload.remaining() >= Long.BYTES
                ? OptionalLong.of(payload.getLong())
                : OptionalLong.empty();
    }

    ClockMonitor monitor() {
        return monitor;
    }

    /// Checks the clock, and writes the time that is trusted afterwards. Durable on return.
    void checkpoint() {
        monitor.mayExpire();
        file.write(ByteBuffer.allocate(Long.BYTES).putLong(monitor.trustedWallMs()).array());
    }
}
