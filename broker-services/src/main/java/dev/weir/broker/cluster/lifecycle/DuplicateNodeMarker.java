// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.AtomicFile;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// The file `duplicate-node` in `data.dir`, which records that the controller rejected this
/// directory because its node id was in use (ADR 0025).
///
/// A node does not start while the file exists. Otherwise a service manager would restart the
/// duplicate until the original is down for a moment, and the duplicate would then replace it. The
/// file holds the reason for the rejection as one line of UTF-8.
public final class DuplicateNodeMarker {

    /// The name of the file.
    public static final String FILE = "duplicate-node";

    private static final int MAX_BYTES = 1_024;

    private DuplicateNodeMarker() {}

    /// Writes the marker durably.
    ///
    /// @return the error to report, which includes the remedy and any failure to write the file
    public static RegistrationException write(Path dataDir, RegistrationException rejection) {
        var file = dataDir.resolve(FILE);
        var message = "the controller rejected this node: " + rejection.getMessage() + remedy(file);
        try {
            AtomicFile.write(file, (rejection.getMessage() + "\n").getBytes(UTF_8));
            return new RegistrationException(message, true);
        } catch (QuorumException.Io e) {
            return new RegistrationException(message + " (" + e.getMessage() + ")", true);
        }
    }

    /// Checks that the directory has not been rejected as a duplicate.
    ///
    /// @throws RegistrationException if the marker exists
    public static void requireAbsent(Path dataDir) {
        var file = dataDir.resolve(FILE);
        if (Files.exists(file)) {
            throw new RegistrationException(
                    "an earlier start was rejected as a duplicate: " + reason(file) + remedy(file));
        }
    }

    private static String reason(Path file) {
        try (var in = Files.newInputStream(file)) {
            return new String(in.readNBytes(MAX_BYTES), UTF_8).strip();
        } catch (IOException e) {
            return "the reason cannot be read (" + e + ")";
        }
    }

    private static String remedy(Path file) {
        return ". To add a node, set an unused node.id and format an empty data.dir. To replace the"
                + " other node with this one, stop the other node, delete "
                + file
                + " and start again";
    }
}
