// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.read;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.quota.core.TokenBucket;
import dev.weir.broker.service.remote.read.DownloadResult.Cause;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.OwnerQueue;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.RemoteReader;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/// Queues and starts the downloads that fill the [ChunkCache], and resumes the reads that wait for
/// them.
///
/// Each owner has a FIFO queue, and the queues are served in turn. A download starts when it fits
/// into its owner's [FairShare] of the threads and of the cache, and the node is within its rate
/// limit. It outlives the read that requested it, because it may take longer than a fetch waits.
/// For the same reason, it is followed by the next one that the read needs, down to the chunk.
/// Read-ahead is never queued.
///
/// Thread-safe; never blocks. The cache, [#enqueue], [#share] and [#tryStartOptional] may be used
/// only inside [#locked].
final class DownloadScheduler {

    /// The longest wait for one download; below the request timeout of clients.
    static final long MAX_WAIT_MS = 20_000;

    /// The delay after a failure. It limits the requests to a failing store, and lets the replica
    /// learn of a commit that has deleted the object.
    static final long BACKOFF_MS = 500;

    /// A running download is reported as failing after this time.
    private static final long SLOW_MS = 8_000;

    /// A queued download is dropped if no read has needed it for this long.
    private static final long ABANDONED_MS = 5_000;

    private static final long BUSY_TICK_MS = 100;
    private static final long IDLE_TICK_MS = 5_000;

    /// The heap of an unfinished download, or of a read that waits for one.
    private static final int QUEUED_BYTES = 768;

    static final RemoteReader.Unavailable QUEUE_FULL =
            new RemoteReader.Unavailable("this client's share of the download queue is full");

    private enum Stage {
        QUEUED,
        RUNNING,
        FAILED
    }

    private record Waiter(
            ResourceOwner owner,
            long deadlineMs,
            CompletableFuture<Optional<RemoteReader.Unavailable>> result) {}

    /// The state of an entry that has no content yet.
    private static final class Download {
        final ChunkCache.Entry entry;
        final Set<Waiter> waiters = new LinkedHashSet<>();
        Stage stage = Stage.QUEUED;

        /// The read that needs the part; null for read-ahead.
        RemoteReader.@Nullable Request request;

        /// When the download started or failed.
        long sinceMs;

        /// The result for the waiters.
        Optional<RemoteReader.Unavailable> outcome = Optional.empty();

        Download(ChunkCache.Entry entry) {
            this.entry = entry;
        }
    }

    private final RemoteReadEnvironment environment;
    private final MemoryBudget queueMemory;
    private final DownloadFailures failures;
    private final Clock clock;
    private final Scheduler timers;
    private final ChunkCache cache;
    private final FairShare threads;
    private final TokenBucket rate;
    private final Map<ChunkCache.Entry, Download> unfinished = new LinkedHashMap<>();
    private final OwnerQueue<Download> queued = OwnerQueue.distinctFifo();
    private final List<Runnable> afterUnlock = new ArrayList<>();
    private @Nullable Future<?> timer;
    private long timerDelayMs = Long.MAX_VALUE;
    private boolean isClosed;

    DownloadScheduler(
            RemoteReadEnvironment environment,
            RemoteReadBudgets budgets,
            DownloadFailures failures,
            Clock clock,
            Scheduler timers) {
        this.environment = environment;
        this.failures = failures;
        this.clock = clock;
        this.timers = timers;
        queueMemory = budgets.queue();
        cache = new ChunkCache(budgets, clock, afterUnlock::add);
        threads = new FairShare(environment.maxDownloads());
        rate = new TokenBucket((double) environment.maxBytesPerSecond(), clock.monotonicMs());
    }

    ChunkCache cache() {
        return cache;
    }

