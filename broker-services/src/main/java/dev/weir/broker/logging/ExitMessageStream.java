// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.logging;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Arrays;

/// Writes the message with which a node exits, after all queued log lines. Gives up permanently
/// once a write has taken 5 s, so that a stalled reader cannot prevent the exit. Not thread-safe.
public final class ExitMessageStream extends OutputStream {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final OutputStream out;
    private boolean isStalled;

    /// @param out standard error, unbuffered
    public ExitMessageStream(OutputStream out) {
        this.out = out;
    }

    @Override
    public void write(int b) {
        write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) {
        if (isStalled) {
            return;
        }
        Logging.flush();
        var copy = Arrays.copyOfRange(bytes, from, from + length);
        var writer = Thread.ofPlatform().daemon().name("weir-exit").start(() -> writeNow(copy));
        try {
            isStalled = !writer.join(TIMEOUT);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private void writeNow(byte[] bytes) {
        try {
            out.write(bytes);
        } catch (IOException _) {
            // The exit code still reports the failure.
        }
    }
}
