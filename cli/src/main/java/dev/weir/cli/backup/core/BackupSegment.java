// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import java.util.regex.Pattern;

/// The part of a segment file that belongs to a backup. The file may be longer, because a later run
/// appends to it.
///
/// @param file the file's name in the `segments` directory
/// @param sizeBytes the length of the part, which starts at the beginning of the file
/// @param endOffset the offset after its last batch
/// @param checksum the chained checksum of its batch headers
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
