// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.logging;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Arrays;

/// Writes a node's final error message when the process exits, after all queued log lines. If a
/// write blocks for 5 s, for example on a full pipe, it stops writing for good so that the process
/// can exit. Not thread-safe.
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
