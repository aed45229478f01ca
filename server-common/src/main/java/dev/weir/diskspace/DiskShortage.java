// SPDX-License-Identifier: Apache-2.0
package dev.weir.diskspace;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/// Recognizes I/O failures whose only cause is a lack of free bytes or inodes. Such a failure
/// leaves everything intact that was flushed before, and ends when space is freed.
///
/// File systems that allocate space late, such as NFS, report a shortage only when a file is
/// flushed. The kernel may then have discarded the unflushed writes although they are still
/// readable, so they must be written again before a later flush can make them durable.
public final class DiskShortage {

    private static final String ENOSPC = "No space left on device";

    /// Java exposes ENOSPC and EDQUOT only as message text.
    private static final List<String> MESSAGES = List.of(ENOSPC, "Disk quota exceeded");

    /// The methods of `FileChannel` and `FileDescriptor` that flush a file.
    private static final Set<String> FLUSH_METHODS = Set.of("force", "sync");

    private static final int MAX_CAUSES = 16;

    private DiskShortage() {}

    /// Returns whether a shortage is the root cause of `failure`.
    public static boolean isCauseOf(@Nullable Throwable failure) {
        return rootCause(failure) instanceof IOException error
                && MESSAGES.stream().anyMatch(String.valueOf(error.getMessage())::contains);
    }

    /// Returns whether the root cause of `failure` is an error that the kernel reported for a
    /// flush.
    public static boolean isFailedFlush(@Nullable Throwable failure) {
        return rootCause(failure) instanceof IOException error
                && !(error instanceof ClosedChannelException)
                && Arrays.stream(error.getStackTrace())
                        .filter(frame -> "java.base".equals(frame.getModuleName()))
                        .anyMatch(frame -> FLUSH_METHODS.contains(frame.getMethodName()));
    }

    private static @Nullable Throwable rootCause(@Nullable Throwable failure) {
        var root = failure;
        for (int i = 0; i < MAX_CAUSES && root != null && root.getCause() != null; i++) {
            root = root.getCause();
        }
        return root;
    }

    /// Returns the error for an operation that is not attempted because it would run out of space.
    public static IOException error() {
        return new IOException(ENOSPC);
    }
}
