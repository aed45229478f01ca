// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.identity.MetadataDirectory;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;

/// Tests that [MetadataStateMachine] halts the node when the Raft log fails.
class MetadataStateMachineTest {

    private final RecordingHaltCallback halts = new RecordingHaltCallback();

    @Test
    void logFailureHaltsNodeWithRootCause(@TempDir Path path) {
        var error = new IOException("Input/output error");

        MetadataQuorum.format(path, UUID.randomUUID(), 1);
        try (var directory = MetadataDirectory.open(path, 1, null)) {
            new MetadataStateMachine(directory, new RecordingLogListener(), halts)
                    .notifyLogFailed(new IOException("Failed to flush log_0", error), null);
        }

        assertThat(halts.reasons()).singleElement().asString().contains("Input/output error");
    }
}
