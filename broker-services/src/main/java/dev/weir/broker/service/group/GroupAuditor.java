// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.security.AuditEvent;
import dev.weir.broker.foundation.security.AuditEvent.GroupChange;
import dev.weir.broker.foundation.security.AuditEvent.OffsetChange;
import dev.weir.broker.foundation.security.AuditLog;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.core.GroupSnapshot;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Gatherers;

/// Records offset resets and group deletions in the [AuditLog], so that an operator can find out
/// who made such a change and can restore the previous offsets.
///
/// A reset is the same request as the commit of a consumer that assigns its own partitions, and
/// such commits must not fill the log. A gRPC client can declare a reset, which is always recorded.
/// Otherwise a reset is *inferred*, if the request comes from an admin tool or moves an offset
/// backwards. Some applications send such requests periodically, so only the first
/// [#MAX_INFERRED_RESETS] of a series are recorded; see [ResetCounter].
///
/// It runs on the group's coordinator, so a forwarded request is recorded once. Except for an
/// ordinary commit, it reads the group's offsets before the change, so that it can record them even
/// if the outcome is unknown. The event then misses a commit that arrives between the two steps.
///
/// Thread-safe; never blocks. The request must already be authorized.
record GroupAuditor(GroupRouter router, AuditLog log, ResetCounter inferred) {
    private static final int MAX_INFERRED_RESETS = 20;
    private static final String OUTCOME_UNKNOWN =
            "the coordinator changed, so the outcome is unknown";
    private static final String LIMIT_REACHED =
            "further resets of this group on this connection are not recorded until it pauses for "
                    + ResetCounter.PAUSE.toMinutes()
                    + " minutes";

    /// Runs `change`, which sets `offsets` and deletes the offsets of `removed`, and records it.
    CompletableFuture<GroupEffect> reset(
            String group,
            RequestContext caller,
            Map<TopicIdPartition, CommittedOffset> offsets,
            Set<TopicIdPartition> removed,
            Supplier<CompletableFuture<GroupEffect>> change) {
        return apply(
                currentOffsets(group, caller),
                change,
                (old, cause) ->
                        record(
                                AuditEvent.Type.OFFSETS_RESET,
                                caller,
                                describe(group, old, offsets, removed),
                                cause));
    }

    /// Submits `change` to a share group and records it. It sets the start offsets `offsets`, and
    /// deletes the state of `removedTopics`.
    CompletableFuture<GroupEffect> resetShareGroup(
            String group,
            RequestContext caller,
            Map<TopicIdPartition, Long> offsets,
            Set<UUID> removedTopics,
            ShareEvent change) {
        var next = new TreeMap<TopicIdPartition, CommittedOffset>();
        offsets.forEach((id, offset) -> next.put(id, new CommittedOffset(offset, "", 0)));
        return apply(
                shareStartOffsets(group, caller),
                () -> router.submit(group, caller, callId -> new GroupEvent.Share(callId, change)),
                (old, cause) -> {
                    var removed = new TreeSet<>(old.keySet());
                    removed.removeIf(id -> !removedTopics.contains(id.topicId()));
                    record(
                            AuditEvent.Type.OFFSETS_RESET,
                            caller,
                            describe(group, old, next, removed),
                            cause);
                });
    }

    /// Runs `change`, with which an admin tool sets `offsets`, and records it as an inferred reset.
    CompletableFuture<GroupEffect> probableReset(
            String group,
            RequestContext caller,
            Map<TopicIdPartition, CommittedOffset> offsets,
            Supplier<CompletableFuture<GroupEffect>> change) {
        return apply(
                currentOffsets(group, caller),
                change,
                (old, cause) -> recordInferred(group, caller, old, offsets, cause));
    }

    /// Records a commit of `offsets` as an inferred reset if it came from outside the group and has
    /// moved an offset backwards.
    CompletableFuture<GroupEffect> commit(
            String group,
            RequestContext caller,
            Map<TopicIdPartition, CommittedOffset> offsets,
            CompletableFuture<GroupEffect> outcome) {
        return outcome.whenComplete(
                (effect, _) -> {
                    if (effect instanceof GroupEffect.OffsetCommitResponse response
                            && movesBackwards(response.replaced(), offsets)) {
                        recordInferred(group, caller, response.replaced(), offsets, "");
                    }
                });
    }

    private static boolean movesBackwards(
            Map<TopicIdPartition, CommittedOffset> old,
            Map<TopicIdPartition, CommittedOffset> offsets) {
        for (var previous : old.entrySet()) {
            var next = offsets.get(previous.getKey());
            if (next != null && next.offset() < previous.getValue().offset()) {
                return true;
            }
        }
        return false;
    }

    /// Runs `deletion`, which deletes the group, and records it.
    CompletableFuture<GroupEffect> delete(
            String group,
            RequestContext caller,
            Supplier<CompletableFuture<GroupEffect>> deletion) {
        return apply(
                currentOffsets(group, caller)
                        .thenCompose(
                                old ->
                                        old.isEmpty()
                                                ? shareStartOffsets(group, caller)
                                                : CompletableFuture.completedFuture(old)),
                deletion,
                (old, cause) -> {
                    var parts =
                            old.isEmpty()
                                    ? List.of(new GroupChange(group, "", List.of()))
                                    : describe(group, old, Map.of(), old.keySet());
                    record(AuditEvent.Type.GROUP_DELETED, caller, parts, cause);
                });
    }

