// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.share;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.service.share.model.ShareSession;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/// The share sessions of one Kafka connection. In a *share session*, a member numbers its requests
/// and lists only the partitions that have changed since the previous one. The sessions end with
/// the connection, which releases the records of a consumer that has crashed.
///
/// Not thread-safe: used only on the connection's event loop.
final class ConnectionShareSessions implements AutoCloseable {

    /// Bounds the work for a request, which may be small however large its session is.
    private static final int MAX_PARTITIONS = 10_000;

    private static final long PARTITION_BYTES = 96;

    private record Key(String group, String memberId) {}

    private final Map<Key, Session> sessions =
            new TreeMap<>(Comparator.comparing(Key::group).thenComparing(Key::memberId));

    /// Returns the session of the request's member, or null if it has none.
    @Nullable Session find(SessionRequest request) {
        return sessions.get(new Key(request.group(), request.memberId()));
    }

    /// Adds a session for a member that has none.
    ///
    /// @param memory is charged for the list of partitions
    Session add(SessionRequest request, ShareSession records, MemoryBudget memory) {
        var key = new Key(request.group(), request.memberId());
        var session = new Session(key, records, memory);
        sessions.put(key, session);
        return session;
    }

    @Override
    public void close() {
        for (var session : List.copyOf(sessions.values())) {
            var _ = session.close();
        }
    }

    /// The session of one member.
    final class Session {

        private final Key key;
        private final ShareSession records;
        private final MemoryBudget memory;

        /// Includes partitions that are unknown or denied. The client does not list them again, and
        /// expects their records once this node has newer metadata.
        private final NavigableSet<TopicIdPartition> partitions = new TreeSet<>();

        private int nextEpoch;
        private long chargedBytes;

        private Session(Key key, ShareSession records, MemoryBudget memory) {
            this.key = key;
            this.records = records;
            this.memory = memory;
        }

        ShareSession records() {
            return records;
        }

        NavigableSet<TopicIdPartition> partitions() {
            return partitions;
        }

        /// Returns whether the next request may have this epoch.
        boolean accepts(int epoch) {
            return epoch == nextEpoch
                    || epoch == SessionRequest.OPEN
                    || epoch == SessionRequest.CLOSE;
        }

        /// Applies a request's epoch and partitions. Opening a session again keeps its locks.
        ///
        /// @throws ApiException `SUBSCRIPTION_LIMIT`, after which the session must be closed
        void advance(SessionRequest request) {
            if (request.epoch() == SessionRequest.OPEN) {
                partitions.clear();
            }
            nextEpoch = request.epoch() == Integer.MAX_VALUE ? 1 : request.epoch() + 1;
            partitions.addAll(request.added());
            request.forgotten().forEach(partitions::remove);
            long missingBytes = partitions.size() * PARTITION_BYTES - chargedBytes;
            if (missingBytes <= 0) {
                return;
            }
            if (partitions.size() > MAX_PARTITIONS || !memory.tryAcquireWithinShare(missingBytes)) {
                var message =
                        "a share session with "
                                + partitions.size()
                                + " partitions exceeds the client's memory or the limit of "
                                + MAX_PARTITIONS
                                + "; subscribe to fewer topics";
                throw new ApiException(ApiError.of(ErrorReason.SUBSCRIPTION_LIMIT, message));
            }
            chargedBytes += missingBytes;
        }

        /// Ends the session as [ShareSession#close] does. Idempotent.
        CompletableFuture<Void> close() {
            if (sessions.remove(key, this) && chargedBytes > 0) {
                memory.release(chargedBytes);
            }
            return records.close();
        }
    }
}
