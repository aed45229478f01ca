// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.identity.MetadataDirectory;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Random;
import java.util.UUID;

/// Tests that, when a quorum voter starts, [RaftGroupDirectory] writes the active segment of the
/// Raft log to disk again without changing its content.
class RaftGroupDirectoryTest {

    @Test
    void startWritesTheOpenSegmentAgainWithoutChangingIt(@TempDir Path path) throws IOException {
        var identity = MetadataQuorum.format(path, UUID.randomUUID(), 1);
        var segment =
                RaftGroupDirectory.groupPath(path, identity).resolve("current/log_inprogress_0");
        var bytes = new byte[300_001];
        new Random(1).nextBytes(bytes);
        var longAgo = FileTime.fromMillis(0);
        Files.setLastModifiedTime(Files.write(segment, bytes), longAgo);

        try (var directory = MetadataDirectory.open(path, 1, null)) {
            RaftGroupDirectory.makeDurable(directory);
        }

        assertThat(Files.getLastModifiedTime(segment)).isGreaterThan(longAgo);
        assertThat(segment).hasBinaryContent(bytes);
    }
}
