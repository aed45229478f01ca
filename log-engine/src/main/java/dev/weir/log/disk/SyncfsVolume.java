// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.diskspace.DiskShortage;
import dev.weir.log.error.LogException;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// Flushes a whole Linux file system with one `syncfs` call, which is cheaper than an fsync of each
/// of many new files.
///
/// Requires Linux 5.8 or later, where `syncfs` reports every write error since its descriptor was
/// opened.
///
/// The call is used only on the kernels and file systems where it is as safe as `fsync`. It reports
/// the errors of the whole file system, so a write error in another program's file also fails the
/// data directory (ADR 0052).
final class SyncfsVolume implements Disk.Volume {

    private static final Pattern VERSION = Pattern.compile("(\\d+)\\.(\\d+).*");

    /// The file systems whose `syncfs` is known to flush every file and to report its errors. FUSE,
    /// network and overlay file systems may do neither.
    private static final Set<String> FILE_SYSTEMS = Set.of("ext4", "xfs", "btrfs", "tmpfs");

    private static final Pattern UNWRITTEN = Pattern.compile("\n(?:Dirty|Writeback): +(\\d+) kB");

    /// About two seconds of a small cloud volume's throughput.
    private static final long BUSY_BYTES = 256L << 20;

    /// The error numbers of a shortage on Linux.
    private static final int ENOSPC = 28;

    private static final int EDQUOT = 122;

    /// The native functions, looked up lazily because most nodes never open a volume.
    @SuppressWarnings("restricted") // Weir always starts the JVM with native access enabled.
    private static final class NativeCalls {

        private static final Linker LINKER = Linker.nativeLinker();

        static final MethodHandle OPEN =
                LINKER.downcallHandle(
                        LINKER.defaultLookup().findOrThrow("open"),
                        FunctionDescriptor.of(
                                ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.JAVA_INT),
                        Linker.Option.firstVariadicArg(2));
        static final MethodHandle SYNCFS =
                ofDescriptor("syncfs", Linker.Option.captureCallState("errno"));
        static final MethodHandle CLOSE = ofDescriptor("close");

        static final MemoryLayout CALL_STATE = Linker.Option.captureStateLayout();
        static final long ERRNO_OFFSET =
                CALL_STATE.byteOffset(MemoryLayout.PathElement.groupElement("errno"));

        private static MethodHandle ofDescriptor(String name, Linker.Option... options) {
            return LINKER.downcallHandle(
                    LINKER.defaultLookup().findOrThrow(name),
                    FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT),
                    options);
        }
    }

    private final Path directory;
    private final FileChannel channel;
    private final int descriptor;

    @GuardedBy("this")
    private boolean closed;

    /// @param channel a channel of the directory
    /// @param descriptor a native file descriptor of the directory
    private SyncfsVolume(Path directory, FileChannel channel, int descriptor) {
        this.directory = directory;
        this.channel = channel;
        this.descriptor = descriptor;
    }

    static Optional<Disk.Volume> open(Path directory) {
        if (!syncfsReportsErrors(
                        System.getProperty("os.name", ""), System.getProperty("os.version", ""))
                || !isSupportedFileSystem(directory)) {
            return Optional.empty();
        }
        FileChannel channel;
        try {
            channel = FileChannel.open(directory, StandardOpenOption.READ);
        } catch (IOException e) {
            throw IoExceptionMapper.of(directory, "open", e);
        }
        try (var arena = Arena.ofConfined()) {
            // O_RDONLY is 0 on every architecture.
            var descriptor =
                    (int) NativeCalls.OPEN.invokeExact(arena.allocateFrom(directory.toString()), 0);
            if (descriptor >= 0) {
                return Optional.of(new SyncfsVolume(directory, channel, descriptor));
            }
            channel.close();
            return Optional.empty();
        } catch (Throwable e) {
            throw new IllegalStateException("the native call open() failed for " + directory, e);
        }
    }

    private static boolean isSupportedFileSystem(Path directory) {
        try {
            return FILE_SYSTEMS.contains(Files.getFileStore(directory).type());
        } catch (IOException _) {
            return false;
        }
    }

    /// Counts the unwritten data of all file systems, because only root can read that of one.
    @Override
    public boolean isBusy() {
        try {
            return unwrittenBytes(Files.readString(Path.of("/proc/meminfo"))) > BUSY_BYTES;
        } catch (IOException _) {
            // A sandbox may hide the file. A slow flush is better than never sharing one.
            return false;
        }
    }

    static long unwrittenBytes(String meminfo) {
        return UNWRITTEN
                .matcher(meminfo)
                .results()
                .mapToLong(line -> Long.parseLong(line.group(1)) << 10)
                .sum();
    }

    static boolean syncfsReportsErrors(String system, String version) {
        var parts = VERSION.matcher(version);
        if (!system.equals("Linux") || !parts.matches()) {
            return false;
        }
        var major = Integer.parseInt(parts.group(1));
        return major > 5 || (major == 5 && Integer.parseInt(parts.group(2)) >= 8);
    }

    /// Calls `syncfs` and then fsyncs the directory. If only file data was dirty, some file systems
    /// leave it in the device's write cache, which the fsync always flushes.
    @Override
    public synchronized void flush() {
        if (closed) {
            throw new LogException.LogClosedException(directory);
        }
        int result;
        int errno;
        try (var arena = Arena.ofConfined()) {
            var callState = arena.allocate(NativeCalls.CALL_STATE);
            result = (int) NativeCalls.SYNCFS.invokeExact(callState, descriptor);
            errno = callState.get(ValueLayout.JAVA_INT, NativeCalls.ERRNO_OFFSET);
        } catch (Throwable e) {
            throw new IllegalStateException("the native call syncfs() failed for " + directory, e);
        }
        if (result != 0) {
            throw IoExceptionMapper.ofFlush(directory, "syncfs", errorOf(errno));
        }
        try {
            channel.force(true);
        } catch (IOException e) {
            throw IoExceptionMapper.ofFlush(directory, "syncfs", e);
        }
    }

    static IOException errorOf(int errno) {
        return errno == ENOSPC || errno == EDQUOT
                ? DiskShortage.error()
                : new IOException("the file system reported a write error (errno " + errno + ")");
    }

    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            try {
                channel.close();
                var _ = (int) NativeCalls.CLOSE.invokeExact(descriptor);
            } catch (Throwable e) {
                throw new IllegalStateException(
                        "failed to close the file system handle of " + directory, e);
            }
        }
    }
}
