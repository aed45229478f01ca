// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin;

import dev.weir.broker.cluster.routing.OffsetLookupService;
import dev.weir.broker.cluster.routing.core.LeaderRetryPolicy;
import dev.weir.broker.cluster.routing.model.ReadStartPosition;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.DeletionBoundary;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Instant;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/// Tracks one partition of a DeleteRecords request: resolves the target offset with the partition's
/// leader, waits for the leader to apply the committed deletion, and holds the outcome.
///
/// Not thread-safe: steps run one at a time, each on the thread that completed the previous one.
final class DeleteRecordsOperation {

    private static final Logger LOG = LoggerFactory.getLogger(DeleteRecordsOperation.class);

    /// The special offset that means the high watermark in Kafka. While a transaction is open, it
    /// means the last stable offset.
    private static final long HIGH_WATERMARK = -1;

    /// How far the caller's clock may be ahead of this node's.
    private static final long MAX_CLOCK_SKEW_MS = 60_000;

    private final MetadataSource metadata;
    private final OffsetLookupService leaderOffsets;
    private final Target target;
    private final ReadStartPosition before;

    /// The offset and leader epoch up to which to delete, once the leader has responded.
    private DeletionBoundary toDelete = DeletionBoundary.NONE;

    /// The first offset that this operation deletes, if it is below the end of [#toDelete].
    private long firstOffset;

    /// The final outcome, or `null` while the operation is pending.
    private @Nullable DeleteRecordsOutcome outcome;

    /// The partition to delete from, the caller, and the deadline for the leader's responses.
    ///
    /// @param deadlineMs a monotonic time
    record Target(TopicImage topic, int partition, RequestContext caller, long deadlineMs) {}

    DeleteRecordsOperation(
            MetadataSource metadata,
            OffsetLookupService leaderOffsets,
            Target target,
            ReadStartPosition before) {
        this.metadata = metadata;
        this.leaderOffsets = leaderOffsets;
        this.target = target;
        this.before = before;
    }

    /// Rejects an invalid offset or a timestamp in the future. A timestamp in the wrong unit would
    /// otherwise delete every record.
    ///
    /// @param nowMs the wall-clock time
    /// @throws ApiException `INVALID_REQUEST`
    static void validate(ReadStartPosition before, long nowMs) {
        if (before instanceof ReadStartPosition.At(long offset) && offset < HIGH_WATERMARK) {
            throw new ApiException(
                    ApiError.badField(
                            "before.offset", "must be at least 0, or -1 for the high watermark"));
        }
        if (before
                        instanceof
                        ReadStartPosition.Lookup(OffsetQuery.ForTimestamp(long timestampMs, _))
                && timestampMs > nowMs + MAX_CLOCK_SKEW_MS) {
            throw new ApiException(futureTimestampError(timestampMs, nowMs));
        }
    }

    private static ApiError futureTimestampError(long timestampMs, long nowMs) {
        return ApiError.badField(
                "before.timestamp_ms",
                "must be in milliseconds since the Unix epoch and not in the future, but is "
                        + timestampMs
                        + "; the time on this node is "
                        + nowMs
                        + " ("
                        + Instant.ofEpochMilli(nowMs)
                        + ")");
    }

    TopicIdPartition id() {
        return new TopicIdPartition(target.topic.topicId(), target.partition);
    }

    /// Returns whether the operation has no outcome yet.
    boolean isPending() {
        return outcome == null;
    }

    /// Returns the outcome.
    ///
    /// @throws IllegalStateException if the operation is pending
    DeleteRecordsOutcome outcome() {
        if (outcome == null) {
            throw new IllegalStateException("the deletion has no outcome yet");
        }
        return outcome;
    }

    DeletionBoundary toDelete() {
        return toDelete;
    }

    /// Queries the leader to resolve the offset to delete up to. The operation stays pending if
    /// there are records to delete.
    CompletionStage<Void> queryLeader() {
        var done = new CompletableFuture<Void>();
        queryLeader(
                before instanceof ReadStartPosition.Lookup(var query)
                        ? query
                        : new OffsetQuery.Latest(IsolationLevel.READ_COMMITTED),
                response -> {
                    onOffsetsResponse(response);
                    done.complete(null);
                },
                error -> {
                    markRejected(error);
                    done.complete(null);
                });
        return done;
    }

