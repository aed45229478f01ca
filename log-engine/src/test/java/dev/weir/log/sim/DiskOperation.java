// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.sim;

import java.nio.file.Path;

/// One call that changed a [SimulatedDisk] or made a change durable.
///
/// @param number the sequence number of the call, starting at 1
/// @param kind the type of operation
/// @param path the file or directory; for a rename, the old name
/// @param position the first byte affected, or 0 if not applicable
/// @param bytes the number of bytes affected, or 0 if not applicable
public record DiskOperation(long number, Kind kind, Path path, long position, long bytes) {

    /// The types of counted operations. Reads are not counted.
    public enum Kind {
        CREATE,
        ALLOCATE,
        WRITE,
        FLUSH,
        TRIM,
        CREATE_DIRECTORY,
        RENAME,
        DELETE,
        SYNC_DIRECTORY,
        SYNC_ALL
    }
}
