// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.segment.PartitionFiles.PreallocatedFile;

import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/// The file that was made ready to become a log's next segment, if it is there in time.
///
/// **Threading:** the log's writer and background tasks.
public final class NextSegmentPreallocator {

    private final PartitionFiles files;
    private final Executor background;
    private Optional<PreallocatedFile> ready = Optional.empty();
    private boolean requested;
    private boolean closed;

    /// Which asking is the newest: a file for an earlier one may come beside the one for this.
    private long requestId;

    public NextSegmentPreallocator(PartitionFiles files, Executor background) {
        this.files = files;
        this.background = background;
    }

    /// Asks for one, unless it was asked for since the last [#take].
    ///
    /// @param synced whether its zeros are flushed before it is ready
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
            // The directory is closing.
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

    /// The file, if it is ready. One that comes later is thrown away.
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
