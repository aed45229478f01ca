// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.routing.LeaderCall;
import dev.weir.broker.routing.LeaderOffsets;
import dev.weir.broker.routing.ReadStart;
import dev.weir.broker.routing.core.LeaderSearch;
import dev.weir.broker.security.Principal;
import dev.weir.common.DeletionBoundary;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.OffsetQuestion;
import dev.weir.turns.StreamTimers;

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
final class PartitionDeletion {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionDeletion.class);

    /// The offset that stands for the high watermark, as in Kafka.
    private static final long HIGH_WATERMARK = -1;

    /// How far the caller's clock may be ahead of this node's.
    private static final long AHEAD_MS = 60_000;

    private final MetadataSource metadata;
    private final LeaderOffsets leaders;
    private final Place place;
    private final ReadStart before;

    /// What is to go, once the leader was asked.
    private DeletionBoundary wanted = DeletionBoundary.NONE;

    /// Set when nothing is left to do.
    private @Nullable DeletionOutcome outcome;

    /// Where records go, for whom, and how long their leader is waited for.
    ///
    /// @param deadlineMs monotonic
    record Place(TopicImage topic, int partition, Principal principal, long deadlineMs) {}

    PartitionDeletion(
            MetadataSource metadata, LeaderOffsets leaders, Place place, ReadStart before) {
        this.metadata = metadata;
        this.leaders = leaders;
        this.place = place;
        this.before = before;
    }

    /// Nothing goes because of an offset without a meaning, or a time in another unit: that would
    /// mean every record.
    ///
    /// @param nowMs wall clock
    /// @throws ApiException `INVALID_REQUEST`
    static void check(ReadStart before, long nowMs) {
        if (before instanceof ReadStart.At(long offset) && offset < HIGH_WATERMARK) {
            throw new ApiException(ApiError.badField("before.offset", "must be -1 or more"));
        }
        if (before instanceof ReadStart.Found(OffsetQuestion.AtTimestamp(long timestampMs))
                && timestampMs > nowMs + AHEAD_MS) {
            throw new ApiException(notYet(timestampMs, nowMs));
        }
    }

    private static ApiError notYet(long timestampMs, long nowMs) {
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
        return new TopicIdPartition(place.topic.topicId(), place.partition);
    }

    /// Whether something is left to do.
    boolean isOpen() {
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

    DeletionBoundary wanted() {
        return wanted;
    }

    /// Asks the leader what may go. It is open still if that is anything.
    CompletionStage<Void> ask() {
        var done = new CompletableFuture<Void>();
        ask(
                before instanceof ReadStart.Found(var question)
                        ? question
                        : new OffsetQuestion.Latest(),
                answer -> {
                    judge(answer);
                    done.complete(null);
                },
                error -> {
                    refused(error);
                    done.complete(null);
                });
        return done;
    }

    private void judge(ListOffsetsOutcome.Found answer) {
        long end =
                before instanceof ReadStart.At(long offset) && offset != HIGH_WATERMARK
                        ? offset
                        : answer.offset();
        if (end > answer.highWatermark()) {
            var errors = errors(OptionalInt.empty());
            refused(errors.outOfRange(end, answer.logStartOffset(), answer.highWatermark()));
        } else if (end <= answer.logStartOffset()) {
            deleted(answer.logStartOffset());
        } else {
            wanted = new DeletionBoundary(end, answer.leaderEpoch());
        }
    }

    /// It is committed. Waits until the leader shows no more of it, and then has an outcome.
    CompletionStage<Void> awaitLeader() {
        var done = new CompletableFuture<Void>();
        awaitLeader(done);
        return done;
    }

    private void awaitLeader(CompletableFuture<Void> done) {
        ask(
                new OffsetQuestion.Earliest(),
                answer -> {
                    // One of a later epoch was elected after the deletion: it has heard of both.
                    var hasHeard =
                            answer.logStartOffset() >= wanted.endOffset()
                                    || answer.leaderEpoch() > wanted.leaderEpoch();
                    if (hasHeard) {
                        deleted(answer.logStartOffset());
                        done.complete(null);
                    } else if (StreamTimers.nowMs() < place.deadlineMs) {
                        var _ =
                                leaders.forwarding()
                                        .timers()
                                        .after(LeaderSearch.LOOK_MS, () -> awaitLeader(done));
                    } else {
                        unheard("the leader has not heard of it");
                        done.complete(null);
                    }
                },
                error -> {
                    unheard(error.message());
                    done.complete(null);
                });
    }

    /// What is committed is answered as such: the next leader obeys it.
    private void unheard(String why) {
        LOG.atWarn()
                .addKeyValue("partition", place.topic.topicId() + "/" + place.partition)
                .addKeyValue("cause", why)
                .log("Deleted records may be read for a moment longer");
        deleted(wanted.endOffset());
    }

    private void deleted(long logStartOffset) {
        outcome = new DeletionOutcome.Deleted(place.topic.name(), place.partition, logStartOffset);
    }

    private void refused(ApiError error) {
        outcome = new DeletionOutcome.Refused(place.topic.name(), place.partition, error);
    }

    /// Only a leader answers that is as new as this node's image.
    private void ask(
            OffsetQuestion question,
            Consumer<ListOffsetsOutcome.Found> onAnswer,
            Consumer<ApiError> onRefused) {
        var state = metadata.image().topics().partition(id());
        var epoch =
                state.isPresent() ? OptionalInt.of(state.get().leaderEpoch()) : OptionalInt.empty();
        leaders.ask(
                question,
                new LeaderCall.Subject(place.principal, id(), errors(epoch), place.deadlineMs),
                onAnswer,
                onRefused);
    }

    private PartitionErrors errors(OptionalInt epoch) {
        return new PartitionErrors(place.topic.name(), place.partition, epoch);
    }
}
