// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import java.util.Optional;

/// Reads the identity and the size of a file. On Linux, it avoids reading the file's timestamps,
/// because reading them can slow down the next flush.
///
/// The JDK always reads the timestamps too. Once they have been read, Linux updates them at the
/// next write, and the next flush may have to write the inode too. On ext4 without a journal, that
/// raised a flush from 250 to 350 microseconds. A `statx` call that omits the timestamps takes
/// about 4 microseconds, and has no such effect.
///
/// Thread-safe.
final class FileStatusReader {

    private static final Optional<MethodHandle> STATX = findStatx();

    private static final int AT_FDCWD = -100;
    private static final int STATX_INO_AND_SIZE = 0x100 | 0x200;

    // The layout of `struct statx` is the same on every architecture.
    private static final int STRUCT_BYTES = 256;
    private static final int MASK_AT = 0;
    private static final int INODE_AT = 32;
    private static final int SIZE_AT = 40;
    private static final int DEVICE_MAJOR_AT = 136;
    private static final int DEVICE_MINOR_AT = 140;

    private record FileKey(long device, long inode) {}

    private FileStatusReader() {}

    @SuppressWarnings("restricted") // Called only if native access is enabled.
    private static Optional<MethodHandle> findStatx() {
        if (!System.getProperty("os.name", "").equals("Linux")
                || !FileStatusReader.class.getModule().isNativeAccessEnabled()) {
            return Optional.empty();
        }
        var linker = Linker.nativeLinker();
        var signature =
                FunctionDescriptor.of(
                        ValueLayout.JAVA_INT,
                        ValueLayout.JAVA_INT,
                        ValueLayout.ADDRESS,
                        ValueLayout.JAVA_INT,
                        ValueLayout.JAVA_INT,
                        ValueLayout.ADDRESS);
        return linker.defaultLookup()
                .find("statx")
                .map(address -> linker.downcallHandle(address, signature));
    }

    /// Returns the status of a file. Blocks if the disk hangs.
    ///
    /// @throws java.nio.file.NoSuchFileException if there is no such file
    static Disk.FileStatus read(Path file) throws IOException {
        var status = STATX.flatMap(statx -> readNatively(statx, file));
        return status.isPresent() ? status.get() : readWithTimestamps(file);
    }

    /// Returns empty after any error, which the JDK then describes.
    private static Optional<Disk.FileStatus> readNatively(MethodHandle statx, Path file) {
        try (var arena = Arena.ofConfined()) {
            var name = arena.allocateFrom(file.toString());
            var fields = arena.allocate(STRUCT_BYTES, Long.BYTES);
            if ((int) statx.invokeExact(AT_FDCWD, name, 0, STATX_INO_AND_SIZE, fields) != 0
                    || (fields.get(ValueLayout.JAVA_INT, MASK_AT) & STATX_INO_AND_SIZE)
                            != STATX_INO_AND_SIZE) {
                return Optional.empty();
            }
            long device =
                    makedev(
                            fields.get(ValueLayout.JAVA_INT, DEVICE_MAJOR_AT),
                            fields.get(ValueLayout.JAVA_INT, DEVICE_MINOR_AT));
            return Optional.of(
                    new Disk.FileStatus(
                            new FileKey(device, fields.get(ValueLayout.JAVA_LONG, INODE_AT)),
                            fields.get(ValueLayout.JAVA_LONG, SIZE_AT)));
        } catch (Throwable e) {
            throw new IllegalStateException("the native call statx() failed for " + file, e);
        }
    }

    /// Combines the parts of a device number as the C library does.
    private static long makedev(long major, long minor) {
        return ((major & 0xfffff000L) << 32)
                | ((major & 0xfffL) << 8)
                | ((minor & 0xffffff00L) << 12)
                | (minor & 0xffL);
    }

    /// Returns the same status as [#read], through the JDK.
    static Disk.FileStatus readWithTimestamps(Path file) throws IOException {
        if (STATX.isPresent()) {
            var fields = Files.readAttributes(file, "unix:dev,ino,size");
            if (fields.get("dev") instanceof Long device
                    && fields.get("ino") instanceof Long inode
                    && fields.get("size") instanceof Long sizeBytes) {
                return new Disk.FileStatus(new FileKey(device, inode), sizeBytes);
            }
        }
        var attributes = Files.readAttributes(file, BasicFileAttributes.class);
        return new Disk.FileStatus(
                Objects.requireNonNullElse(attributes.fileKey(), ""), attributes.size());
    }
}