    private void onOffsetsResponse(ListOffsetsOutcome.Found response) {
        long end =
                before instanceof ReadStartPosition.At(long offset) && offset != HIGH_WATERMARK
                        ? offset
                        : response.offset();
        if (end > response.highWatermark()) {
            var errors = errors(OptionalInt.empty());
            markRejected(
                    errors.outOfRange(end, response.logStartOffset(), response.highWatermark()));
        } else if (end <= response.logStartOffset()) {
            toDelete = DeletionBoundary.NONE;
            markDeleted(response.logStartOffset());
        } else if (end > response.lastStableOffset()) {
            markRejected(errors(OptionalInt.empty()).beyondOpenTransaction(end, response));
        } else {
            toDelete = new DeletionBoundary(end, response.leaderEpoch());
            firstOffset = response.logStartOffset();
        }
    }

    /// Waits until the leader's log start offset reflects the committed deletion, and then sets the
    /// outcome.
    ///
    /// @param earlier what other requests had deleted when the controller accepted this one
    CompletionStage<Void> awaitLeader(DeletionBoundary earlier) {
        firstOffset = Math.max(firstOffset, earlier.endOffset());
        var done = new CompletableFuture<Void>();
        awaitLeader(done);
        return done;
    }

    private void awaitLeader(CompletableFuture<Void> done) {
        queryLeader(
                new OffsetQuery.Earliest(),
                response -> {
                    // A leader with a higher epoch was elected after the deletion, so it has
                    // applied the deletion too.
                    var isApplied =
                            response.logStartOffset() >= toDelete.endOffset()
                                    || response.leaderEpoch() > toDelete.leaderEpoch();
                    if (isApplied) {
                        markDeleted(response.logStartOffset());
                        done.complete(null);
                    } else if (Clock.SYSTEM.monotonicMs() < target.deadlineMs) {
                        var _ =
                                leaderOffsets
                                        .scheduler()
                                        .schedule(
                                                LeaderRetryPolicy.POLL_INTERVAL_MS,
                                                () -> awaitLeader(done));
                    } else {
                        onLeaderUnconfirmed(
                                "the leader did not apply the deletion before the deadline");
                        done.complete(null);
                    }
                },
                error -> {
                    onLeaderUnconfirmed(error.message());
                    done.complete(null);
                });
    }

    /// Reports success anyway, because the deletion is committed and the next leader will apply it.
    private void onLeaderUnconfirmed(String cause) {
        LOG.atWarn()
                .addKeyValue("partition", target.topic.topicId() + "/" + target.partition)
                .addKeyValue("cause", cause)
                .log(
                        "The partition's leader has not confirmed a committed record deletion; the"
                                + " records may remain readable briefly");
        markDeleted(toDelete.endOffset());
    }

    private void markDeleted(long logStartOffset) {
        outcome =
                new DeleteRecordsOutcome.Deleted(
                        target.topic.name(),
                        target.partition,
                        logStartOffset,
                        Math.max(0, toDelete.endOffset() - firstOffset));
    }

    private void markRejected(ApiError error) {
        outcome = new DeleteRecordsOutcome.Rejected(target.topic.name(), target.partition, error);
    }

    /// Queries the leader with the leader epoch from this node's image, so that a stale leader
    /// cannot respond.
    private void queryLeader(
            OffsetQuery query,
            Consumer<ListOffsetsOutcome.Found> onResponse,
            Consumer<ApiError> onRejected) {
        var state = metadata.image().topics().partition(id());
        var epoch =
                state.isPresent() ? OptionalInt.of(state.get().leaderEpoch()) : OptionalInt.empty();
        var caller = target.caller.withDeadline(target.deadlineMs);
        var _ =
                leaderOffsets
                        .lookUp(caller, new RouteTarget(id(), errors(epoch)), query)
                        .whenComplete(
                                (found, failure) -> {
                                    if (failure == null) {
                                        onResponse.accept(found);
                                    } else {
                                        onRejected.accept(
                                                Failures.toError("an offset lookup", failure));
                                    }
                                });
    }

    private PartitionErrors errors(OptionalInt epoch) {
        return new PartitionErrors(target.topic.name(), target.partition, epoch);
    }
}
