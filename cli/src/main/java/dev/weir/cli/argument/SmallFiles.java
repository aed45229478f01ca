// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.argument;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Reads the settings, tokens and credentials that the user passes in files. The size is limited,
/// so that a wrong file, such as a log, causes a clear error instead of exhausting the heap.
public final class SmallFiles {
    private static final int MAX_BYTES = 1024 * 1024;

    private SmallFiles() {}

    /// Returns the contents of a file, which may be a pipe.
    ///
    /// @throws IOException if it cannot be read or is larger than 1 MiB
    public static byte[] read(Path file) throws IOException {
        try (var in = Files.newInputStream(file)) {
            var bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new IOException(
                        file + " is larger than 1 MiB: check that this is the right file");
            }
            return bytes;
        }
    }
}
