// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.AtomicFile;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/// The file `superseded` in a metadata directory, which records that the quorum was recovered
/// without this voter (ADR 0032). The voter does not start while the file exists, so that former
/// voters cannot form a quorum at a time when the recovered cluster is unreachable.
///
/// The file holds one line of UTF-8 for operators, which Weir does not read.
public final class SupersededMarker {
    private static final String FILE = "superseded";

    private SupersededMarker() {}

    /// Writes the marker. Durable on return.
    ///
    /// @param address the quorum address at which the recovered cluster responded
    static void write(Path directory, String address) {
        var line =
                "The voter at "
                        + address
                        + " belongs to a quorum that was recovered without this node.\n";
        AtomicFile.write(directory.resolve(FILE), line.getBytes(StandardCharsets.UTF_8));
    }

    /// Checks that the directory has no marker.
    ///
    /// @throws QuorumException.Superseded if it has one
    public static void requireAbsent(Path directory) {
        if (Files.exists(directory.resolve(FILE))) {
            throw new QuorumException.Superseded(directory);
        }
    }
}
