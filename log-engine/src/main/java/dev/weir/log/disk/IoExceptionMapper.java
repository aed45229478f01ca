// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import dev.weir.log.error.LogException;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/// Translates an [IOException] into the matching [LogException], distinguishing a full disk,
/// exhausted resources and a missing file from a disk failure.
final class IoExceptionMapper {

    /// Java exposes ENOSPC, EDQUOT and EFBIG only as message text.
    private static final List<String> FULL_REASONS =
            List.of("No space left on device", "Disk quota exceeded", "File too large");

    /// The messages for EMFILE, ENFILE and ENOMEM, and the JDK's message for ENOMEM from `mmap`.
    private static final List<String> EXHAUSTED_REASONS =
            List.of("Too many open files", "Cannot allocate memory", "Map failed");

    private IoExceptionMapper() {}

    /// Returns the exception for a failed call that did not allocate space.
    static RuntimeException of(Path path, String operation, IOException error) {
        return of(path, operation, 0, error);
    }

    /// Returns the exception for a failed call.
    ///
    /// @param requestedBytes the space that the call tried to allocate
    static RuntimeException of(
            Path path, String operation, long requestedBytes, IOException error) {
        return switch (error) {
            // A thread was interrupted during I/O, which `Disk` forbids. The channel is now closed
            // for all threads and may have unflushed data.
            case ClosedByInterruptException interrupted ->
                    new LogException.DiskFailedException(path, operation, interrupted);
            case ClosedChannelException _ -> new LogException.LogClosedException(path);
            case NoSuchFileException _ -> new LogException.MissingFileException(path);
            case FileAlreadyExistsException _ ->
                    new IllegalStateException(
                            operation + " failed because the file already exists: " + path, error);
            case DirectoryNotEmptyException _ ->
                    new IllegalStateException(
                            operation + " failed because the directory is not empty: " + path,
                            error);
            case IOException _ when messageContains(error, FULL_REASONS) ->
                    new LogException.DiskFullException(path, requestedBytes, error);
            case IOException _ when messageContains(error, EXHAUSTED_REASONS) ->
                    new LogException.ResourcesExhaustedException(path, operation, error);
            default -> new LogException.DiskFailedException(path, operation, error);
        };
    }

    /// Returns the exception for a failed flush. Even a full disk counts as a disk failure here,
    /// because the kernel marks the unwritten pages clean in either case.
    static RuntimeException ofFlush(Path path, String operation, IOException error) {
        return switch (error) {
            case ClosedByInterruptException interrupted ->
                    new LogException.DiskFailedException(path, operation, interrupted);
            case ClosedChannelException _ -> new LogException.LogClosedException(path);
            case NoSuchFileException _ -> new LogException.MissingFileException(path);
            default -> new LogException.DiskFailedException(path, operation, error);
        };
    }

    private static boolean messageContains(IOException error, List<String> reasons) {
        var message = error.getMessage();
        return message != null && reasons.stream().anyMatch(message::contains);
    }
}
