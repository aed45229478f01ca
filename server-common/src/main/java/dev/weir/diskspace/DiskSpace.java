// SPDX-License-Identifier: Apache-2.0
package dev.weir.diskspace;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;

/// The capacity of a file system at one moment.
///
/// @param totalBytes its size; 0 if unknown
/// @param freeBytes the bytes that this process can still allocate
/// @param totalInodes the number of files that it can hold; 0 if unknown or unlimited
/// @param freeInodes the number of files that this process can still create
public record DiskSpace(long totalBytes, long freeBytes, long totalInodes, long freeInodes) {

    /// The inodes that record data must leave for state files and the cluster metadata.
    public static final int RESERVED_INODES = 64;

    /// Java has no API for inodes, so they are known only where the layout of `statvfs` is.
    private static final boolean HAS_STATVFS =
            System.getProperty("os.name", "").equals("Linux")
                    && ValueLayout.ADDRESS.byteSize() == Long.BYTES
                    && DiskSpace.class.getModule().isNativeAccessEnabled();

    @SuppressWarnings("restricted") // Loaded only if native access is enabled.
    private static final class Statvfs {

        /// More than the size of `struct statvfs`, whose first fields all have 64 bits.
        static final int FIELDS = 32;

        static final int F_FRSIZE = 1;
        static final int F_BLOCKS = 2;
        static final int F_BAVAIL = 4;
        static final int F_FILES = 5;
        static final int F_FAVAIL = 7;

        static final MethodHandle CALL =
                Linker.nativeLinker()
                        .downcallHandle(
                                Linker.nativeLinker().defaultLookup().findOrThrow("statvfs"),
                                FunctionDescriptor.of(
                                        ValueLayout.JAVA_INT,
                                        ValueLayout.ADDRESS,
                                        ValueLayout.ADDRESS));
    }

    /// Measures the file system of `path`. Everything is unknown if the path does not exist. Blocks
    /// if the disk hangs.
    public static DiskSpace of(Path path) {
        if (HAS_STATVFS) {
            return statvfs(path);
        }
        var file = path.toFile();
        return new DiskSpace(file.getTotalSpace(), file.getUsableSpace(), 0, 0);
    }

    private static DiskSpace statvfs(Path path) {
        try (var arena = Arena.ofConfined()) {
            var fields = arena.allocate(ValueLayout.JAVA_LONG, Statvfs.FIELDS);
            if ((int) Statvfs.CALL.invokeExact(arena.allocateFrom(path.toString()), fields) != 0) {
                return new DiskSpace(0, 0, 0, 0);
            }
            return new DiskSpace(
                    bytesOf(fields, Statvfs.F_BLOCKS),
                    bytesOf(fields, Statvfs.F_BAVAIL),
                    fields.getAtIndex(ValueLayout.JAVA_LONG, Statvfs.F_FILES),
                    fields.getAtIndex(ValueLayout.JAVA_LONG, Statvfs.F_FAVAIL));
        } catch (Throwable e) {
            throw new IllegalStateException("the native call statvfs() failed for " + path, e);
        }
    }

    /// Some network file systems report more bytes than a `long` holds.
    private static long bytesOf(MemorySegment fields, int blocksField) {
        long blocks = fields.getAtIndex(ValueLayout.JAVA_LONG, blocksField);
        long blockBytes = Math.max(1, fields.getAtIndex(ValueLayout.JAVA_LONG, Statvfs.F_FRSIZE));
        return blocks < 0 || blocks > Long.MAX_VALUE / blockBytes
                ? Long.MAX_VALUE
                : blocks * blockBytes;
    }

    /// Returns whether fewer than `bytes` are known to be free.
    public boolean lacksBytes(long bytes) {
        return totalBytes > 0 && freeBytes < bytes;
    }

    /// Returns whether fewer than `inodes` are known to be free.
    public boolean lacksInodes(long inodes) {
        return totalInodes > 0 && freeInodes >= 0 && freeInodes < inodes;
    }
}