    /// Runs an action under the lock. Resumes readers only afterwards, because they may read again.
    <T> T locked(Supplier<T> action) {
        T result;
        List<Runnable> tasks;
        synchronized (this) {
            result = action.get();
            scheduleTick();
            tasks = List.copyOf(afterUnlock);
            afterUnlock.clear();
        }
        tasks.forEach(Runnable::run);
        return result;
    }

    /// Like [#locked], for an action without a result.
    void runLocked(Runnable action) {
        var _ =
                locked(
                        () -> {
                            action.run();
                            return true;
                        });
    }

    /// Queues the download of a part. Returns null if the owner has queued too much.
    ChunkCache.@Nullable Entry enqueue(RemoteReader.Request request, RemotePart part) {
        var download = create(request, part);
        if (download == null) {
            return null;
        }
        download.request = request;
        startOrQueue(download);
        return download.entry;
    }

    private void startOrQueue(Download download) {
        if (queued.sizeOf(download.entry.owner) > 0 || !tryStart(download)) {
            queued.add(download.entry.owner, download);
        }
    }

    /// Notes that an owner needs an entry too. A queued download moves to that owner's queue if it
    /// is much shorter, so that one reader's backlog does not delay other readers of the same
    /// records.
    void share(ChunkCache.Entry entry, ResourceOwner owner) {
        var download = unfinished.get(entry);
        if (download != null
                && download.stage == Stage.QUEUED
                && 4 * queued.sizeOf(owner) < queued.sizeOf(entry.owner) - 1
                && queueMemory.forOwner(owner).tryAcquireWithinShare(QUEUED_BYTES)) {
            queued.remove(entry.owner, download);
            cache.release(queueMemory.forOwner(entry.owner), QUEUED_BYTES);
            entry.owner = owner;
            startOrQueue(download);
        }
    }

    /// Starts one request for parts that no reader needs yet, as far as there is spare capacity.
    ///
    /// @param parts one part, or consecutive chunks of one object
    /// @return whether all of them are being downloaded
    boolean tryStartOptional(
            RemoteReader.Request request, List<RemotePart> parts, long windowBytes) {
        var owner = request.owner();
        // One thread of the owner's share remains for the parts that its readers wait for.
        if (queued.sizeOf(owner) > 0 || !threads.fitsOrdinaryShare(owner, 2) || isAboveRate()) {
            return false;
        }
        var started = new ArrayList<Download>();
        for (var part : parts) {
            var download = part.isLost() || failures.isSuspect(part) ? null : create(request, part);
            if (download == null) {
                break;
            }
            if (!cache.tryReserve(download.entry, false)) {
                discard(download);
                break;
            }
            download.entry.windowBytes = windowBytes;
            started.add(download);
        }
        if (!started.isEmpty()) {
            start(started);
        }
        return started.size() == parts.size();
    }

    private @Nullable Download create(RemoteReader.Request request, RemotePart part) {
        if (isClosed
                || !queueMemory.forOwner(request.owner()).tryAcquireWithinShare(QUEUED_BYTES)) {
            return null;
        }
        var download = new Download(cache.add(request, part));
        unfinished.put(download.entry, download);
        return download;
    }

    /// Implements [RemoteReader.Download#await].
    CompletableFuture<Optional<RemoteReader.Unavailable>> await(
            ChunkCache.Entry entry, ResourceOwner owner) {
        var result = new CompletableFuture<Optional<RemoteReader.Unavailable>>();
        runLocked(
                () -> {
                    var download = unfinished.get(entry);
                    if (download == null) {
                        result.complete(Optional.empty());
                    } else if (!queueMemory.forOwner(owner).tryAcquireWithinShare(QUEUED_BYTES)) {
                        result.complete(Optional.of(QUEUE_FULL));
                    } else {
                        var waiter = new Waiter(owner, clock.monotonicMs() + MAX_WAIT_MS, result);
                        download.waiters.add(waiter);
                        var _ =
                                result.whenComplete(
                                        (_, _) -> runLocked(() -> removeWaiter(download, waiter)));
                    }
                });
        return result;
    }

