// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.routing.LeaderCall;
import dev.weir.broker.routing.LeaderOffsetFetcher;
import dev.weir.broker.routing.ReadStart;
import dev.weir.broker.routing.core.LeaderRetryPolicy;
import dev.weir.broker.security.Principal;
import dev.weir.common.DeletionBoundary;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.OffsetQuery;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Instant;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/// One partition of a deletion: what its leader has, what is to go, and how it ended.
///
/// **Threading:** one step after the other, each on the thread that ended the last one.
final class DeleteRecordsOperation {

    private static final Logger LOG = LoggerFactory.getLogger(DeleteRecordsOperation.class);

    /// The offset that stands for the high watermark, as in Kafka.
    private static final long HIGH_WATERMARK = -1;

    /// How far the caller's clock may be ahead of this node's.
    private static final long MAX_CLOCK_SKEW_MS = 60_000;

    private final MetadataSource metadata;
    private final LeaderOffsetFetcher leaderOffsets;
    private final Target target;
    private final ReadStart before;

    /// What is to go, once the leader was asked.
    private DeletionBoundary toDelete = DeletionBoundary.NONE;

    /// Set when nothing is left to do.
    private @Nullable DeletionOutcome outcome;

    /// Where records go, for whom, and how long their leader is waited for.
    ///
    /// @param deadlineMs monotonic
    record Target(TopicImage topic, int partition, Principal principal, long deadlineMs) {}

    DeleteRecordsOperation(
            MetadataSource metadata,
            LeaderOffsetFetcher leaderOffsets,
            Target target,
            ReadStart before) {
        this.metadata = metadata;
        this.leaderOffsets = leaderOffsets;
        this.target = target;
        this.before = before;
    }

    /// Nothing goes because of an offset without a meaning, or a time in another unit: that would
    /// mean every record.
    ///
    /// @param nowMs wall clock
    /// @throws ApiException `INVALID_REQUEST`
    static void validate(ReadStart before, long nowMs) {
        if (before instanceof ReadStart.At(long offset) && offset < HIGH_WATERMARK) {
            throw new ApiException(ApiError.badField("before.offset", "must be -1 or more"));
        }
        if (before instanceof ReadStart.Lookup(OffsetQuery.ForTimestamp(long timestampMs))
                && timestampMs > nowMs + MAX_CLOCK_SKEW_MS) {
            throw new ApiException(futureTimestampError(timestampMs, nowMs));
        }
    }

    private static ApiError futureTimestampError(long timestampMs, long nowMs) {
        return ApiError.badField(
                "before.timestamp_ms",
                "must be a time that has come, in milliseconds since 1970: "
                        + timestampMs
                        + " is not, on this node it is "
                        + nowMs
                        + " ("
                        + Instant.ofEpochMilli(nowMs)
                        + ")");
    }

    TopicIdPartition id() {
        return new TopicIdPartition(target.topic.topicId(), target.partition);
    }

    /// Whether something is left to do.
    boolean isPending() {
        return outcome == null;
    }

    /// How it ended.
    ///
    /// @throws IllegalStateException while it is open
    DeletionOutcome outcome() {
        if (outcome == null) {
            throw new IllegalStateException("not yet known");
        }
        return outcome;
    }

    DeletionBoundary toDelete() {
        return toDelete;
    }

    /// Asks the leader what may go. It is open still if that is anything.
    CompletionStage<Void> queryLeader() {
        var done = new CompletableFuture<Void>();
        queryLeader(
                before instanceof ReadStart.Lookup(var query) ? query : new OffsetQuery.Latest(),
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
                before instanceof ReadStart.At(long offset) && offset != HIGH_WATERMARK
                        ? offset
                        : response.offset();
        if (end > response.highWatermark()) {
            var errors = errors(OptionalInt.empty());
            markRejected(
                    errors.outOfRange(end, response.logStartOffset(), response.highWatermark()));
        } else if (end <= response.logStartOffset()) {
            markDeleted(response.logStartOffset());
        } else {
            toDelete = new DeletionBoundary(end, response.leaderEpoch());
        }
    }

    /// It is committed. Waits until the leader shows no more of it, and then has an outcome.
    CompletionStage<Void> awaitLeader() {
        var done = new CompletableFuture<Void>();
        awaitLeader(done);
        return done;
    }

    private void awaitLeader(CompletableFuture<Void> done) {
        queryLeader(
                new OffsetQuery.Earliest(),
                response -> {
                    // One of a later epoch was elected after the deletion: it has heard of both.
                    var isApplied =
                            response.logStartOffset() >= toDelete.endOffset()
                                    || response.leaderEpoch() > toDelete.leaderEpoch();
                    if (isApplied) {
                        markDeleted(response.logStartOffset());
                        done.complete(null);
                    } else if (StreamTimer.nowMs() < target.deadlineMs) {
                        var _ =
                                leaderOffsets
                                        .forwarding()
                                        .timers()
                                        .schedule(
                                                LeaderRetryPolicy.POLL_INTERVAL_MS,
                                                () -> awaitLeader(done));
                    } else {
                        onLeaderUnconfirmed("the leader has not heard of it");
                        done.complete(null);
                    }
                },
                error -> {
                    onLeaderUnconfirmed(error.message());
                    done.complete(null);
                });
    }

    /// What is committed is answered as such: the next leader obeys it.
    private void onLeaderUnconfirmed(String cause) {
        LOG.atWarn()
                .addKeyValue("partition", target.topic.topicId() + "/" + target.partition)
                .addKeyValue("cause", cause)
                .log("Deleted records may be read for a moment longer");
        markDeleted(toDelete.endOffset());
    }

    private void markDeleted(long logStartOffset) {
        outcome =
                new DeletionOutcome.Deleted(target.topic.name(), target.partition, logStartOffset);
    }

    private void markRejected(ApiError error) {
        outcome = new DeletionOutcome.Rejected(target.topic.name(), target.partition, error);
    }

    /// Only a leader answers that is as new as this node's image.
    private void queryLeader(
            OffsetQuery query,
            Consumer<ListOffsetsOutcome.Found> onResponse,
            Consumer<ApiError> onRejected) {
        var state = metadata.image().topics().partition(id());
        var epoch =
                state.isPresent() ? OptionalInt.of(state.get().leaderEpoch()) : OptionalInt.empty();
        leaderOffsets.fetch(
                query,
                new LeaderCall.Target(target.principal, id(), errors(epoch), target.deadlineMs),
                onResponse,
                onRejected);
    }

    private PartitionErrors errors(OptionalInt epoch) {
        return new PartitionErrors(target.topic.name(), target.partition, epoch);
    }
}
