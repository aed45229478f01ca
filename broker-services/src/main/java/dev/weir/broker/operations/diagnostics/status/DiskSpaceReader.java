// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.operations.diagnostics.status.core.NodeReport.Directory;
import dev.weir.time.Clock;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Reads the size and free space of the data directories without blocking the caller, because such
/// a query never returns on a hung disk.
///
/// Each query runs on a thread of its own, and at most one per directory is in progress.
/// Thread-safe.
public final class DiskSpaceReader {

    private static final long TIMEOUT_MS = 1_000;
    private static final ThreadFactory THREADS =
            Thread.ofPlatform().daemon().name("weir-disk-space").factory();

    private record Query(long startMs, CompletableFuture<Directory> result) {}

    private final List<Path> directories;
    private final Function<Path, Directory> fileSystem;

    @GuardedBy("this")
    private final Map<Path, Query> queries = new HashMap<>();

    /// Creates a reader for `directories`, with the main data directory first.
    public DiskSpaceReader(List<Path> directories) {
        this(directories, DiskSpaceReader::query);
    }

    DiskSpaceReader(List<Path> directories, Function<Path, Directory> fileSystem) {
        this.directories = List.copyOf(directories);
        this.fileSystem = fileSystem;
    }

    /// Completes within a second. A directory that fails or does not respond has a size of 0.
    public CompletableFuture<List<Directory>> read() {
        var results = directories.stream().map(this::read).toList();
        return CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> results.stream().map(CompletableFuture::join).toList());
    }

    /// Returns the age of the oldest query in progress in milliseconds, or 0 if there is none.
    synchronized long oldestQueryMs() {
        return queries.values().stream()
                .filter(query -> !query.result.isDone())
                .mapToLong(query -> Clock.SYSTEM.monotonicMs() - query.startMs)
                .max()
                .orElse(0);
    }

    private synchronized CompletableFuture<Directory> read(Path path) {
        var query = queries.get(path);
        if (query == null || query.result.isDone()) {
            query =
                    new Query(
                            Clock.SYSTEM.monotonicMs(),
                            CompletableFuture.supplyAsync(
                                    () -> fileSystem.apply(path),
                                    task -> THREADS.newThread(task).start()));
            queries.put(path, query);
        }
        var unknown = new Directory(path.toString(), 0, 0);
        long remainingMs = query.startMs + TIMEOUT_MS - Clock.SYSTEM.monotonicMs();
        // An overdue query gets no more dependents: they would accumulate for as long as it hangs.
        return remainingMs <= 0
                ? CompletableFuture.completedFuture(query.result.getNow(unknown))
                : query.result
                        .copy()
                        .completeOnTimeout(unknown, remainingMs, TimeUnit.MILLISECONDS);
    }

    private static Directory query(Path path) {
        var file = path.toFile();
        return new Directory(path.toString(), file.getTotalSpace(), file.getUsableSpace());
    }
}
