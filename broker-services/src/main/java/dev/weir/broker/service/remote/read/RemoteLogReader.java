// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.read;

import dev.weir.replica.RemoteReader;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import java.util.List;
import java.util.Optional;

/// Serves reads of remote logs from the [ChunkCache], and requests the parts that it lacks (ADR
/// 0067).
///
/// Thread-safe; never blocks.
final class RemoteLogReader implements RemoteReader, AutoCloseable {

    private static final long MAX_WINDOW_BYTES = 48 << 20;

    private final RemoteReadEnvironment environment;
    private final DownloadFailures failures;
    private final DownloadScheduler downloads;
    private final PartLocator locator;
    private final ReadAhead readAhead;
    private final long maxWindowBytes;

    /// The result of the part of a read that holds the lock.
    private sealed interface Step {

        /// A chunk, whose memory has been retained.
        record Scan(ChunkCache.Entry entry, DownloadResult.Records records) implements Step {}

        record Return(Result result) implements Step {}
    }

    RemoteLogReader(
            RemoteReadEnvironment environment,
            RemoteReadBudgets budgets,
            Clock clock,
            Scheduler timers) {
        this.environment = environment;
        failures = new DownloadFailures(clock);
        downloads = new DownloadScheduler(environment, budgets, failures, clock, timers);
        locator = new PartLocator(downloads.cache());
        readAhead = new ReadAhead(downloads, locator);
        maxWindowBytes = Math.min(MAX_WINDOW_BYTES, budgets.chunks().limitBytes() * 3 / 8);
    }

    @Override
    public Result read(Request request) {
        long offset = request.offset();
        while (true) {
            long fromOffset = offset;
            switch (downloads.locked(() -> nextStep(request, fromOffset))) {
                case Step.Return(var result) -> {
                    return result;
                }
                case Step.Scan(var entry, var records) -> {
                    var batches = scan(request, entry, records);
                    if (batches.isPresent()) {
                        return batches.get();
                    }
                    offset = entry.part.endOffset();
                }
            }
        }
    }

    private Step nextStep(Request request, long fromOffset) {
        var location = locator.locate(request, fromOffset);
        if (location == null) {
            return new Step.Return(new NoMatch());
        }
        var entry = location.entry();
        if (entry != null && entry.content instanceof DownloadResult.Records records) {
            records.memory().retain();
            return new Step.Scan(entry, records);
        }
        var part = location.part();
        if (part.isLost() || failures.isCorrupt(part)) {
            return new Step.Return(errorFor(part));
        }
        if (entry != null) {
            entry.isLate = true;
            downloads.share(entry, request.owner());
        }
        var needed = entry != null ? entry : downloads.enqueue(request, part);
        return new Step.Return(
                needed == null
                        ? DownloadScheduler.QUEUE_FULL
                        : new Loading(
                                location.offset(), () -> downloads.await(needed, request.owner())));
    }

    /// Without the manifest, the records may still exist, and the leader may yet adopt a newer one.
    /// A consumer must therefore not be told to skip them.
    private static Result errorFor(RemotePart part) {
        if (part.kind() == RemotePart.Kind.MANIFEST) {
            return new Unavailable(
                    "the manifest for " + part.describeOffsets() + " is missing or corrupt");
        }
        return new Corrupt(
                part.endOffset(),
                part.describeOffsets()
                        + (part.isLost()
                                ? " were lost before their upload to tiered storage"
                                : " are missing or corrupt in tiered storage"));
    }

    private Optional<Batches> scan(
            Request request, ChunkCache.Entry entry, DownloadResult.Records records) {
        long endOffset = entry.part.endOffset();
        try {
            var batches =
                    ChunkSlice.select(
                            records,
                            request,
                            slice -> {
                                // A stream is about to read the rest of the chunk.
                                if (!request.isStreaming()
                                        || slice.nextOffset()
                                                >= Math.min(
                                                        endOffset, request.localStartOffset())) {
                                    downloads.onUsed(entry);
                                }
                            });
            if (batches.isEmpty()) {
                downloads.onUsed(entry);
            } else if (request.maxBytes() > 1 && batches.get().slice().nextOffset() == endOffset) {
                // Read-ahead takes at most a second of the rate limit from other readers.
                long windowBytes = Math.min(maxWindowBytes, environment.maxBytesPerSecond());
                downloads.runLocked(() -> readAhead.after(entry, request, windowBytes));
            }
            return batches;
        } finally {
            records.memory().release();
        }
    }

    /// See [DownloadFailures#reports].
    List<DownloadFailures.Report> failures() {
        return failures.reports();
    }

    int queuedDownloads() {
        return downloads.queuedCount();
    }

    @Override
    public void close() {
        downloads.close();
    }
}
