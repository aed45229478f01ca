// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.AtomicFile;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/// A marker file, named `superseded`, that prevents a former voter of the metadata quorum from
/// starting (ADR 0032).
///
/// After losing a majority of the voters, an operator can rebuild the quorum from one survivor. If
/// the lost voters came back, they could form a second quorum among themselves. A voter that
/// discovers the rebuilt quorum therefore writes this file to its metadata directory. The file
/// stops the voter on later starts, even if the rebuilt quorum is unreachable then.
///
/// This also stops a majority that was only unreachable during the recovery, as soon as the network
/// heals. Its log and records stay unchanged. Only one history can continue, and the operator has
/// chosen the survivor's. If two survivors are both recovered while they cannot reach each other,
/// they form two clusters, and neither detects the other.
///
/// The file holds a one-line UTF-8 explanation for operators. Weir only checks whether the file
/// exists.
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
