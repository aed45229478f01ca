// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.segment.PartitionFiles.PreallocatedFile;

import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/// Preallocates the file for a log's next segment in the background, so that it is ready when the
/// log rolls.
///
/// Thread-safe: shared by the log's writer and background tasks.
public final class NextSegmentPreallocator {

    private final PartitionFiles files;
    private final Executor background;
    private Optional<PreallocatedFile> ready = Optional.empty();
    private boolean requested;
    private boolean closed;

    /// Identifies the latest request, so that a file that arrives late for an earlier request is
    /// discarded.
    private long requestId;

    public NextSegmentPreallocator(PartitionFiles files, Executor background) {
        this.files = files;
        this.background = background;
    }

    /// Starts preallocating a file, unless one has been requested since the last [#take].
    ///
    /// @param synced whether the zero-filled file is flushed before it is used
    public void request(int bytes, boolean synced) {
        long id;
        synchronized (this) {
            if (requested || closed) {
                return;
            }
            requested = true;
            id = ++requestId;
        }
        try {
            background.execute(
                    () -> files.preallocate(bytes, synced).ifPresent(it -> accept(it, id)));
        } catch (RejectedExecutionException _) {
            // The executor is shutting down.
        }
    }

    private void accept(PreallocatedFile prepared, long id) {
        synchronized (this) {
            if (requested && !closed && id == requestId) {
                ready = Optional.of(prepared);
                return;
            }
        }
        files.discard(prepared);
    }

    /// Returns the file if it is ready. A file that becomes ready later is discarded.
    public synchronized Optional<PreallocatedFile> take() {
        var taken = ready;
        ready = Optional.empty();
        requested = false;
        return taken;
    }

    public void close() {
        Optional<PreallocatedFile> unused;
        synchronized (this) {
            closed = true;
            unused = ready;
            ready = Optional.empty();
        }
        unused.ifPresent(files::discard);
    }
}
