// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

class ProcessWatcherTest {
    @Test
    void reportsAKilledProcessThatHeldAPipe() throws IOException {
        var process = new ProcessBuilder("cat").start();
        var exited = new CompletableFuture<Boolean>();
        try {
            ProcessWatcher.onExit(
                    process.pid(), process.getInputStream(), () -> exited.complete(true));
            assertThat(exited).isNotDone();
        } finally {
            process.toHandle().destroyForcibly();
        }

        assertThat(exited).succeedsWithin(Duration.ofSeconds(30));
    }

    @Test
    void reportsAKilledProcess() throws IOException {
        var process = new ProcessBuilder("cat").start();
        var exited = new CompletableFuture<Boolean>();
        try {
            ProcessWatcher.onExit(process.pid(), () -> exited.complete(true));
            assertThat(exited).isNotDone();
        } finally {
            process.destroyForcibly();
        }

        assertThat(exited).succeedsWithin(Duration.ofSeconds(30));
    }
}
