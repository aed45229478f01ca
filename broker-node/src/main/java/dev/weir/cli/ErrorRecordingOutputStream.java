// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.OutputStream;

/// An output stream wrapper that records the first write failure, because `PrintWriter` swallows
/// exceptions and reports only that an error occurred.
///
/// [#failure] may be called from any thread.
final class ErrorRecordingOutputStream extends OutputStream {

    private final OutputStream target;
    private volatile @Nullable IOException failure;

    ErrorRecordingOutputStream(OutputStream target) {
        this.target = target;
    }

    /// Returns the first failure, or null if there was none.
    @Nullable IOException failure() {
        return failure;
    }

    @Override
    public void write(int b) throws IOException {
        write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int count) throws IOException {
        try {
            target.write(bytes, from, count);
        } catch (IOException e) {
            if (failure == null) {
                failure = e;
            }
            throw e;
        }
    }

    @Override
    public void flush() throws IOException {
        target.flush();
    }
}
