// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.model;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.model.OffsetChange;
import dev.weir.broker.service.group.share.core.SharePosition;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// Lists, describes and resets share groups from any node. They are deleted like consumer groups.
///
/// Thread-safe; never blocks or throws. Results fail with an `ApiException`, such as
/// `UNKNOWN_GROUP` or `GROUP_TYPE_MISMATCH`, and complete on threads that must not be blocked.
public interface ShareAdminService {

    /// A group's id and its number of members.
    record Listing(String group, int members) {}

    /// The offset, at least 0, at which a partition restarts.
    ///
    /// @param topicId if present, the whole request fails with `UNKNOWN_TOPIC_ID` unless `topic`
    ///   has this id
    /// @param expected if present, the whole request fails with `PRECONDITION_FAILED` if the group
    ///   has moved from this position
    record StartOffset(
            String topic,
            int partition,
            long offset,
            Optional<UUID> topicId,
            Optional<SharePosition> expected) {

        /// Creates an entry without preconditions.
        public StartOffset(String topic, int partition, long offset) {
            this(topic, partition, offset, Optional.empty(), Optional.empty());
        }

        /// Returns whether the entry has a precondition.
        public boolean isConditional() {
            return topicId.isPresent() || expected.isPresent();
        }
    }

    /// The result of a reset.
    ///
    /// @param errors by index in the request; the other entries were applied
    record ResetResult(SortedMap<Integer, ApiError> errors, List<OffsetChange> changes) {}

    /// Returns the advertised `HOST:PORT` of a group's coordinator. The group need not exist.
    /// Requires `DESCRIBE` on it, and fails with `NOT_COORDINATOR` during a failover.
    CompletableFuture<String> findCoordinator(String group, RequestContext caller);

    /// Lists the groups that the caller may describe, sorted by id. A forwarded request gets only
    /// those that this node coordinates.
    CompletableFuture<List<Listing>> list(RequestContext caller);

    /// Like [#list], for the groups that this node coordinates.
    CompletableFuture<List<Listing>> listLocal(RequestContext caller);

    /// Requires `DESCRIBE` on the group, and omits the topics that the caller may not describe.
    ///
    /// @param includesBacklog whether to ask the partition leaders for the backlogs
    CompletableFuture<ShareGroupDetails> describe(
            String group, boolean includesBacklog, RequestContext caller);

    /// Restarts partitions, and creates the group if necessary. Requires `READ` on the group and
    /// the topics.
    ///
    /// @return fails with `GROUP_NOT_EMPTY` if the group has members
    CompletableFuture<ResetResult> resetOffsets(
            String group, List<StartOffset> offsets, RequestContext caller);

    /// Treats an unfinished record as rejected. Requires `READ` on the group and the topic.
    ///
    /// @return false if the record was already finished or given up. Fails with
    ///   `INVALID_RECORD_STATE` if the group has not reached it
    CompletableFuture<Boolean> giveUp(
            String group, String topic, int partition, long offset, RequestContext caller);

    /// Deletes the state of topics. Requires `DELETE` on the group and `READ` on the topics.
    ///
    /// @return the errors by index in `topics`; the other entries were applied. Fails with
    ///   `GROUP_NOT_EMPTY` if the group has members
    CompletableFuture<SortedMap<Integer, ApiError>> deleteOffsets(
            String group, List<String> topics, RequestContext caller);
}
