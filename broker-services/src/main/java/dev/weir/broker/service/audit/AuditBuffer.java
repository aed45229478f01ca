// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.audit;

import dev.weir.broker.foundation.security.AuditEvent;

import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Holds audit events until they are written, and combines identical ones. Not thread-safe.
///
/// A flood of events must neither exhaust memory nor displace other events. Each type of event
/// therefore has its own capacity. Also, the buffer keeps the details of at most
/// [#MAX_DENIALS_PER_PRINCIPAL] different denied requests for each principal. Further denied
/// requests of that principal are only counted. Changes to groups have a similar limit.
final class AuditBuffer {
    /// The maximum number of distinct events of each type.
    static final int MAX_ENTRIES_PER_TYPE = 1_000;

    /// The maximum number of a principal's distinct denials that keep their action.
    static final int MAX_DENIALS_PER_PRINCIPAL = 20;

    /// The same limit for changes of groups and schemas, which tools make in bulk.
    static final int MAX_GROUP_CHANGES_PER_PRINCIPAL = MAX_ENTRIES_PER_TYPE / 2;

    /// The action of the entry that counts a principal's further events.
    static final String FURTHER_ACTIONS = "further actions";

    /// Longer values are truncated. It exceeds the length of a denial's action on any topic.
    static final int MAX_VALUE_LENGTH = 300;

    private final int nodeId;
    private final Map<AuditEvent, AuditEntry> entries = new LinkedHashMap<>();
    private final Map<AuditEvent.Type, Integer> sizeByType = new EnumMap<>(AuditEvent.Type.class);
    private final Map<Source, Integer> sizeBySource = new HashMap<>();

    private record Source(AuditEvent.Type type, String principal) {}

    AuditBuffer(int nodeId) {
        this.nodeId = nodeId;
    }

    /// Adds an event.
    ///
    /// @param nowMs milliseconds since the Unix epoch
    /// @return false if the buffer is full and the event was dropped
    boolean add(AuditEvent event, long nowMs) {
        var key =
                new AuditEvent(
                        event.type(),
                        truncate(event.principal()),
                        truncate(event.host()),
                        truncate(event.protocol()),
                        truncate(event.action()),
                        truncate(event.cause()),
                        event.change().map(AuditBuffer::truncateGroup));
        if (!entries.containsKey(key)
                && sizeBySource.getOrDefault(new Source(key.type(), key.principal()), 0)
                        >= maxPerPrincipal(key.type())) {
            key = new AuditEvent(key.type(), key.principal(), "", "", FURTHER_ACTIONS, "");
        }
        var existing = entries.get(key);
        if (existing != null) {
            entries.put(key, new AuditEntry(existing.timeMs(), nodeId, key, existing.count() + 1));
            return true;
        }
        if (sizeByType.getOrDefault(key.type(), 0) >= MAX_ENTRIES_PER_TYPE) {
            return false;
        }
        entries.put(key, new AuditEntry(nowMs, nodeId, key, 1));
        count(key, 1);
        return true;
    }

    /// Removes and returns up to `max` entries, oldest first.
    List<AuditEntry> take(int max) {
        var taken = entries.values().stream().limit(max).toList();
        for (var entry : taken) {
            entries.remove(entry.event());
            count(entry.event(), -1);
        }
        return taken;
    }

    int size() {
        return entries.size();
    }

    private void count(AuditEvent event, int delta) {
        sizeByType.merge(event.type(), delta, Integer::sum);
        sizeBySource.merge(
                new Source(event.type(), event.principal()),
                delta,
                (a, b) -> a + b == 0 ? null : a + b);
    }

    private static int maxPerPrincipal(AuditEvent.Type type) {
        return switch (type) {
            case DENIED -> MAX_DENIALS_PER_PRINCIPAL;
            case OFFSETS_RESET, GROUP_DELETED, SCHEMA_CHANGED -> MAX_GROUP_CHANGES_PER_PRINCIPAL;
            default -> Integer.MAX_VALUE;
        };
    }

    private static AuditEvent.GroupChange truncateGroup(AuditEvent.GroupChange change) {
        return new AuditEvent.GroupChange(
                truncate(change.group()), change.topic(), change.offsets());
    }

    private static String truncate(String value) {
        return value.length() <= MAX_VALUE_LENGTH
                ? value
                : value.substring(0, MAX_VALUE_LENGTH) + "...";
    }
}
