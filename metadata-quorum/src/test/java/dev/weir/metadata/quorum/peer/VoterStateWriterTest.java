// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.metadata.quorum.peer.core.PersistedVoterState;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;

/// Tests that [VoterStateWriter] writes only changed state, and how it handles a hung write and
/// shutdown.
class VoterStateWriterTest {

    private static final PersistedVoterState CHANGED = PersistedVoterState.EMPTY.withoutLog();

    @Test
    void writesChangedStateOnce() {
        var written = new ArrayList<PersistedVoterState>();
        var writer = new VoterStateWriter(PersistedVoterState.EMPTY, () -> CHANGED, written::add);

        writer.persist(0);
        writer.persist(0);

        assertThat(written).containsExactly(CHANGED);
    }

    @Test
    void hungWriteBlocksOnlyItsOwnThread() throws InterruptedException {
        var writeStarted = new CompletableFuture<Boolean>();
        var diskResponds = new CompletableFuture<Boolean>();
        var writer =
                new VoterStateWriter(
                        PersistedVoterState.EMPTY,
                        () -> CHANGED,
                        _ -> {
                            writeStarted.complete(true);
                            diskResponds.join();
                        });
        var hung = Thread.ofPlatform().daemon().start(() -> writer.persist(0));
        try {
            assertThat(writeStarted).succeedsWithin(Duration.ofSeconds(60));

            assertThatThrownBy(() -> writer.persist(1)).hasMessageContaining("has not finished");
        } finally {
            diskResponds.complete(true);
            hung.join();
        }
    }

    @Test
    void writesNothingAfterClose() {
        var written = new ArrayList<PersistedVoterState>();
        var writer = new VoterStateWriter(PersistedVoterState.EMPTY, () -> CHANGED, written::add);

        writer.close();

        assertThatThrownBy(() -> writer.persist(0)).hasMessageContaining("stopping");
        assertThat(written).isEmpty();
    }
}
