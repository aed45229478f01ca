// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;

/// Removes a cluster's segments from the page cache, without root privileges. Stateless.
final class PageCache {

    /// Smaller files do not affect a replay.
    private static final long MIN_FILE_BYTES = 4 << 20;

    private static final double MAX_CACHED_FRACTION = 0.1;

    private PageCache() {}

    /// Flushes and evicts the large segments of all nodes. Needs `dd` and `fincore`.
    ///
    /// @throws ComparisonException if they stay cached, for example on tmpfs
    static void evictSegments(BenchmarkSession session, SystemUnderTest system) throws IOException {
        long totalBytes = 0;
        long cachedBytes = 0;
        try (var files =
                Files.find(
                        session.directory().resolve(system.name()),
                        Integer.MAX_VALUE,
                        (path, attributes) ->
                                path.toString().endsWith(".log")
                                        && attributes.size() >= MIN_FILE_BYTES)) {
            for (var file : files.toList()) {
                run(session, "sync", file.toString());
                run(session, "dd", "if=" + file, "iflag=nocache", "count=0");
                totalBytes += Files.size(file);
                cachedBytes +=
                        Long.parseLong(
                                run(session, "fincore", "-bno", "RES", file.toString())
                                        .lastLine()
                                        .strip());
            }
        }
        if (cachedBytes > MAX_CACHED_FRACTION * totalBytes) {
            throw new ComparisonException(
                    "%d of %d bytes of %s stay in the page cache: use --dir on a disk"
                            .formatted(cachedBytes, totalBytes, system.name()));
        }
    }

    private static ChildProcessManager.ProcessResult run(
            BenchmarkSession session, String... command) {
        return session.processes().run(command[0], List.of(command), Map.of());
    }
}
