// SPDX-License-Identifier: Apache-2.0
package dev.weir.diskspace;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/// Recognizes I/O failures that are caused only by a full disk (no free bytes or inodes). Such a
/// failure does not damage data that was already flushed, and the disk works again once space is
/// freed.
///
/// Some file systems, such as NFS, accept a write and report the full disk only at the next fsync.
/// The data may then be readable from the page cache although the kernel will never write it to
/// disk. Repeating the fsync is not enough: the data must be written again first.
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
