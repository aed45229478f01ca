// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.AtomicFile;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedSet;

/// Manages the file `rolled-back`, which keeps a voter of the metadata quorum from starting after
/// its metadata directory was found to be restored from an older copy (ADR 0045).
///
/// The restore is detected when observers (brokers that do not vote) report metadata changes that
/// the voter lacks. Those observers may be down when the voter next starts, so the voter might not
/// detect the restore again. It therefore writes this file to its metadata directory. The file is
/// removed when an operator recovers the quorum.
///
/// The file holds a one-line UTF-8 explanation for operators. Weir checks only whether it exists.
final class RollbackMarker {
    static final String FILE = "rolled-back";

    private RollbackMarker() {}

    /// Writes the marker. Durable on return.
    ///
    /// @throws QuorumException if the file cannot be written
    static void write(Path directory, SortedSet<Integer> observerIds) {
        var line = "Node(s) " + observerIds + " have applied changes that this metadata lacks.\n";
        AtomicFile.write(directory.resolve(FILE), line.getBytes(StandardCharsets.UTF_8));
    }

    static boolean exists(Path directory) {
        return Files.exists(directory.resolve(FILE));
    }

    /// Checks that the directory has no marker.
    ///
    /// @throws QuorumException.RolledBack if it has one
    static void requireAbsent(Path directory) {
        if (exists(directory)) {
            throw new QuorumException.RolledBack(directory.resolve(FILE));
        }
    }
}
