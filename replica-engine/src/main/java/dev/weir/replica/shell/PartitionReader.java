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
import dev.weir.replica.core.FetchVerdict;
import dev.weir.replica.core.OffsetQuestion;
import dev.weir.replica.core.ReplicaRole;
import dev.weir.replica.core.ReplicaView;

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
    private static final int DAMAGE_LOOKS_MAX = 20;

    private final PartitionLog log;
    private final Executor readers;
    private final Executor later;
    private final Supplier<ReplicaView> view;
    private final Parking parking;
    private final OtherCopies copies;
    private final Consumer<LogException> onDamage;

    /// Where a fetch waits.
    interface Parking {

        /// Lets it wait.
        ///
        /// @return `false` if there is no room
        boolean park(QueuedFetch fetch);
    }

    /// @param copies serve what is damaged here
    /// @param onDamage told of it
    PartitionReader(
            PartitionLog log,
            PartitionThreads threads,
            Supplier<ReplicaView> view,
            Parking parking,
            OtherCopies copies,
            Consumer<LogException> onDamage) {
        this.log = log;
        this.readers = threads.readers();
        this.later = threads.later();
        this.view = view;
        this.parking = parking;
        this.copies = copies;
        this.onDamage = onDamage;
    }

    /// Answers a fetch, or parks it.
    void fetch(QueuedFetch fetch) {
        if (fetch.isOver()) {
            return;
        }
        var now = view.get();
        var command = fetch.command();
        try {
            var verdict =
                    now.admit(
                            command.offset(),
                            command.leaderEpoch(),
                            command.fromFollower(),
                            log.logStartOffset());
            answer(fetch, now, verdict);
        } catch (LogException e) {
            fetch.answer(failed(command.offset(), e));
        }
    }

    /// Carries out what was decided about a fetch.
    void answer(QueuedFetch fetch, ReplicaView now, FetchVerdict verdict) {
        var command = fetch.command();
        switch (verdict) {
            case FetchVerdict.Read(long endOffset) -> read(fetch, now, endOffset, false);
            case FetchVerdict.Wait _ when !command.waits() ->
                    fetch.answer(
                            new FetchOutcome.Data(
                                    new EmptySlice(command.offset()),
                                    now.highWatermark(),
                                    startOffset(now),
                                    now.role().leaderEpoch()));
            case FetchVerdict.Wait _ -> {
                if (!parking.park(fetch)) {
                    fetch.answer(new FetchOutcome.Overloaded("partition queue"));
                }
            }
            case FetchVerdict.OutOfRange _ -> fetch.answer(outOfRange(fetch, now));
            case FetchVerdict.Refused(var hint) -> fetch.answer(new FetchOutcome.Refused(hint));
            case FetchVerdict.Overloaded _ ->
                    fetch.answer(new FetchOutcome.Overloaded("waiting fetches"));
            case FetchVerdict.Offline(String reason) ->
                    fetch.answer(new FetchOutcome.LogDirOffline(reason));
            case FetchVerdict.Closed _ -> fetch.answer(new FetchOutcome.Closed());
        }
    }

    private void read(QueuedFetch fetch, ReplicaView now, long endOffset, boolean mayBlock) {
        var command = fetch.command();
        if (command.offset() < startOffset(now)) {
            // It was deleted while the fetch waited.
            fetch.answer(outOfRange(fetch, now));
            return;
        }
        try {
            switch (log.read(command.offset(), command.bytesMax(), endOffset, mayBlock)) {
                case ReadResult.Batches(var slice) ->
                        fetch.answer(
                                new FetchOutcome.Data(
                                        slice,
                                        endOffset,
                                        startOffset(now),
                                        now.role().leaderEpoch()));
                case ReadResult.Cold _ -> readCold(fetch, now, endOffset);
                case ReadResult.OutOfRange _ -> fetch.answer(outOfRange(fetch, now));
            }
        } catch (LogException.CorruptLogException e) {
            readElsewhere(fetch, now, endOffset, e);
        } catch (LogException e) {
            fetch.answer(failed(command.offset(), e));
        } catch (RuntimeException | Error e) {
            logDefect(e);
            fetch.answer(new FetchOutcome.Failed());
        }
    }

    /// What is damaged here is no matter of the reader's while another replica has it.
    private void readElsewhere(
            QueuedFetch fetch,
            ReplicaView now,
            long endOffset,
            LogException.CorruptLogException damage) {
        onDamage.accept(damage);
        var command = fetch.command();
        if (command.fromFollower() && now.role() instanceof ReplicaRole.Follower) {
            fetch.answer(new FetchOutcome.Refused(now.hint()));
            return;
        }
        if (!copies.exist()) {
            fetch.answer(failed(command.offset(), damage));
            return;
        }
        var _ =
                copies.read(command.offset(), command.bytesMax(), endOffset)
                        .whenComplete(
                                (slice, failure) -> {
                                    if (failure == null) {
                                        fetch.answer(
                                                new FetchOutcome.Data(
                                                        slice,
                                                        endOffset,
                                                        startOffset(now),
                                                        now.role().leaderEpoch()));
                                    } else if (fetch.meetDamage() >= DAMAGE_LOOKS_MAX) {
                                        fetch.answer(failed(command.offset(), damage));
                                    } else {
                                        lookAgain(fetch);
                                    }
                                });
    }

    private void lookAgain(QueuedFetch fetch) {
        later.execute(() -> onReader(fetch, () -> fetch(fetch)));
    }

    /// First offset that may be read.
    private long startOffset(ReplicaView now) {
        return now.startOffset(log.logStartOffset());
    }

    /// Only who leads knows what is out of range; a follower's log may have been begun anew.
    private FetchOutcome outOfRange(QueuedFetch fetch, ReplicaView now) {
        if (now.role() instanceof ReplicaRole.Follower) {
            return new FetchOutcome.Refused(now.hint());
        }
        return new FetchOutcome.OffsetOutOfRange(
                fetch.command().offset(),
                startOffset(now),
                now.highWatermark(),
                now.role().leaderEpoch());
    }

    private void readCold(QueuedFetch fetch, ReplicaView now, long endOffset) {
        onReader(fetch, () -> read(fetch, now, endOffset, true));
    }

    private void onReader(QueuedFetch fetch, Runnable work) {
        try {
            readers.execute(
                    () -> {
                        if (!fetch.isOver()) {
                            work.run();
                        }
                    });
        } catch (RejectedExecutionException _) {
            fetch.answer(new FetchOutcome.Overloaded("cold reads"));
        }
    }

    private FetchOutcome failed(long offset, LogException failure) {
        return switch (failure) {
            case LogException.CorruptLogException e ->
                    new FetchOutcome.Corrupt(offset, e.nextOffset(), damaged(e, e.actual()));
            case LogException.LogClosedException _ -> new FetchOutcome.Closed();
            case LogException.DiskFullException e ->
                    new FetchOutcome.LogDirOffline(e.getMessage() + "");
            case LogException.ResourcesExhaustedException _ ->
                    new FetchOutcome.Overloaded("file descriptors or memory");
            case LogException.DiskFailedException e ->
                    new FetchOutcome.LogDirOffline(e.getMessage() + "");
            case LogException.MissingFileException e ->
                    new FetchOutcome.LogDirOffline(e.getMessage() + "");
            case LogException.FailedBeforeException e ->
                    new FetchOutcome.LogDirOffline(e.getMessage() + "");
            case LogException.DirectoryLockedException e ->
                    new FetchOutcome.LogDirOffline(e.getMessage() + "");
        };
    }

    /// Who reads hears no name of a file; the node's log has it.
    private String damaged(RuntimeException damage, String reason) {
        LOG.atError()
                .addKeyValue("partition", log.partition())
                .log("A stored batch is damaged and not served: {}", damage.getMessage());
        return reason;
    }

    private void logDefect(Throwable defect) {
        LOG.atError()
                .addKeyValue("partition", log.partition())
                .setCause(defect)
                .log("A read failed");
    }

    /// Answers a question for an offset.
    void listOffsets(
            OffsetQuestion question, OptionalInt leaderEpoch, ListOffsetsListener listener) {
        var now = view.get();
        switch (now.admitQuestion(leaderEpoch)) {
            case FetchVerdict.Refused(var hint) ->
                    listener.onOutcome(new ListOffsetsOutcome.Refused(hint));
            case FetchVerdict.Offline(String reason) ->
                    listener.onOutcome(new ListOffsetsOutcome.LogDirOffline(reason));
            case FetchVerdict.Closed _ -> listener.onOutcome(new ListOffsetsOutcome.Closed());
            case FetchVerdict.Read _,
                    FetchVerdict.Wait _,
                    FetchVerdict.OutOfRange _,
                    FetchVerdict.Overloaded _ ->
                    locate(question, now, listener);
        }
    }

    private void locate(OffsetQuestion question, ReplicaView now, ListOffsetsListener listener) {
        if (question instanceof OffsetQuestion.EndOfEpoch(int asked)) {
            listener.onOutcome(endOfEpoch(asked, now));
            return;
        }
        if (!(question instanceof OffsetQuestion.Earliest) && !now.latestIsKnown()) {
            listener.onOutcome(
                    now.role() instanceof ReplicaRole.Offline offline
                            ? new ListOffsetsOutcome.LogDirOffline(offline.reason())
                            : new ListOffsetsOutcome.HighWatermarkNotReady());
            return;
        }
        switch (question) {
            case OffsetQuestion.Earliest _ ->
                    listener.onOutcome(found(now, startOffset(now), OptionalLong.empty()));
            case OffsetQuestion.Latest _, OffsetQuestion.EndOfEpoch _ ->
                    listener.onOutcome(found(now, now.highWatermark(), OptionalLong.empty()));
            case OffsetQuestion.AtTimestamp(long timestampMs) ->
                    search(now, listener, times -> times.first(timestampMs));
            case OffsetQuestion.Newest _ -> search(now, listener, TimeSearch::newest);
        }
    }

    /// An epoch that is this leader's, or was another's, and of which no record is left, ends where
    /// the log does: nobody has read more of it.
    private ListOffsetsOutcome endOfEpoch(int asked, ReplicaView now) {
        if (asked > now.role().leaderEpoch()) {
            return new ListOffsetsOutcome.Unknown();
        }
        // In this order: an epoch that begins meanwhile only makes the answer more exact.
        var endOffset = log.logEndOffset();
        var epochs = log.epochs();
        var end =
                epochs.endOffsetFor(asked, endOffset)
                        .orElseGet(
                                () -> new EpochEnd(epochs.latestEpoch().orElse(asked), endOffset));
        return new ListOffsetsOutcome.Found(
                end.endOffset(),
                OptionalLong.empty(),
                end.leaderEpoch(),
                startOffset(now),
                now.highWatermark());
    }

    private void search(
            ReplicaView now,
            ListOffsetsListener listener,
            Function<TimeSearch, Optional<TimeSearch.Hit>> search) {
        try {
            readers.execute(() -> listener.onOutcome(searched(now, search)));
        } catch (RejectedExecutionException _) {
            listener.onOutcome(new ListOffsetsOutcome.Overloaded("cold reads"));
        }
    }

    private ListOffsetsOutcome searched(
            ReplicaView now, Function<TimeSearch, Optional<TimeSearch.Hit>> search) {
        try {
            return search.apply(new TimeSearch(log, startOffset(now), now.highWatermark()))
                    .map(hit -> found(now, hit.offset(), OptionalLong.of(hit.timestampMs())))
                    .orElseGet(() -> found(now, now.highWatermark(), OptionalLong.empty()));
        } catch (LogException.LogClosedException _) {
            return new ListOffsetsOutcome.Closed();
        } catch (LogException.CorruptLogException e) {
            onDamage.accept(e);
            return new ListOffsetsOutcome.Corrupt(damaged(e, e.actual()));
        } catch (LogException.ResourcesExhaustedException _) {
            return new ListOffsetsOutcome.Overloaded("file descriptors or memory");
        } catch (RecordFormatException e) {
            return new ListOffsetsOutcome.Corrupt(damaged(e, e.getMessage() + ""));
        } catch (LogException e) {
            return new ListOffsetsOutcome.LogDirOffline(e.getMessage() + "");
        } catch (RuntimeException | Error e) {
            logDefect(e);
            return new ListOffsetsOutcome.Failed();
        }
    }

    private ListOffsetsOutcome found(ReplicaView now, long offset, OptionalLong timestampMs) {
        return new ListOffsetsOutcome.Found(
                offset,
                timestampMs,
                now.role().leaderEpoch(),
                startOffset(now),
                now.highWatermark());
    }

    /// Whether a view belongs to a replica that leads and takes produces.
    static boolean isLeading(ReplicaView view) {
        return view.role() instanceof ReplicaRole.Leader && !view.closed();
    }
}