    private void removeWaiter(Download download, Waiter waiter) {
        if (download.waiters.remove(waiter)) {
            download.entry.lastUsedMs = clock.monotonicMs();
            cache.release(queueMemory.forOwner(waiter.owner()), QUEUED_BYTES);
        }
    }

    private void resume(
            Download download, Waiter waiter, Optional<RemoteReader.Unavailable> outcome) {
        removeWaiter(download, waiter);
        afterUnlock.add(() -> waiter.result().complete(outcome));
    }

    /// Reports that a chunk's reader is done with it, so that queued downloads may evict it.
    void onUsed(ChunkCache.Entry entry) {
        runLocked(
                () -> {
                    cache.unpin(entry);
                    startQueued();
                });
    }

    /// An owner whose download cannot start keeps its place, so it is the first when one can.
    private void startQueued() {
        var turns = new ArrayDeque<>(queued.owners());
        while (!turns.isEmpty()) {
            var owner = turns.remove();
            if (queued.sizeOf(owner) > 0 && tryStart(queued.firstOf(owner))) {
                var _ = queued.take(owner);
                turns.add(owner);
            }
        }
    }

    private boolean tryStart(Download download) {
        var entry = download.entry;
        boolean isAdmitted =
                threads.fitsOrdinaryShare(entry.owner, 1)
                        && !(entry.part.isChunk() && isAboveRate())
                        && cache.tryReserve(entry, true);
        if (isAdmitted) {
            start(List.of(download));
        }
        return isAdmitted;
    }

    private boolean isAboveRate() {
        long nowMs = clock.monotonicMs();
        rate.setRate((double) environment.maxBytesPerSecond(), nowMs);
        return rate.delayMs(nowMs) > 0;
    }

    private void start(List<Download> downloads) {
        threads.add(downloads.getFirst().entry.owner, 1);
        for (var download : downloads) {
            download.stage = Stage.RUNNING;
            download.sinceMs = clock.monotonicMs();
            if (download.entry.part.isChunk()) {
                rate.charge(download.entry.part.recordBytes(), download.sinceMs);
            }
        }
        afterUnlock.add(() -> submit(downloads));
    }

    private void submit(List<Download> downloads) {
        var entries = downloads.stream().map(download -> download.entry).toList();
        try {
            environment.execute(
                    () -> {
                        complete(downloads, new PartDownloader(environment).download(entries));
                        // The resumed readers come first, because a new download could evict an
                        // index that they need.
                        runLocked(this::startQueued);
                    });
        } catch (RejectedExecutionException _) {
            complete(
                    downloads,
                    Collections.nCopies(
                            entries.size(),
                            new DownloadResult.Failure(
                                    Cause.UNAVAILABLE, "no download thread is available")));
        }
    }

    private void complete(List<Download> downloads, List<DownloadResult> results) {
        runLocked(
                () -> {
                    for (int i = 0; i < downloads.size(); i++) {
                        complete(downloads.get(i), results.get(i));
                    }
                    if (isClosed) {
                        clear();
                    }
                });
        // The thread counts until now, so that a resumed reader cannot take it ahead of the queues.
        runLocked(() -> threads.add(downloads.getFirst().entry.owner, -1));
    }

    private void complete(Download download, DownloadResult result) {
        var entry = download.entry;
        if (!(result instanceof DownloadResult.Failure failure)) {
            failures.onSuccess(entry.part);
            cache.fill(entry, result);
            finish(download);
            if (download.request != null) {
                enqueueChild(download.request, entry.part);
            }
            return;
        }
        download.stage = Stage.FAILED;
        download.sinceMs = clock.monotonicMs();
        boolean isRepeated = failures.onFailure(entry.part, failure);
        if (!failure.isMissingOrCorrupt()) {
            download.outcome =
                    Optional.of(
                            new RemoteReader.Unavailable("the request to the object store failed"));
        } else if (isRepeated) {
            // The leader's search reads no data object, so it could not confirm their corruption.
            if (failure.cause() == Cause.MISSING || !entry.part.isInDataObject()) {
                environment.onObjectUnreadable(entry.part.partition(), entry.part.endOffset() - 1);
            }
            discard(download);
        } else {
            cache.invalidateParents(entry);
        }
    }

