// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import java.util.regex.Pattern;

/// Describes one segment file of a backup. Only the first `sizeBytes` bytes belong to the backup.
/// The file may be longer, because a later backup run appends to the same file.
///
/// @param file the file's name in the `segments` directory
/// @param endOffset the offset after the last batch in those bytes
/// @param checksum a running checksum over the headers of all batches in those bytes
public record BackupSegment(String file, long sizeBytes, long endOffset, int checksum) {
    /// The pattern of file names: the topic ID, the partition, the first offset and a random
    /// number.
    public static final Pattern FILE_NAME =
            Pattern.compile("[0-9a-f]{32}-\\d+-\\d{20}-[0-9a-f]{16}\\.log");

    /// Rejects names that could refer to a file outside the backup.
    public BackupSegment {
        if (!FILE_NAME.matcher(file).matches()) {
            throw new IllegalArgumentException("invalid segment file name");
        }
    }
}
