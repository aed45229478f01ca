// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.LogException;
import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.log.epoch.LeaderEpochHistory.EpochEnd;
import dev.weir.record.RecordFormatException;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.ListOffsetsListener;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.FetchDecision;
import dev.weir.replica.core.OffsetQuery;
import dev.weir.replica.core.ReplicaRole;
import dev.weir.replica.core.ReplicaStateSnapshot;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/// The reading half of a partition: works on the published view and on the log's own thread-safe
/// reads, and goes through the mailbox only to wait.
///
/// **Threading:** any thread. What may wait for the disk runs on the readers.
final class PartitionReader {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionReader.class);

    /// How often a fetch looks again for what is damaged here and nobody else gave out, with a
    /// pause between: another replica may be starting just now.
    private static final int MAX_CORRUPT_READ_ATTEMPTS = 20;

    private final PartitionLog log;
    private final Executor readers;
    private final Executor delayedExecutor;
    private final Supplier<ReplicaStateSnapshot> view;
    private final FetchParker parker;
    private final RepairSource repairSource;
    private final Consumer<LogException> onCorruption;

    /// Where a fetch waits.
    interface FetchParker {

        /// Lets it wait.
        ///
        /// @return `false` if there is no room
        boolean park(QueuedFetch fetch);
    }

    /// @param repairSource serve what is damaged here
    /// @param onCorruption told of it
    PartitionReader(
            PartitionLog log,
            PartitionExecutors threads,
            Supplier<ReplicaStateSnapshot> view,
            FetchParker parker,
            RepairSource repairSource,
            Consumer<LogException> onCorruption) {
        this.log = log;
        this.readers = threads.readers();
        this.delayedExecutor = threads.delayed();
        this.view = view;
        this.parker = parker;
        this.repairSource = repairSource;
        this.onCorruption = onCorruption;
    }

    /// Answers a fetch, or parks it.
    void fetch(QueuedFetch fetch) {
        if (fetch.isDone()) {
            return;
        }
        var state = view.get();
        var command = fetch.command();
        try {
            var decision =
                    state.checkFetch(
                            command.offset(),
                            command.leaderEpoch(),
                            command.allowFollower(),
                            log.logStartOffset());
            applyDecision(fetch, state, decision);
        } catch (LogException e) {
            fetch.complete(toOutcome(command.offset(), e));
        }
    }

    /// Carries out what was decided about a fetch.
    void applyDecision(QueuedFetch fetch, ReplicaStateSnapshot state, FetchDecision decision) {
        var command = fetch.command();
        switch (decision) {
            case FetchDecision.Read(long endOffset) -> read(fetch, state, endOffset, false);
            case FetchDecision.Wait _ when !command.waitForData() ->
                    fetch.complete(
                            new FetchOutcome.Data(
                                    new EmptyLogSlice(command.offset()),
                                    state.highWatermark(),
                                    startOffset(state),
                                    state.role().leaderEpoch()));
            case FetchDecision.Wait _ -> {
                if (!parker.park(fetch)) {
                    fetch.complete(new FetchOutcome.Overloaded("partition queue"));
                }
            }
            case FetchDecision.OutOfRange _ -> fetch.complete(outOfRange(fetch, state));
            case FetchDecision.Rejected(var hint) ->
                    fetch.complete(new FetchOutcome.Rejected(hint));
            case FetchDecision.Overloaded _ ->
                    fetch.complete(new FetchOutcome.Overloaded("waiting fetches"));
            case FetchDecision.Offline(String reason) ->
                    fetch.complete(new FetchOutcome.LogDirOffline(reason));
            case FetchDecision.Closed _ -> fetch.complete(new FetchOutcome.Closed());
        }
    }

    private void read(
            QueuedFetch fetch, ReplicaStateSnapshot state, long endOffset, boolean mayBlock) {
        var command = fetch.command();
        if (command.offset() < startOffset(state)) {
            // It was deleted while the fetch waited.
            fetch.complete(outOfRange(fetch, state));
            return;
        }
        try {
            switch (log.read(command.offset(), command.maxBytes(), endOffset, mayBlock)) {
                case ReadResult.Batches(var slice) ->
                        fetch.complete(
                                new FetchOutcome.Data(
                                        slice,
                                        endOffset,
                                        startOffset(state),
                                        state.role().leaderEpoch()));
                case ReadResult.WouldBlock _ -> readCold(fetch, state, endOffset);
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

    /// What is damaged here is no matter of the reader's while another replica has it.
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
        if (!repairSource.hasOtherReplicas()) {
            fetch.complete(toOutcome(command.offset(), corruption));
            return;
        }
        var _ =
                repairSource
                        .read(command.offset(), command.maxBytes(), endOffset)
                        .whenComplete(
                                (slice, failure) -> {
                                    if (failure == null) {
                                        fetch.complete(
                                                new FetchOutcome.Data(
                                                        slice,
                                                        endOffset,
                                                        startOffset(state),
                                                        state.role().leaderEpoch()));
                                    } else if (fetch.recordCorruptRead()
                                            >= MAX_CORRUPT_READ_ATTEMPTS) {
                                        fetch.complete(toOutcome(command.offset(), corruption));
                                    } else {
                                        retryLater(fetch);
                                    }
                                });
    }

    private void retryLater(QueuedFetch fetch) {
        delayedExecutor.execute(() -> runOnReaderThread(fetch, () -> fetch(fetch)));
    }

    /// First offset that may be read.
    private long startOffset(ReplicaStateSnapshot state) {
        return state.startOffset(log.logStartOffset());
    }

    /// Only who leads knows what is out of range; a follower's log may have been begun anew.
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
            fetch.complete(new FetchOutcome.Overloaded("cold reads"));
        }
    }

    private FetchOutcome toOutcome(long offset, LogException failure) {
        return switch (failure) {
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

    /// Who reads hears no name of a file; the node's log has it.
    private String logCorruption(RuntimeException corruption, String reason) {
        LOG.atError()
                .addKeyValue("partition", log.partition())
                .log("A stored batch is damaged and not served: {}", corruption.getMessage());
        return reason;
    }

    private void logInternalError(Throwable error) {
        LOG.atError()
                .addKeyValue("partition", log.partition())
                .setCause(error)
                .log("A read failed");
    }

    /// Answers a question for an offset.
    void listOffsets(OffsetQuery query, OptionalInt leaderEpoch, ListOffsetsListener listener) {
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
                    FetchDecision.Overloaded _ ->
                    resolveOffset(query, state, listener);
        }
    }

    private void resolveOffset(
            OffsetQuery query, ReplicaStateSnapshot state, ListOffsetsListener listener) {
        if (query instanceof OffsetQuery.EndOfEpoch(int epoch)) {
            listener.onOutcome(endOfEpoch(epoch, state));
            return;
        }
        if (!(query instanceof OffsetQuery.Earliest) && !state.isHighWatermarkCurrent()) {
            listener.onOutcome(
                    state.role() instanceof ReplicaRole.Offline offline
                            ? new ListOffsetsOutcome.LogDirOffline(offline.reason())
                            : new ListOffsetsOutcome.HighWatermarkNotReady());
            return;
        }
        switch (query) {
            case OffsetQuery.Earliest _ ->
                    listener.onOutcome(found(state, startOffset(state), OptionalLong.empty()));
            case OffsetQuery.Latest _, OffsetQuery.EndOfEpoch _ ->
                    listener.onOutcome(found(state, state.highWatermark(), OptionalLong.empty()));
            case OffsetQuery.ForTimestamp(long timestampMs) ->
                    search(state, listener, times -> times.firstAtOrAfter(timestampMs));
            case OffsetQuery.MaxTimestamp _ ->
                    search(state, listener, TimestampSearch::maxTimestamp);
        }
    }

    /// An epoch that is this leader's, or was another's, and of which no record is left, ends where
    /// the log does: nobody has read more of it.
    private ListOffsetsOutcome endOfEpoch(int epoch, ReplicaStateSnapshot state) {
        if (epoch > state.role().leaderEpoch()) {
            return new ListOffsetsOutcome.Unknown();
        }
        // In this order: an epoch that begins meanwhile only makes the answer more exact.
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
                state.highWatermark());
    }

    private void search(
            ReplicaStateSnapshot state,
            ListOffsetsListener listener,
            Function<TimestampSearch, Optional<TimestampSearch.Hit>> search) {
        try {
            readers.execute(() -> listener.onOutcome(runSearch(state, search)));
        } catch (RejectedExecutionException _) {
            listener.onOutcome(new ListOffsetsOutcome.Overloaded("cold reads"));
        }
    }

    private ListOffsetsOutcome runSearch(
            ReplicaStateSnapshot state,
            Function<TimestampSearch, Optional<TimestampSearch.Hit>> search) {
        try {
            return search.apply(new TimestampSearch(log, startOffset(state), state.highWatermark()))
                    .map(hit -> found(state, hit.offset(), OptionalLong.of(hit.timestampMs())))
                    .orElseGet(() -> found(state, state.highWatermark(), OptionalLong.empty()));
        } catch (LogException.LogClosedException _) {
            return new ListOffsetsOutcome.Closed();
        } catch (LogException.CorruptLogException e) {
            onCorruption.accept(e);
            return new ListOffsetsOutcome.Corrupt(logCorruption(e, e.actual()));
        } catch (LogException.ResourcesExhaustedException _) {
            return new ListOffsetsOutcome.Overloaded("file descriptors or memory");
        } catch (RecordFormatException e) {
            return new ListOffsetsOutcome.Corrupt(logCorruption(e, e.getMessage() + ""));
        } catch (LogException e) {
            return new ListOffsetsOutcome.LogDirOffline(e.getMessage() + "");
        } catch (RuntimeException | Error e) {
            logInternalError(e);
            return new ListOffsetsOutcome.Failed();
        }
    }

    private ListOffsetsOutcome found(
            ReplicaStateSnapshot state, long offset, OptionalLong timestampMs) {
        return new ListOffsetsOutcome.Found(
                offset,
                timestampMs,
                state.role().leaderEpoch(),
                startOffset(state),
                state.highWatermark());
    }

    /// Whether a view belongs to a replica that leads and takes produces.
    static boolean isLeading(ReplicaStateSnapshot view) {
        return view.role() instanceof ReplicaRole.Leader && !view.closed();
    }
}
