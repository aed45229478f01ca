// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.share;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.broker.service.share.model.ShareService;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

/// Finds the sessions of the Kafka share consumers that are connected to this node.
///
/// A session ends with the connection that opened it, which releases the records of a consumer that
/// has crashed. Until then, every connection of the same user can use it, because clients such as
/// franz-go fetch on one connection and acknowledge on another.
///
/// Thread-safe. All Kafka listeners of a node use one instance.
public final class ShareSessionRegistry {

    private record Key(String memberId, String group, String principal) {

        static Key of(SessionRequest request, KafkaCall call) {
            return new Key(
                    request.memberId(), request.group(), call.caller().principal().toString());
        }
    }

    /// The sessions that one connection has opened.
    private static final class OpenedSessions implements AutoCloseable {

        final Set<KafkaShareSession> sessions = ConcurrentHashMap.newKeySet();

        @Override
        public void close() {
            for (var session : sessions) {
                var _ = session.close(SessionEnd.FAILED);
            }
        }
    }

    private final ShareService service;
    private final MemoryBudget memory;
    private final Map<Key, KafkaShareSession> sessions =
            new ConcurrentSkipListMap<>(
                    Comparator.comparing(Key::memberId)
                            .thenComparing(Key::group)
                            .thenComparing(Key::principal));

    /// @param memory is charged for the sessions' lists of partitions
    public ShareSessionRegistry(ShareService service, MemoryBudget memory) {
        this.service = service;
        this.memory = memory;
    }

    /// Returns the session of the request's member, or null if it has none.
    @Nullable KafkaShareSession find(SessionRequest request, KafkaCall call) {
        return sessions.get(Key.of(request, call));
    }

    /// Returns the session that the member has opened on the call's connection, or opens one. A
    /// session from an earlier connection is closed. Must be called on the call's event loop.
    ///
    /// @throws ApiException as [ShareService#openSession] does
    KafkaShareSession open(SessionRequest request, KafkaCall call) {
        var key = Key.of(request, call);
        var opened = call.connectionAttribute(OpenedSessions.class, OpenedSessions::new).sessions;
        var existing = sessions.get(key);
        if (existing != null && opened.contains(existing)) {
            return existing;
        }
        var session =
                new KafkaShareSession(
                        service.openSession(
                                request.group(), request.memberId(), true, call.caller()),
                        memory.forOwner(call.caller().owner()),
                        closed -> {
                            sessions.remove(key, closed);
                            opened.remove(closed);
                        });
        opened.add(session);
        var replaced = sessions.put(key, session);
        if (replaced != null) {
            var _ = replaced.close(SessionEnd.STOPPED);
        }
        return session;
    }
}
