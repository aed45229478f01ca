// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.io.IOException;

/// Tests that [MetadataStateMachine] halts the node when the Raft log fails.
class MetadataStateMachineTest {

    private final RecordingHaltCallback halts = new RecordingHaltCallback();
    private final MetadataStateMachine stateMachine =
            new MetadataStateMachine(new RecordingLogListener(), halts);

    @Test
    void logFailureHaltsNodeWithRootCause() {
        var error = new IOException("Input/output error");

        stateMachine.notifyLogFailed(new IOException("Failed to flush log_0", error), null);

        assertThat(halts.reasons()).singleElement().asString().contains("Input/output error");
    }
}