    /// @param recorder receives the previous offsets and the event's cause, unless the change is
    ///   rejected
    private CompletableFuture<GroupEffect> apply(
            CompletableFuture<Map<TopicIdPartition, CommittedOffset>> previous,
            Supplier<CompletableFuture<GroupEffect>> change,
            BiConsumer<Map<TopicIdPartition, CommittedOffset>, String> recorder) {
        return previous.thenCompose(
                old -> unlessRejected(change.get(), cause -> recorder.accept(old, cause)));
    }

    private CompletableFuture<Map<TopicIdPartition, CommittedOffset>> currentOffsets(
            String group, RequestContext caller) {
        return router.snapshot(group, caller)
                .<Map<TopicIdPartition, CommittedOffset>>thenApply(GroupSnapshot::offsets)
                .exceptionallyCompose(
                        failure ->
                                hasReason(failure, ErrorReason.UNKNOWN_GROUP)
                                        ? CompletableFuture.completedFuture(Map.of())
                                        : CompletableFuture.failedFuture(failure));
    }

    /// Returns no offsets unless the id belongs to a share group.
    private CompletableFuture<Map<TopicIdPartition, CommittedOffset>> shareStartOffsets(
            String group, RequestContext caller) {
        return router.submitShare(group, new ShareEvent.Describe(), caller)
                .thenApply(result -> startOffsets(((ShareResult.Described) result).group()))
                .exceptionallyCompose(
                        failure ->
                                hasReason(failure, ErrorReason.UNKNOWN_GROUP)
                                                || hasReason(
                                                        failure, ErrorReason.GROUP_TYPE_MISMATCH)
                                        ? CompletableFuture.completedFuture(Map.of())
                                        : CompletableFuture.failedFuture(failure));
    }

    private static Map<TopicIdPartition, CommittedOffset> startOffsets(ShareGroupSnapshot group) {
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        for (var partition : group.partitions()) {
            if (partition.nextOffset() >= 0) {
                offsets.put(partition.id(), new CommittedOffset(partition.startOffset(), "", 0));
            }
        }
        return offsets;
    }

    private static CompletableFuture<GroupEffect> unlessRejected(
            CompletableFuture<GroupEffect> outcome, Consumer<String> recorder) {
        return outcome.whenComplete(
                (effect, failure) -> {
                    if (failure == null) {
                        boolean isRejected =
                                effect instanceof GroupEffect.OffsetCommitResponse response
                                        && response.error().isPresent();
                        if (!isRejected) {
                            recorder.accept("");
                        }
                    } else if (hasReason(failure, ErrorReason.NOT_COORDINATOR)
                            || hasReason(failure, ErrorReason.CHANGE_OUTCOME_UNKNOWN)) {
                        // If the change was applied, a retry no longer finds the previous offsets.
                        recorder.accept(OUTCOME_UNKNOWN);
                    }
                });
    }

    private void recordInferred(
            String group,
            RequestContext caller,
            Map<TopicIdPartition, CommittedOffset> old,
            Map<TopicIdPartition, CommittedOffset> offsets,
            String cause) {
        long count = inferred.increment(group, caller.address(), Clock.SYSTEM.monotonicMs());
        if (count <= MAX_INFERRED_RESETS) {
            record(
                    AuditEvent.Type.OFFSETS_RESET,
                    caller,
                    describe(group, old, offsets, Set.of()),
                    count == MAX_INFERRED_RESETS && cause.isEmpty() ? LIMIT_REACHED : cause);
        }
    }

    private void record(
            AuditEvent.Type type, RequestContext caller, List<GroupChange> parts, String cause) {
        parts.forEach(part -> log.record(event(type, caller, part, cause)));
    }

    private static boolean hasReason(Throwable failure, ErrorReason reason) {
        return Failures.unwrap(failure) instanceof ApiException e && e.error().reason() == reason;
    }

    /// Returns the old and new offsets, divided into parts that each fit into one event.
    private List<GroupChange> describe(
            String group,
            Map<TopicIdPartition, CommittedOffset> old,
            Map<TopicIdPartition, CommittedOffset> offsets,
            Set<TopicIdPartition> removed) {
        var partitions = new TreeSet<>(offsets.keySet());
        removed.stream().filter(old::containsKey).forEach(partitions::add);
        var topics = router.metadata().image().topics();
        var byTopic = new TreeMap<String, List<OffsetChange>>();
        for (var id : partitions) {
            var topic =
                    topics.topic(id.topicId())
                            .map(TopicImage::name)
                            .orElseGet(id.topicId()::toString);
            var newOffset = removed.contains(id) ? OptionalLong.empty() : offset(offsets.get(id));
            byTopic.computeIfAbsent(topic, _ -> new ArrayList<>())
                    .add(new OffsetChange(id.partition(), offset(old.get(id)), newOffset));
        }
        var parts = new ArrayList<GroupChange>();
        byTopic.forEach(
                (topic, changes) ->
                        changes.stream()
                                .gather(Gatherers.windowFixed(GroupChange.MAX_OFFSETS))
                                .forEach(part -> parts.add(new GroupChange(group, topic, part))));
        return parts;
    }

    private static OptionalLong offset(@Nullable CommittedOffset committed) {
        return committed == null ? OptionalLong.empty() : OptionalLong.of(committed.offset());
    }

    private static AuditEvent event(
            AuditEvent.Type type, RequestContext caller, GroupChange change, String cause) {
        var action =
                "group "
                        + MessageSanitizer.quote(change.group())
                        + (change.topic().isEmpty()
                                ? ""
                                : ", topic " + MessageSanitizer.quote(change.topic()));
        return new AuditEvent(
                type,
                caller.principal().name(),
                caller.host(),
                caller.protocol(),
                action,
                cause,
                Optional.of(change));
    }
}
