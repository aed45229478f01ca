// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.checkpoint;

import dev.weir.log.error.LogException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.UUID;

/// Identifies one boot of the operating system. If the ID is unchanged after a process restarts,
/// the machine did not reboot, so unflushed writes are still in the page cache.
///
/// @param value an opaque string of at most 128 characters
public record BootId(String value) {

    private static final Path FILE = Path.of("/proc/sys/kernel/random/boot_id");
    private static final int MAX_CHARS = 128;
    private static final BootId OF_THIS_PROCESS = new BootId(UUID.randomUUID().toString());

    /// Rejects a blank or oversized value with an [IllegalArgumentException].
    public BootId {
        if (value.isBlank() || value.length() > MAX_CHARS) {
            throw new IllegalArgumentException(
                    "the boot id must be non-blank and at most "
                            + MAX_CHARS
                            + " characters long, but has "
                            + value.length());
        }
    }

    /// Returns the boot ID of the running system. On a system that does not provide one, each
    /// process has its own, so recovery treats every crash as a power loss.
    public static BootId ofThisMachine() {
        return readFrom(FILE);
    }

    static BootId readFrom(Path file) {
        try {
            return new BootId(Files.readString(file).strip());
        } catch (NoSuchFileException _) {
            return OF_THIS_PROCESS;
        } catch (IOException e) {
            throw new LogException.DiskFailedException(file, "read", e);
        }
    }
}
