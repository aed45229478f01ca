// SPDX-License-Identifier: Apache-2.0
package dev.weir.benchmarks.append;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;

/// Bindings for the Linux x86-64 system calls that the append benchmark needs and Java does not
/// expose.
///
/// A failed call throws an `IOException` that names the call; `errno` is not captured.
final class LinuxSystemCalls {

    private static final Linker LINKER = Linker.nativeLinker();
    private static final int OPEN_READ_WRITE = 2;
    private static final int PROTECT_READ_WRITE = 3;
    private static final int MAP_SHARED = 1;
    private static final int ADVICE_POPULATE_WRITE = 23;
    private static final int START_WRITEBACK = 2;

    private static final MethodHandle OPEN =
            LINKER.downcallHandle(
                    LINKER.defaultLookup().findOrThrow("open"),
                    FunctionDescriptor.of(
                            ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.JAVA_INT),
                    Linker.Option.firstVariadicArg(2));
    private static final MethodHandle FALLOCATE =
            handle(
                    "fallocate",
                    FunctionDescriptor.of(
                            ValueLayout.JAVA_INT,
                            ValueLayout.JAVA_INT,
                            ValueLayout.JAVA_INT,
                            ValueLayout.JAVA_LONG,
                            ValueLayout.JAVA_LONG));
    private static final MethodHandle FTRUNCATE =
            handle(
                    "ftruncate",
                    FunctionDescriptor.of(
                            ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, ValueLayout.JAVA_LONG));
    private static final MethodHandle MMAP =
            handle(
                    "mmap",
                    FunctionDescriptor.of(
                            ValueLayout.JAVA_LONG,
                            ValueLayout.JAVA_LONG,
                            ValueLayout.JAVA_LONG,
                            ValueLayout.JAVA_INT,
                            ValueLayout.JAVA_INT,
                            ValueLayout.JAVA_INT,
                            ValueLayout.JAVA_LONG));
    private static final MethodHandle MUNMAP =
            handle(
                    "munmap",
                    FunctionDescriptor.of(
                            ValueLayout.JAVA_INT, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG));
    private static final MethodHandle MADVISE =
            handle(
                    "madvise",
                    FunctionDescriptor.of(
                            ValueLayout.JAVA_INT,
                            ValueLayout.JAVA_LONG,
                            ValueLayout.JAVA_LONG,
                            ValueLayout.JAVA_INT));
    private static final MethodHandle SYNC_FILE_RANGE =
            handle(
                    "sync_file_range",
                    FunctionDescriptor.of(
                            ValueLayout.JAVA_INT,
                            ValueLayout.JAVA_INT,
                            ValueLayout.JAVA_LONG,
                            ValueLayout.JAVA_LONG,
                            ValueLayout.JAVA_INT));

    private LinuxSystemCalls() {}

    private static MethodHandle handle(String name, FunctionDescriptor descriptor) {
        return LINKER.downcallHandle(LINKER.defaultLookup().findOrThrow(name), descriptor);
    }

    private interface Call {
        long run() throws Throwable;
    }

    private static long checked(String name, Call call) throws IOException {
        long result;
        try {
            result = call.run();
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException(name, e);
        }
        if (result == -1) {
            throw new IOException(name + " failed");
        }
        return result;
    }

    /// Opens an existing file for reading and writing, and returns a new descriptor.
    static int open(Path file) throws IOException {
        try (var arena = Arena.ofConfined()) {
            var name = arena.allocateFrom(file.toString());
            return (int) checked("open", () -> (int) OPEN.invokeExact(name, OPEN_READ_WRITE));
        }
    }

    /// Allocates blocks for a range, extending the file if necessary. The file system marks them as
    /// unwritten, and they read as zeros.
    static void fallocate(int descriptor, long from, long bytes) throws IOException {
        checked("fallocate", () -> (int) FALLOCATE.invokeExact(descriptor, 0, from, bytes));
    }

    /// Sets the file size. Any added range is a hole.
    static void resize(int descriptor, long bytes) throws IOException {
        checked("ftruncate", () -> (int) FTRUNCATE.invokeExact(descriptor, bytes));
    }

    /// Creates a shared, writable mapping. It may extend beyond the end of the file, but that part
    /// must not be accessed.
    static MemorySegment map(int descriptor, long bytes) throws IOException {
        var address =
                checked(
                        "mmap",
                        () ->
                                (long)
                                        MMAP.invokeExact(
                                                0L,
                                                bytes,
                                                PROTECT_READ_WRITE,
                                                MAP_SHARED,
                                                descriptor,
                                                0L));
        return MemorySegment.ofAddress(address).reinterpret(bytes);
    }

    static void unmap(MemorySegment mapped) throws IOException {
        var address = mapped.address();
        var bytes = mapped.byteSize();
        checked("munmap", () -> (int) MUNMAP.invokeExact(address, bytes));
    }

    /// Prefaults pages for writing (`MADV_POPULATE_WRITE`).
    static void populate(MemorySegment mapped, long from, long to) throws IOException {
        var address = mapped.address() + from;
        checked(
                "madvise",
                () -> (int) MADVISE.invokeExact(address, to - from, ADVICE_POPULATE_WRITE));
    }

    /// Starts writeback of all dirty pages of a file, as the kernel's flusher does.
    static void startWriteback(int descriptor) throws IOException {
        checked(
                "sync_file_range",
                () -> (int) SYNC_FILE_RANGE.invokeExact(descriptor, 0L, 0L, START_WRITEBACK));
    }
}
