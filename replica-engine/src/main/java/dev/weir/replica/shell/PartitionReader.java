// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.log.epoch.LeaderEpochHistory.EpochEnd;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.AbortedIndex;
import dev.weir.log.producer.AbortedTransaction;
import dev.weir.log.recovery.AbortedChunkFiles;
import dev.weir.log.segment.LogSlice;
import dev.weir.record.RecordFormatException;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsListener;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.PartitionDependencies;
import dev.weir.replica.RemoteReader;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.core.fetch.FetchDecision;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.core.partition.ReplicaRole;
import dev.weir.replica.core.status.ReplicaStateSnapshot;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Serves fetch and list-offsets requests for one partition. Uses the published state snapshot and
/// the log's thread-safe reads, so a fetch goes through the partition's mailbox only if it has to
/// wait for records.
///
/// A read of committed records obtains the index of aborted transactions before it reads the
/// batches, because retention and compaction drop index entries together with their batches.
///
/// Thread-safe. Reads that may block on the disk run on the reader pool. Offsets below the local
/// log are read through the [RemoteReader], and one result never has batches of both tiers.
final class PartitionReader {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionReader.class);

    /// The maximum number of attempts to read a corrupt batch from other replicas. There is a delay
    /// between attempts, because a replica may just be starting.
    private static final int MAX_CORRUPT_READ_ATTEMPTS = 20;

    private static final int MAX_STORED_READ_BYTES = 1 << 20;

    private final PartitionLog log;
    private final Executor readers;
    private final Executor delayedExecutor;
    private final Supplier<ReplicaStateSnapshot> view;
    private final FetchParker parker;
    private final ReplicaLinks links;
    private final RemoteReader remote;
    private final RepairSource repairSource;
    private final Consumer<LogException> onCorruption;

    /// Delays fetches until records are committed.
    interface FetchParker {

        /// Delays a fetch.
        ///
        /// @return `false` if the partition's queue is full
        boolean park(QueuedFetch fetch);
    }

    /// @param repairSource reads from other replicas the batches that are corrupt here
    /// @param onCorruption called when a read finds corruption
    PartitionReader(
            PartitionLog log,
            PartitionExecutors threads,
            Supplier<ReplicaStateSnapshot> view,
            FetchParker parker,
            PartitionDependencies dependencies,
            RepairSource repairSource,
            Consumer<LogException> onCorruption) {
        this.log = log;
        this.readers = threads.readers();
        this.delayedExecutor = threads.delayed();
        this.view = view;
        this.parker = parker;
        this.links = dependencies.links();
        this.remote = dependencies.remoteReader();
        this.repairSource = repairSource;
        this.onCorruption = onCorruption;
    }

    /// Completes a fetch, or delays it until records are committed.
    void fetch(QueuedFetch fetch) {
        if (fetch.isDone()) {
            return;
        }
        var state = view.get();
        var command = fetch.command();
        try {
            applyDecision(fetch, state, check(command, state));
        } catch (LogException e) {
            fetch.complete(toOutcome(command.offset(), e));
        }
    }

    private FetchDecision check(FetchParams command, ReplicaStateSnapshot state) {
        return state.checkFetch(
                command.offset(),
                command.leaderEpoch(),
                command.allowFollower(),
                log.logStartOffset(),
                command.isolation());
    }

    /// Reads, delays or fails a fetch, according to `decision`.
    void applyDecision(QueuedFetch fetch, ReplicaStateSnapshot state, FetchDecision decision) {
        var command = fetch.command();
        switch (decision) {
            case FetchDecision.Read(long endOffset) -> read(fetch, state, endOffset, false);
            case FetchDecision.Wait _ when !command.waitForData() ->
                    fetch.complete(data(state, new EmptyLogSlice(command.offset()), List.of()));
            case FetchDecision.Wait _ -> {
                if (!parker.park(fetch)) {
                    fetch.complete(new FetchOutcome.Overloaded("partition queue"));
                }
            }
            case FetchDecision.OutOfRange _
                    when view.get().remote().version() > state.remote().version() ->
                    fetch(fetch);
            case FetchDecision.OutOfRange _
                    when command.offset() >= state.deletedEndOffset()
                            && command.offset() < log.logStartOffset()
                            && isStartInDoubt(state) ->
                    failRemote(fetch, describeDoubt(state));
            case FetchDecision.OutOfRange _ -> fetch.complete(outOfRange(fetch, state));
            case FetchDecision.ConfirmLeadership _ ->
                    confirmLeadership(fetch, state.role().leaderEpoch());
            case FetchDecision.Rejected(var hint) ->
                    fetch.complete(new FetchOutcome.Rejected(hint));
            case FetchDecision.Overloaded _ ->
                    fetch.complete(new FetchOutcome.Overloaded("delayed fetches"));
            case FetchDecision.Offline(String reason) ->
                    fetch.complete(new FetchOutcome.LogDirOffline(reason));
            case FetchDecision.Closed _ -> fetch.complete(new FetchOutcome.Closed());
        }
    }

    private void confirmLeadership(QueuedFetch fetch, int leaderEpoch) {
        var _ =
                links.confirmLeadership(log.partition(), leaderEpoch, fetch.command().receivedNs())
                        .thenAccept(isConfirmed -> onConfirmation(fetch, leaderEpoch, isConfirmed));
    }

    /// Checks the fetch again, because the log and the replica's role may have changed meanwhile.
    private void onConfirmation(QueuedFetch fetch, int leaderEpoch, boolean isConfirmed) {
        var state = view.get();
        try {
            var isUnchanged =
                    state.role().leaderEpoch() == leaderEpoch
                            && check(fetch.command(), state)
                                    instanceof FetchDecision.ConfirmLeadership;
            if (!isUnchanged) {
                fetch(fetch);
            } else if (isConfirmed) {
                fetch.complete(outOfRange(fetch, state));
            } else {
                fetch.complete(new FetchOutcome.Rejected(state.leaderHint()));
            }
        } catch (LogException e) {
            fetch.complete(toOutcome(fetch.command().offset(), e));
        }
    }

    private void read(
            QueuedFetch fetch, ReplicaStateSnapshot state, long endOffset, boolean mayBlock) {
        var command = fetch.command();
        if (command.offset() < startOffset(state)) {
            // The offset was deleted while the fetch was waiting.
            fetch.complete(outOfRange(fetch, state));
            return;
        }
        var index = log.abortedIndex();
        // The index covers only the local log, so the start offset is checked after obtaining it.
        if (command.offset() < log.logStartOffset()) {
            readRemote(fetch, command.offset(), 0);
            return;
        }
        if (!mayBlock
                && index.mayBlock(command.offset())
                && command.isolation() == IsolationLevel.READ_COMMITTED) {
            readCold(fetch, state, endOffset);
            return;
        }
        try {
            switch (log.read(command.offset(), command.maxBytes(), endOffset, mayBlock)) {
                case ReadResult.Batches(var slice) ->
                        fetch.complete(isolate(command, state, slice, index));
                case ReadResult.WouldBlock _ -> readCold(fetch, state, endOffset);
                case ReadResult.OutOfRange(long localStartOffset, _)
                        when command.offset() < localStartOffset ->
                        readRemote(fetch, command.offset(), 0);
                case ReadResult.OutOfRange _ -> fetch.complete(outOfRange(fetch, state));
            }
        } catch (LogException.CorruptLogException e) {
            readFromOtherReplica(fetch, state, endOffset, e);
        } catch (LogException e) {
            fetch.complete(toOutcome(command.offset(), e));
        } catch (RuntimeException | Error e) {
            logInternalError(e);
            fetch.complete(new FetchOutcome.Failed());
        }
    }

    /// Serves a fetch below the local log. It checks the newest state, because retention or an
    /// election may have happened during a download.
    ///
    /// @param fromOffset there is no batch between the requested offset and this one
    /// @param downloads the number of downloads that the fetch has waited for
    private void readRemote(QueuedFetch fetch, long fromOffset, int downloads) {
        var command = fetch.command();
        try {
            var state = view.get();
            var decision =
                    state.checkFetch(
                            command.offset(),
                            command.leaderEpoch(),
                            log.logStartOffset(),
                            command.isolation());
            if (!(decision instanceof FetchDecision.Read(long endOffset))) {
                applyDecision(fetch, state, decision);
                return;
            }
            var request =
                    new RemoteReader.Request(
                            log.partition(),
                            state.role().leaderEpoch(),
                            state.remote(),
                            fromOffset,
                            endOffset,
                            log.logStartOffset(),
                            Long.MIN_VALUE,
                            command.maxBytes(),
                            command.isStreaming(),
                            command.owner());
            switch (readRemoteLog(request)) {
                case RemoteReader.Batches(var slice, var aborted) ->
                        fetch.complete(
                                isolate(
                                        command,
                                        state,
                                        slice,
                                        command.isolation() == IsolationLevel.READ_COMMITTED
                                                ? aborted
                                                : List.of()));
                case RemoteReader.Loading _ when command.isStreaming() && !command.waitForData() ->
                        fetch.complete(data(state, new EmptyLogSlice(command.offset()), List.of()));
                case RemoteReader.Loading loading -> awaitDownload(fetch, loading, downloads);
                case RemoteReader.NoMatch _ ->
                        failRemote(
                                fetch,
                                RemoteLookup.describeGap(command.offset(), log.logStartOffset()));
                case RemoteReader.Unavailable(String reason) -> failRemote(fetch, reason);
                case RemoteReader.Corrupt corrupt -> reportRemoteCorruption(fetch, state, corrupt);
            }
        } catch (RuntimeException | Error e) {
            logInternalError(e);
            fetch.complete(new FetchOutcome.Failed());
        }
    }

    /// Every fetch and lookup reaches the remote tier through this method.
    private RemoteReader.Result readRemoteLog(RemoteReader.Request request) {
        return isHeldByRecovery(view.get())
                ? new RemoteReader.Unavailable(describeHold())
                : remote.read(request);
    }

    private void awaitDownload(QueuedFetch fetch, RemoteReader.Loading loading, int downloads) {
        if (downloads == RemoteLookup.MAX_DOWNLOADS) {
            failRemote(fetch, RemoteLookup.TOO_MANY_DOWNLOADS);
            return;
        }
        var wait = loading.download().await();
        fetch.setDownload(wait);
        var _ =
                wait.thenAccept(
                        failure ->
                                failure.ifPresentOrElse(
                                        unavailable -> failRemote(fetch, unavailable.reason()),
                                        () ->
                                                readRemote(
                                                        fetch,
                                                        loading.resumeOffset(),
                                                        downloads + 1)));
    }

    /// Kafka's consumers repeat a failed fetch at once, so a stream gets the error only after a
    /// delay. Its other partitions must not wait for that.
    private void failRemote(QueuedFetch fetch, String reason) {
        var command = fetch.command();
        var failure = new FetchOutcome.RemoteUnavailable(reason);
        if (!command.isStreaming()) {
            fetch.complete(failure);
        } else if (command.waitForData()) {
            delayedExecutor.execute(() -> fetch.complete(failure));
        } else {
            fetch.complete(data(view.get(), new EmptyLogSlice(command.offset()), List.of()));
        }
    }

    /// A former leader misses the objects that its successor has deleted. The error stops
    /// consumers, so only a confirmed leader reports it.
    private void reportRemoteCorruption(
            QueuedFetch fetch, ReplicaStateSnapshot state, RemoteReader.Corrupt corrupt) {
        var command = fetch.command();
        var outcome =
                new FetchOutcome.Corrupt(
                        command.offset(), OptionalLong.of(corrupt.nextOffset()), corrupt.reason());
        var _ =
                isConfirmedLeader(state, command.receivedNs())
                        .thenAccept(
                                isConfirmed ->
                                        fetch.complete(
                                                isConfirmed
                                                        ? outcome
                                                        : new FetchOutcome.Rejected(
                                                                state.leaderHint())));
    }

    /// See [ReplicaLinks#confirmLeadership]. A partition's only replica needs no confirmation.
    CompletableFuture<Boolean> isConfirmedLeader(
            ReplicaStateSnapshot state, OptionalLong receivedNs) {
        return state.replicas().size() == 1
                ? CompletableFuture.completedFuture(true)
                : links.confirmLeadership(log.partition(), state.role().leaderEpoch(), receivedNs);
    }

    /// Returns a lookup that starts at an offset, or empty unless only the remote tier has that
    /// offset.
    Optional<RemoteLookup> remoteLookupAt(long offset, ResourceOwner owner) {
        long localStartOffset = log.logStartOffset();
        return view.get().startOffset(localStartOffset) <= offset && offset < localStartOffset
                ? Optional.of(remoteLookup(owner, offset, localStartOffset))
                : Optional.empty();
    }

    private RemoteLookup remoteLookup(ResourceOwner owner, long startOffset, long endOffset) {
        return new RemoteLookup(
                this::readRemoteLog, log.partition(), view, readers, owner, startOffset, endOffset);
    }

    /// Removes or lists the aborted batches, if the fetch requires it. Takes ownership of `slice`.
    ///
    /// @param index obtained after `state` and before the read
    private FetchOutcome isolate(
            FetchParams command, ReplicaStateSnapshot state, LogSlice slice, AbortedIndex index) {
        List<AbortedTransaction> aborted;
        try {
            aborted =
                    command.isolation() == IsolationLevel.READ_COMMITTED
                            ? index.overlapping(command.offset(), slice.nextOffset())
                            : List.of();
        } catch (LogException e) {
            slice.release();
            throw e;
        }
        return isolate(command, state, slice, aborted);
    }

    private FetchOutcome isolate(
            FetchParams command,
            ReplicaStateSnapshot state,
            LogSlice slice,
            List<AbortedTransaction> aborted) {
        if (aborted.isEmpty() || command.listsAborted()) {
            return data(state, slice, aborted);
        }
        try {
            return data(state, new AbortedBatchFilter(aborted).apply(slice), List.of());
        } finally {
            slice.release();
        }
    }

    private FetchOutcome data(
            ReplicaStateSnapshot state, LogSlice slice, List<AbortedTransaction> aborted) {
        return new FetchOutcome.Data(
                slice,
                state.highWatermark(),
                lastStableOffset(state),
                reportedStartOffset(state),
                state.role().leaderEpoch(),
                aborted);
    }

    /// Serves a fetch from another replica, so that local corruption does not affect the client.
    private void readFromOtherReplica(
            QueuedFetch fetch,
            ReplicaStateSnapshot state,
            long endOffset,
            LogException.CorruptLogException corruption) {
        onCorruption.accept(corruption);
        var command = fetch.command();
        if (command.allowFollower() && state.role() instanceof ReplicaRole.Follower) {
            fetch.complete(new FetchOutcome.Rejected(state.leaderHint()));
            return;
        }
        // The aborted index is rebuilt without other replicas, so the retries below can succeed.
        if (!repairSource.hasOtherReplicas() && !AbortedChunkFiles.isChunkFile(corruption.path())) {
            fetch.complete(toOutcome(command.offset(), corruption));
            return;
        }
        var _ =
                repairSource
                        .read(command.offset(), command.maxBytes(), endOffset, command.isolation())
                        .whenComplete(
                                (slice, failure) -> {
                                    if (failure == null) {
                                        fetch.complete(data(state, slice, List.of()));
                                    } else if (fetch.recordCorruptRead()
                                            >= MAX_CORRUPT_READ_ATTEMPTS) {
                                        fetch.complete(toOutcome(command.offset(), corruption));
                                    } else {
                                        retryLater(fetch);
                                    }
                                });
    }

    /// See [LocalPartition#readStored].
    ByteBuffer readStored(long offset, int maxBytes) {
        int limitBytes = Math.clamp(maxBytes, 1, MAX_STORED_READ_BYTES);
        try {
            if (log.read(offset, limitBytes, log.logEndOffset(), true)
                    instanceof ReadResult.Batches(var slice)) {
                try {
                    return ByteBuffer.allocate(slice.sizeBytes()).put(slice.buffer()).flip();
                } finally {
                    slice.release();
                }
            }
        } catch (LogException.CorruptLogException e) {
            onCorruption.accept(e);
        }
        return ByteBuffer.allocate(0);
    }

    private void retryLater(QueuedFetch fetch) {
        delayedExecutor.execute(() -> runOnReaderThread(fetch, () -> fetch(fetch)));
    }

    /// Returns the first readable offset.
    private long startOffset(ReplicaStateSnapshot state) {
        // A snapshot from before the first upload would hide the records that have left the disk
        // since.
        long localStartOffset = log.logStartOffset();
        var newest = view.get();
        return (newest.remote().version() > state.remote().version() ? newest : state)
                .startOffset(localStartOffset);
    }

    /// Returns whether the offsets below the local log may only appear to have expired. Clients
    /// must not skip them then; see [RemoteReader#isStartOffsetKnown].
    private boolean isStartInDoubt(ReplicaStateSnapshot state) {
        return isHeldByRecovery(state)
                || (state.remote().isEmpty()
                        && answersForRemovedRecords(state)
                        && !remote.isStartOffsetKnown(log.partition(), state.role().leaderEpoch()));
    }

    /// Returns whether there are offsets below the local log that wait for the acknowledgement of a
    /// quorum recovery.
    boolean isHeldByRecovery(ReplicaStateSnapshot state) {
        return answersForRemovedRecords(state) && remote.isHeldByRecovery(log.partition());
    }

    /// Returns whether records have left the disk without a request to delete them, and this
    /// replica serves their readers. A follower redirects them.
    private boolean answersForRemovedRecords(ReplicaStateSnapshot state) {
        return log.logStartOffset() > state.deletedEndOffset()
                && !(state.role() instanceof ReplicaRole.Follower);
    }

    private String describeDoubt(ReplicaStateSnapshot state) {
        return isHeldByRecovery(state)
                ? describeHold()
                : "the leader cannot yet rule out that the object store has offsets below "
                        + log.logStartOffset()
                        + "; if this persists, run 'weir cluster health'";
    }

    private String describeHold() {
        return "offsets below "
                + log.logStartOffset()
                + " cannot be read until an operator acknowledges the quorum recovery; run 'weir"
                + " cluster health'";
    }

    /// Returns the start offset for a successful result. Share groups drop the records below it.
    private long reportedStartOffset(ReplicaStateSnapshot state) {
        return isStartInDoubt(state) ? state.deletedEndOffset() : startOffset(state);
    }

    /// Returns the last stable offset to report. It is not below the start offset, which a replica
    /// that is catching up can have inside a transaction whose marker it does not have yet.
    long lastStableOffset(ReplicaStateSnapshot state) {
        return state.lastStableOffset() == state.highWatermark()
                ? state.highWatermark()
                : Math.min(
                        state.highWatermark(),
                        Math.max(state.lastStableOffset(), startOffset(state)));
    }

    private long endOffset(ReplicaStateSnapshot state, IsolationLevel isolation) {
        return isolation.endOffset(state.highWatermark(), lastStableOffset(state));
    }

    /// Only the leader may report an offset as out of range, because a follower's log may have been
    /// reset.
    private FetchOutcome outOfRange(QueuedFetch fetch, ReplicaStateSnapshot state) {
        if (state.role() instanceof ReplicaRole.Follower) {
            return new FetchOutcome.Rejected(state.leaderHint());
        }
        return new FetchOutcome.OffsetOutOfRange(
                fetch.command().offset(),
                startOffset(state),
                state.highWatermark(),
                state.role().leaderEpoch());
    }

    private void readCold(QueuedFetch fetch, ReplicaStateSnapshot state, long endOffset) {
        runOnReaderThread(fetch, () -> read(fetch, state, endOffset, true));
    }

    private void runOnReaderThread(QueuedFetch fetch, Runnable work) {
        try {
            readers.execute(
                    () -> {
                        if (!fetch.isDone()) {
                            work.run();
                        }
                    });
        } catch (RejectedExecutionException _) {
            fetch.complete(new FetchOutcome.Overloaded("disk read queue"));
        }
    }

    private FetchOutcome toOutcome(long offset, LogException failure) {
        return switch (failure) {
            case LogException.CorruptLogException e when AbortedChunkFiles.isChunkFile(e.path()) ->
                    new FetchOutcome.Overloaded("time to rebuild a list of aborted transactions");
            case LogException.CorruptLogException e ->
                    new FetchOutcome.Corrupt(offset, e.nextOffset(), logCorruption(e, e.actual()));
            case LogException.LogClosedException _ -> new FetchOutcome.Closed();
            case LogException.DiskFullException e ->
                    new FetchOutcome.LogDirOffline(e.getMessage() + "");
            case LogException.ResourcesExhaustedException _ ->
                    new FetchOutcome.Overloaded("file descriptors or memory");
            case LogException.DiskFailedException e ->
                    new FetchOutcome.LogDirOffline(e.getMessage() + "");
            case LogException.MissingFileException e ->
                    new FetchOutcome.LogDirOffline(e.getMessage() + "");
            case LogException.PreviousFailureException e ->
                    new FetchOutcome.LogDirOffline(e.getMessage() + "");
            case LogException.DirectoryLockedException e ->
                    new FetchOutcome.LogDirOffline(e.getMessage() + "");
        };
    }

    /// Logs the full error, which names the file, and returns `reason`, which is safe to send to
    /// the client.
    private String logCorruption(RuntimeException corruption, String reason) {
        LOG.atError()
                .addKeyValue("partition", log.partition())
                .log(
                        "Cannot serve a stored batch because it is corrupt: {}",
                        corruption.getMessage());
        return reason;
    }

    private void logInternalError(Throwable error) {
        LOG.atError()
                .addKeyValue("partition", log.partition())
                .setCause(error)
                .log("Failed to read the log because of an internal error");
    }

    /// Serves a list-offsets request.
    void listOffsets(
            OffsetQuery query,
            OptionalInt leaderEpoch,
            ResourceOwner owner,
            ListOffsetsListener listener) {
        var state = view.get();
        switch (state.checkOffsetQuery(leaderEpoch)) {
            case FetchDecision.Rejected(var hint) ->
                    listener.onOutcome(new ListOffsetsOutcome.Rejected(hint));
            case FetchDecision.Offline(String reason) ->
                    listener.onOutcome(new ListOffsetsOutcome.LogDirOffline(reason));
            case FetchDecision.Closed _ -> listener.onOutcome(new ListOffsetsOutcome.Closed());
            case FetchDecision.Read _,
                    FetchDecision.Wait _,
                    FetchDecision.OutOfRange _,
                    FetchDecision.ConfirmLeadership _,
                    FetchDecision.Overloaded _ ->
                    resolveOffset(query, state, owner, listener);
        }
    }

    private void resolveOffset(
            OffsetQuery query,
            ReplicaStateSnapshot state,
            ResourceOwner owner,
            ListOffsetsListener listener) {
        if (query instanceof OffsetQuery.EndOfEpoch(int epoch)) {
            listener.onOutcome(endOfEpoch(epoch, state));
            return;
        }
        if (!(query instanceof OffsetQuery.Latest || query instanceof OffsetQuery.TierBoundary)
                && isStartInDoubt(state)) {
            listener.onOutcome(new ListOffsetsOutcome.RemoteUnavailable(describeDoubt(state)));
            return;
        }
        if (!(query instanceof OffsetQuery.Earliest || query instanceof OffsetQuery.TierBoundary)
                && !state.isEndOffsetCurrent(query.isolation())) {
            listener.onOutcome(
                    state.role() instanceof ReplicaRole.Offline offline
                            ? new ListOffsetsOutcome.LogDirOffline(offline.reason())
                            : new ListOffsetsOutcome.HighWatermarkNotReady());
            return;
        }
        var endOffset = endOffset(state, query.isolation());
        switch (query) {
            case OffsetQuery.Earliest _ ->
                    listener.onOutcome(found(state, startOffset(state), OptionalLong.empty()));
            case OffsetQuery.Latest _, OffsetQuery.EndOfEpoch _ ->
                    listener.onOutcome(found(state, endOffset, OptionalLong.empty()));
            case OffsetQuery.TierBoundary boundary ->
                    listener.onOutcome(tierBoundary(boundary, state));
            case OffsetQuery.ForTimestamp _, OffsetQuery.MaxTimestamp _ -> {
                var _ =
                        search(query, endOffset, owner)
                                .thenApply(
                                        result ->
                                                result.map(
                                                                hit ->
                                                                        found(
                                                                                state,
                                                                                hit.offset(),
                                                                                OptionalLong.of(
                                                                                        hit
                                                                                                .timestampMs())))
                                                        .orElseGet(
                                                                () ->
                                                                        found(
                                                                                state,
                                                                                endOffset,
                                                                                OptionalLong
                                                                                        .empty())))
                                .exceptionally(this::toLookupOutcome)
                                .thenAccept(listener::onOutcome);
            }
        }
    }

    private ListOffsetsOutcome tierBoundary(
            OffsetQuery.TierBoundary boundary, ReplicaStateSnapshot state) {
        var remoteLog = state.remote();
        long offset =
                switch (boundary) {
                    case EARLIEST_LOCAL -> Math.max(log.logStartOffset(), startOffset(state));
                    case LATEST_TIERED -> remoteLog.isEmpty() ? -1 : remoteLog.endOffset() - 1;
                    case EARLIEST_PENDING_UPLOAD ->
                            Math.max(remoteLog.endOffset(), startOffset(state));
                };
        return offset < 0
                ? new ListOffsetsOutcome.Unknown()
                : found(state, offset, OptionalLong.empty());
    }

    /// Returns the end offset of a leader epoch. If the log has no later epoch, that is the log end
    /// offset, beyond which no client can have read.
    private ListOffsetsOutcome endOfEpoch(int epoch, ReplicaStateSnapshot state) {
        if (epoch > state.role().leaderEpoch()) {
            return new ListOffsetsOutcome.Unknown();
        }
        // Read the end offset first. An epoch that starts between the two reads then only makes the
        // result more precise.
        var endOffset = log.logEndOffset();
        var epochs = log.epochs();
        var end =
                epochs.endOffsetFor(epoch, endOffset)
                        .orElseGet(
                                () -> new EpochEnd(epochs.latestEpoch().orElse(epoch), endOffset));
        return new ListOffsetsOutcome.Found(
                end.endOffset(),
                OptionalLong.empty(),
                end.leaderEpoch(),
                startOffset(state),
                state.highWatermark(),
                lastStableOffset(state));
    }

    /// Searches both tiers by timestamp. The local log comes first, so that the remote search
    /// covers the records that retention removes from the disk meanwhile.
    private CompletableFuture<Optional<TimestampSearch.Hit>> search(
            OffsetQuery query, long endOffset, ResourceOwner owner) {
        try {
            return CompletableFuture.supplyAsync(() -> searchLocal(query, endOffset), readers)
                    .thenCompose(local -> searchRemote(query, endOffset, owner, local));
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private Optional<TimestampSearch.Hit> searchLocal(OffsetQuery query, long endOffset) {
        var times =
                new TimestampSearch(
                        log, Math.max(log.logStartOffset(), startOffset(view.get())), endOffset);
        return query instanceof OffsetQuery.ForTimestamp(long timestampMs, _)
                ? times.firstAtOrAfter(timestampMs)
                : times.maxTimestamp();
    }

    private CompletableFuture<Optional<TimestampSearch.Hit>> searchRemote(
            OffsetQuery query,
            long endOffset,
            ResourceOwner owner,
            Optional<TimestampSearch.Hit> local) {
        long remoteEndOffset = Math.min(log.logStartOffset(), endOffset);
        long startOffset = startOffset(view.get());
        if (startOffset >= remoteEndOffset) {
            return CompletableFuture.completedFuture(local);
        }
        var lookup = remoteLookup(owner, startOffset, remoteEndOffset);
        return query instanceof OffsetQuery.ForTimestamp(long timestampMs, _)
                ? lookup.firstAtOrAfter(timestampMs).thenApply(hit -> hit.or(() -> local))
                : lookup.maxTimestamp(local);
    }

    private ListOffsetsOutcome toLookupOutcome(Throwable failure) {
        return switch (failure) {
            case CompletionException e when e.getCause() != null ->
                    toLookupOutcome(Objects.requireNonNull(e.getCause()));
            case RejectedExecutionException _ ->
                    new ListOffsetsOutcome.Overloaded("disk read queue");
            case RemoteLookup.FailedException e ->
                    e.isCorrupt
                            ? new ListOffsetsOutcome.Corrupt(e.getMessage() + "")
                            : new ListOffsetsOutcome.RemoteUnavailable(e.getMessage() + "");
            case LogException.LogClosedException _ -> new ListOffsetsOutcome.Closed();
            case LogException.CorruptLogException e -> {
                onCorruption.accept(e);
                yield new ListOffsetsOutcome.Corrupt(logCorruption(e, e.actual()));
            }
            case LogException.ResourcesExhaustedException _ ->
                    new ListOffsetsOutcome.Overloaded("file descriptors or memory");
            case RecordFormatException e ->
                    new ListOffsetsOutcome.Corrupt(logCorruption(e, e.getMessage() + ""));
            case LogException e -> new ListOffsetsOutcome.LogDirOffline(e.getMessage() + "");
            default -> {
                logInternalError(failure);
                yield new ListOffsetsOutcome.Failed();
            }
        };
    }

    private ListOffsetsOutcome found(
            ReplicaStateSnapshot state, long offset, OptionalLong timestampMs) {
        return new ListOffsetsOutcome.Found(
                offset,
                timestampMs,
                state.role().leaderEpoch(),
                reportedStartOffset(state),
                state.highWatermark(),
                lastStableOffset(state));
    }

    /// Returns whether the replica is the leader and accepts produce requests.
    static boolean isLeading(ReplicaStateSnapshot view) {
        return view.role() instanceof ReplicaRole.Leader && !view.closed();
    }
}
