// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.model;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.AcquiredRange;
import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.broker.service.group.share.core.ShareDemand;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareSessionId;
import dev.weir.common.TopicIdPartition;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;

/// Acquires, reads and acknowledges records for one client. Its locks survive changes of the
/// coordinator and of partition leaders.
///
/// Thread-safe; never throws, and only [#fetchBlocking] blocks. Only one fetch may be incomplete at
/// a time. Results complete on threads that must not be blocked, and must not be cancelled.
public interface ShareSession {

    /// The parameters of a fetch.
    ///
    /// @param abandoned the partitions whose remaining records are returned
    /// @param predecessor see [ShareEvent.Poll]
    /// @param maxWaitMs how long to wait if nothing can be acquired; 0 not to wait
    record Request(
            List<Acknowledgement> acknowledgements,
            SortedSet<TopicIdPartition> abandoned,
            ShareDemand demand,
            int maxWaitMs,
            Optional<ShareSessionId> predecessor) {

        /// Creates a request that replaces no earlier session.
        public Request(
                List<Acknowledgement> acknowledgements,
                SortedSet<TopicIdPartition> abandoned,
                ShareDemand demand,
                int maxWaitMs) {
            this(acknowledgements, abandoned, demand, maxWaitMs, Optional.empty());
        }
    }

    /// The result of a fetch.
    ///
    /// @param acknowledgementErrors by index in the request. All other acknowledgements are
    ///   durable. `CHANGE_OUTCOME_UNKNOWN` means that one may have been applied
    /// @param partitionErrors the demanded partitions that do not exist or that the caller may not
    ///   read. Partition 0 stands for a topic that is demanded as a whole
    /// @param unavailable why the coordinator did not serve this fetch. The session keeps its
    ///   locks, and the caller may fetch again at once
    record Response(
            SortedMap<Integer, ApiError> acknowledgementErrors,
            SortedMap<TopicIdPartition, ApiError> partitionErrors,
            List<Delivery> deliveries,
            int lockDurationMs,
            Optional<ApiError> unavailable) {}

    /// The acquired records of one partition.
    ///
    /// @param batches one whole stored batch per heap buffer, in offset order. The receiver may
    ///   move the positions, but must not change the bytes. They may contain records outside
    ///   `ranges`, and lack compacted ones, which the receiver acknowledges as `GAP`
    /// @param ranges ascending and not empty
    /// @param pollSequence see [Acknowledgement#pollSequence]
    record Delivery(
            String topic,
            TopicIdPartition partition,
            List<ByteBuffer> batches,
            List<AcquiredRange> ranges,
            long pollSequence) {}

    /// Returns the id under which the coordinator knows this session.
    ShareSessionId id();

    /// Applies acknowledgements, and acquires and reads records. Requires `READ` on the group and
    /// the topics. The caller applies the byte-rate quota.
    ///
    /// @param memory accounts for the batches; released by the caller after it has sent them
    /// @return has no deliveries while the coordinator or a leader is unavailable. Fails with an
    ///   `ApiException` only if no acknowledgement was applied: `ACL_DENIED` for the group,
    ///   `INVALID_REQUEST`, `UNKNOWN_GROUP`, `GROUP_TYPE_MISMATCH`, or `UNKNOWN_MEMBER` after
    ///   [#close]
    CompletableFuture<Response> fetch(
            Request request, RequestContext caller, FetchMemoryLimiter.Lease memory);

    /// Like [#fetch], but may block the calling thread until the result is complete. This saves two
    /// thread switches, which are a large part of the cost of a fetch with few records.
    default CompletableFuture<Response> fetchBlocking(
            Request request, RequestContext caller, FetchMemoryLimiter.Lease memory) {
        return fetch(request, caller, memory);
    }

    /// Makes the current fetch, if there is one, complete without waiting for further records.
    void wakeUp();

    /// Ends the session, after the acknowledgements in flight. Only the first call has an effect.
    ///
    /// @return completes when the end is committed or has been given up; never fails
    CompletableFuture<Void> close(SessionEnd cause);
}
