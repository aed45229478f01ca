// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/// Validates the positions and sizes passed to [DiskFile] methods, identically for all
/// implementations. Each check throws [IllegalArgumentException].
public final class FileBoundsChecks {

    private FileBoundsChecks() {}

    /// Checks that an allocation starts at the end of the file and extends it.
    public static void checkAllocate(Path path, long fromBytes, long toBytes, long sizeBytes) {
        if (fromBytes != sizeBytes || toBytes <= fromBytes) {
            throw outOfBounds(
                    path,
                    "cannot allocate the range [" + fromBytes + ", " + toBytes + ")",
                    sizeBytes);
        }
    }

    /// Checks that a write starts within the file or at its end, so that it leaves no hole.
    public static void checkWrite(Path path, long position, long sizeBytes) {
        if (position < 0 || position > sizeBytes) {
            throw outOfBounds(path, "cannot write at position " + position, sizeBytes);
        }
    }

    /// Checks that a read position is not negative. It may be beyond the end of the file.
    public static void checkRead(Path path, long position) {
        if (position < 0) {
            throw new IllegalArgumentException(
                    "cannot read at the negative position " + position + ": " + path);
        }
    }

    /// Checks that a new size is between 0 and the current size.
    public static void checkTrim(Path path, long toBytes, long sizeBytes) {
        if (toBytes < 0 || toBytes > sizeBytes) {
            throw outOfBounds(path, "cannot truncate to " + toBytes + " bytes", sizeBytes);
        }
    }

    /// Checks that a mapping is not empty and ends within the file.
    public static void checkMap(Path path, long bytes, long sizeBytes) {
        if (bytes < 1 || bytes > sizeBytes) {
            throw outOfBounds(path, "cannot map " + bytes + " bytes", sizeBytes);
        }
    }

    /// Checks that a slice lies within its mapping.
    public static void checkSlice(Path path, long position, int bytes, long sizeBytes) {
        if (position < 0 || bytes < 0 || position > sizeBytes - bytes) {
            throw outOfBounds(
                    path, "cannot slice " + bytes + " bytes at position " + position, sizeBytes);
        }
    }

    /// Returns the total number of remaining bytes in the buffers.
    public static long remaining(ByteBuffer... sources) {
        var total = 0L;
        for (var source : sources) {
            total += source.remaining();
        }
        return total;
    }

    private static IllegalArgumentException outOfBounds(
            Path path, String operation, long sizeBytes) {
        return new IllegalArgumentException(
                operation + " when the size is " + sizeBytes + " bytes: " + path);
    }
}
