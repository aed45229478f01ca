// SPDX-License-Identifier: Apache-2.0
package dev.weir.diskspace;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/// Recognizes the failures that only a lack of free bytes or inodes has caused. Such a failure
/// leaves everything intact that was written before, and ends when space is freed.
public final class DiskShortage {

    private static final String ENOSPC = "No space left on device";

    /// Java exposes ENOSPC and EDQUOT only as message text.
    private static final List<String> MESSAGES = List.of(ENOSPC, "Disk quota exceeded");

    /// The methods of `FileChannel` and `FileDescriptor` that flush a file.
    private static final Set<String> FLUSH_METHODS = Set.of("force", "sync");

    private static final int MAX_CAUSES = 16;

    private DiskShortage() {}

    /// Returns whether a shortage is the root cause of `failure`. A failed flush never counts,
    /// because the kernel has then discarded writes that had succeeded.
    public static boolean isCauseOf(@Nullable Throwable failure) {
        return rootCause(failure) instanceof IOException error
                && MESSAGES.stream().anyMatch(String.valueOf(error.getMessage())::contains)
                && !isFailedFlush(error);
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
