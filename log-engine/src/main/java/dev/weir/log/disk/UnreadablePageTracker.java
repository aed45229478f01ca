// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.log.error.LogException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// Handles read errors page by page, and counts the unreadable pages to distinguish a few bad
/// sectors from a failed disk.
///
/// An unreadable page is returned as filler bytes. All stored data has checksums, so the callers
/// detect and repair it like any other corruption. The filler is not zero, because zeros mark space
/// that was never written.
///
/// The whole data directory fails only if more than [#MAX_PAGES] pages or [#MAX_FILES] files are
/// unreadable (ADR 0021).
///
/// Thread-safe. Tracks at most [#MAX_PAGES] pages in [#MAX_FILES] files.
final class UnreadablePageTracker {

    /// 16 MiB. One bad sector can make a whole 2 MiB folio of the page cache unreadable.
    static final int MAX_PAGES = 4_096;

    static final int MAX_FILES = 64;

    private static final byte FILLER = -1;

    /// Start positions of the pages whose last read failed.
    @GuardedBy("this")
    private final Map<Path, NavigableSet<Long>> pages = new HashMap<>();

    private final Consumer<LogException> onNewFile;
    private volatile boolean isEmpty = true;

    /// @param onNewFile receives the first failed read of each file; must not block
    UnreadablePageTracker(Consumer<LogException> onNewFile) {
        this.onNewFile = onNewFile;
    }

    /// Reads as [DiskFile#read(long, ByteBuffer, LongConsumer)] specifies.
    ///
    /// @throws LogException.DiskFailedException if too much of the disk is unreadable
    int read(DiskFile file, long position, ByteBuffer destination, LongConsumer onUnreadable) {
        int start = destination.position();
        try {
            return readOrThrow(file, position, destination);
        } catch (LogException.DiskFailedException e) {
            if (e.getCause() instanceof ClosedByInterruptException) {
                throw e;
            }
            destination.position(start);
        }
        long end = Math.min(file.sizeBytes(), position + destination.remaining());
        for (long at = position; at < end; ) {
            long page = at - at % DiskFile.PAGE_BYTES;
            int bytes = (int) (Math.min(end, page + DiskFile.PAGE_BYTES) - at);
            try {
                int count = readOrThrow(file, at, destination.slice(destination.position(), bytes));
                destination.position(destination.position() + count);
                if (count < bytes) {
                    break;
                }
            } catch (LogException.DiskFailedException e) {
                add(file.path(), page, e);
                onUnreadable.accept(page);
                for (int i = 0; i < bytes; i++) {
                    destination.put(FILLER);
                }
            }
            at += bytes;
        }
        return destination.position() - start;
    }

    private int readOrThrow(DiskFile file, long position, ByteBuffer destination) {
        int count = file.read(position, destination);
        if (!isEmpty && count > 0) {
            remove(file.path(), position - position % DiskFile.PAGE_BYTES, position + count);
        }
        return count;
    }

    private synchronized void add(Path file, long page, LogException.DiskFailedException cause) {
        boolean isNewFile = !pages.containsKey(file);
        if (pages.getOrDefault(file, Collections.emptyNavigableSet()).contains(page)) {
            return;
        }
        int count = pages.values().stream().mapToInt(Set::size).sum();
        if (count >= MAX_PAGES || (isNewFile && pages.size() >= MAX_FILES)) {
            var summary =
                    "%d other pages in %d files are unreadable".formatted(count, pages.size());
            throw new LogException.DiskFailedException(
                    file, "read", new IOException(summary, cause));
        }
        pages.computeIfAbsent(file, _ -> new TreeSet<>()).add(page);
        isEmpty = false;
        if (isNewFile) {
            onNewFile.accept(cause);
        }
    }

    private synchronized void remove(Path file, long from, long to) {
        var filePages = pages.get(file);
        if (filePages != null) {
            filePages.subSet(from, to).clear();
            pages.values().removeIf(Set::isEmpty);
            isEmpty = pages.isEmpty();
        }
    }

    /// Stops counting the pages of a file or directory that was deleted or renamed.
    void removeAll(Path path) {
        if (!isEmpty) {
            synchronized (this) {
                pages.keySet().removeIf(file -> file.startsWith(path));
                isEmpty = pages.isEmpty();
            }
        }
    }
}
