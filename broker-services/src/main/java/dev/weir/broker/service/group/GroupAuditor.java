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
import dev.weir.broker.service.group.core.GroupSnapshot;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Gatherers;

/// Records offset resets and group deletions in the [AuditLog], so that an operator can find out
/// who made such a change and can restore the previous offsets.
///
/// It runs on the group's coordinator, so a forwarded request is recorded once. It reads the
/// group's offsets, applies the change, and records the event unless the change was rejected. The
/// read and the change are separate steps, so the event misses a commit that arrives between them.
///
/// Thread-safe; never blocks. The request must already be authorized.
record GroupAuditor(GroupRouter router, AuditLog log) {
    private static final String OUTCOME_UNKNOWN =
            "the coordinator changed, so the outcome is unknown";

    /// Runs `change`, which sets `offsets` and deletes the offsets of `removed`, and records it.
    CompletableFuture<GroupEffect> reset(
            String group,
            RequestContext caller,
            Map<TopicIdPartition, CommittedOffset> offsets,
            Set<TopicIdPartition> removed,
            Supplier<CompletableFuture<GroupEffect>> change) {
        return apply(
                AuditEvent.Type.OFFSETS_RESET,
                group,
                caller,
                change,
                old -> describe(group, old, offsets, removed));
    }

    /// Runs `deletion`, which deletes the group, and records it.
    CompletableFuture<GroupEffect> delete(
            String group,
            RequestContext caller,
            Supplier<CompletableFuture<GroupEffect>> deletion) {
        return apply(
                AuditEvent.Type.GROUP_DELETED,
                group,
                caller,
                deletion,
                old ->
                        old.isEmpty()
                                ? List.of(new GroupChange(group, "", List.of()))
                                : describe(group, old, Map.of(), old.keySet()));
    }

    private CompletableFuture<GroupEffect> apply(
            AuditEvent.Type type,
            String group,
            RequestContext caller,
            Supplier<CompletableFuture<GroupEffect>> change,
            Function<Map<TopicIdPartition, CommittedOffset>, List<GroupChange>> describe) {
        return currentOffsets(group, caller)
                .thenApply(describe)
                .thenCompose(parts -> recordOutcome(type, caller, parts, change.get()));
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

    private CompletableFuture<GroupEffect> recordOutcome(
            AuditEvent.Type type,
            RequestContext caller,
            List<GroupChange> parts,
            CompletableFuture<GroupEffect> outcome) {
        return outcome.whenComplete(
                (effect, failure) -> {
                    if (failure == null) {
                        boolean isRejected =
                                effect instanceof GroupEffect.OffsetCommitResponse(_, var error, _)
                                        && error.isPresent();
                        if (!isRejected) {
                            parts.forEach(part -> log.record(event(type, caller, part, "")));
                        }
                    } else if (hasReason(failure, ErrorReason.NOT_COORDINATOR)
                            || hasReason(failure, ErrorReason.CHANGE_OUTCOME_UNKNOWN)) {
                        // If the change was applied, a retry no longer finds the previous offsets.
                        parts.forEach(
                                part -> log.record(event(type, caller, part, OUTCOME_UNKNOWN)));
                    }
                });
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