    /// A reader that does not wait would otherwise need an attempt for each level, and would start
    /// again whenever the parent is evicted between two attempts.
    private void enqueueChild(RemoteReader.Request request, RemotePart parent) {
        var next =
                new PartLocator(cache)
                        .locate(request, Math.max(request.offset(), parent.startOffset()));
        if (next != null
                && next.entry() == null
                && next.part().kind().compareTo(parent.kind()) < 0
                && !next.part().isLost()
                && !failures.isCorrupt(next.part())) {
            var _ = enqueue(request, next.part());
        }
    }

    private void discard(Download download) {
        queued.remove(download.entry.owner, download);
        cache.remove(download.entry);
        finish(download);
    }

    private void finish(Download download) {
        unfinished.remove(download.entry);
        cache.release(queueMemory.forOwner(download.entry.owner), QUEUED_BYTES);
        List.copyOf(download.waiters).forEach(waiter -> resume(download, waiter, download.outcome));
    }

    private void scheduleTick() {
        long delayMs = unfinished.isEmpty() ? IDLE_TICK_MS : BUSY_TICK_MS;
        if (isClosed || delayMs >= timerDelayMs || (unfinished.isEmpty() && cache.isEmpty())) {
            return;
        }
        cancelTick();
        timer = timers.schedule(delayMs, () -> runLocked(this::tick));
        timerDelayMs = delayMs;
    }

    private void cancelTick() {
        if (timer != null) {
            timer.cancel(false);
        }
        timerDelayMs = Long.MAX_VALUE;
    }

    private void tick() {
        cancelTick();
        long nowMs = clock.monotonicMs();
        List.copyOf(unfinished.values()).forEach(download -> expire(download, nowMs));
        cache.expire(nowMs);
        startQueued();
    }

    private void expire(Download download, long nowMs) {
        for (var waiter :
                download.waiters.stream().takeWhile(each -> each.deadlineMs() <= nowMs).toList()) {
            var reason =
                    download.stage == Stage.QUEUED
                            ? "the download is waiting for other downloads or for the node's rate"
                                    + " limit"
                            : "the object store has not responded in time";
            resume(download, waiter, Optional.of(new RemoteReader.Unavailable(reason)));
        }
        long elapsedMs = nowMs - download.sinceMs;
        switch (download.stage) {
            case QUEUED -> {
                if (download.waiters.isEmpty()
                        && nowMs - download.entry.lastUsedMs >= ABANDONED_MS) {
                    discard(download);
                }
            }
            case RUNNING -> {
                if (elapsedMs >= SLOW_MS) {
                    var _ =
                            failures.onFailure(
                                    download.entry.part,
                                    new DownloadResult.Failure(
                                            Cause.UNAVAILABLE,
                                            "a download has not finished after "
                                                    + elapsedMs / 1_000
                                                    + " s"));
                }
            }
            case FAILED -> {
                if (elapsedMs >= BACKOFF_MS) {
                    discard(download);
                }
            }
        }
    }

    /// Returns the number of downloads that have not started.
    synchronized int queuedCount() {
        return queued.size();
    }

    /// Frees the cache. Running downloads free their memory when they end.
    void close() {
        runLocked(
                () -> {
                    isClosed = true;
                    cancelTick();
                    clear();
                });
    }

    private void clear() {
        unfinished.values().stream()
                .filter(download -> download.stage != Stage.RUNNING)
                .toList()
                .forEach(this::discard);
        cache.expire(Long.MAX_VALUE);
    }
}
