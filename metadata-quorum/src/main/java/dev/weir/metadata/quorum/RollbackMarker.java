// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.AtomicFile;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedSet;

/// The file `rolled-back` in a metadata directory, which records that this voter's metadata was
/// restored from an older copy: observers have applied changes that it lacks (ADR 0045). The voter
/// does not start while the file exists, because those observers may be down at its next start. A
/// quorum recovery removes the file.
///
/// The file holds one line of UTF-8 for operators, which Weir does not read.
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
