// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.metadata.quorum.peer.core.VoterIntegrityState;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;

/// Tests that [VoterIntegrityWriter] writes only changed state, and how it handles a hung write and
/// shutdown.
class VoterIntegrityWriterTest {

    private static final VoterIntegrityState CHANGED = VoterIntegrityState.EMPTY.withoutLog();

    @Test
    void writesChangedStateOnce() {
        var written = new ArrayList<VoterIntegrityState>();
        var writer =
                new VoterIntegrityWriter(VoterIntegrityState.EMPTY, () -> CHANGED, written::add);

        writer.persist(0);
        writer.persist(0);

        assertThat(written).containsExactly(CHANGED);
    }

    @Test
    void hungWriteBlocksOnlyItsOwnThread() throws InterruptedException {
        var writeStarted = new CompletableFuture<Boolean>();
        var diskResponds = new CompletableFuture<Boolean>();
        var writer =
                new VoterIntegrityWriter(
                        VoterIntegrityState.EMPTY,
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
        var written = new ArrayList<VoterIntegrityState>();
        var writer =
                new VoterIntegrityWriter(VoterIntegrityState.EMPTY, () -> CHANGED, written::add);

        writer.close();

        assertThatThrownBy(() -> writer.persist(0)).hasMessageContaining("stopping");
        assertThat(written).isEmpty();
    }
}
