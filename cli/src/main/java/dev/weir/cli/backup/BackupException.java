// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.common.ExpectedFailure;

import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;

/// Thrown when a backup cannot be created, verified or restored. The message is one line with the
/// cause and the remedy.
public final class BackupException extends RuntimeException implements ExpectedFailure {
    private static final long serialVersionUID = 1;

    BackupException(String message) {
        super(message);
    }

    BackupException(String message, Throwable cause) {
        super(message, cause);
    }

    static BackupException damaged(String file, String problem) {
        return new BackupException(
                "the backup is damaged: %s: %s: use another copy of the backup, or create a new one in an empty directory"
                        .formatted(file, problem));
    }

    static BackupException notEmpty(String location, String entry) {
        return new BackupException(
                "%s is not empty and holds no backup (it contains %s): specify an empty or new directory"
                        .formatted(location, entry));
    }

    static BackupException cannotRead(String file, Throwable cause) {
        return new BackupException(
                "cannot read %s: %s: check the disk and the permissions"
                        .formatted(file, reason(cause)),
                cause);
    }

    static BackupException cannotWrite(String file, Throwable cause) {
        return new BackupException(
                "cannot write %s: %s: check the free space and the permissions, and run the command again to resume; completed backups are intact"
                        .formatted(file, reason(cause)),
                cause);
    }

    private static String reason(Throwable cause) {
        return switch (cause) {
            case AccessDeniedException _ -> "Permission denied";
            case FileSystemException e when e.getReason() != null -> e.getReason();
            case FileSystemException e -> e.getClass().getSimpleName();
            default -> String.valueOf(cause.getMessage());
        };
    }
}
