// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.logging;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.slf4j.Logger;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;

/// Logs each line written to it as a warning. Replaces `System.out` and `System.err` in a node, so
/// that a library that prints cannot block. Lines are split at 8 KiB. Thread-safe.
final class LoggerOutputStream extends OutputStream {

    private static final int MAX_LINE_BYTES = 8 * 1024;

    private final Logger logger;
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();

    LoggerOutputStream(Logger logger) {
        this.logger = logger;
    }

    @Override
    public synchronized void write(int b) {
        if (b != '\n') {
            line.write(b);
        }
        if (b == '\n' || line.size() == MAX_LINE_BYTES) {
            var text = line.toString(UTF_8);
            line.reset();
            // Each text is its own template, so a long stack trace is not cut as a repetition.
            logger.warn(text);
        }
    }

    @Override
    public synchronized void write(byte[] bytes, int from, int length) {
        for (int i = from; i < from + length; i++) {
            write(bytes[i]);
        }
    }
}
