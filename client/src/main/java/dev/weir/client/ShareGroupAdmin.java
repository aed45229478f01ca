// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.DescribeShareGroupResponse;
import dev.weir.api.v1.GiveUpRecordResponse;
import dev.weir.api.v1.ListShareGroupsResponse;
import dev.weir.api.v1.ResendDeadLettersResponse;

import java.util.List;
import java.util.Map;

/// Inspects and changes share groups, which serve topics as work queues. Obtain it from
/// [Admin#shareGroups], and delete a group with [Admin#deleteGroup].
///
/// Thread-safe. Methods block, and throw a [ClientException] if the request fails.
public interface ShareGroupAdmin {

    /// Lists the share groups that the caller may describe, sorted by id.
    ListShareGroupsResponse list();

    /// Returns a group's members, and its progress and backlog in each partition.
    DescribeShareGroupResponse describe(String group);

    /// Like [#describe], but omits the backlogs, and therefore does not wait for partition leaders.
    DescribeShareGroupResponse describeWithoutBacklog(String group);

    /// Restarts partitions at the given offsets, and creates the group if necessary. The group must
    /// have no members. If some partitions fail, the others are reset and the first error is
    /// thrown.
    void resetShareOffsets(String group, Map<TopicPartition, Long> offsets);

    /// Deletes a group's state for the given topics. The group must have no members. If some topics
    /// fail, the state of the others is deleted and the first error is thrown.
    void deleteShareOffsets(String group, List<String> topics);

    /// Treats an unfinished record as rejected, even if a worker holds it. It becomes a dead
    /// letter, or is discarded if the group has no dead-letter topic. Throws `INVALID_RECORD_STATE`
    /// if the group has not reached the record.
    GiveUpRecordResponse giveUp(String group, TopicPartition partition, long offset);

    /// Appends dead letters that have not been resent yet to their source partitions, at least
    /// once. Every group that reads those partitions receives them. Repeat the call until the
    /// response has `done` set.
    ///
    /// @param maxRecords from 1 to 500, or 0 for 500
    /// @param endOffsets empty in the first call, and then those of the previous response
    /// @param skipsInvalid whether to skip letters that cannot be resent as they are, such as those
    ///   that name a topic outside the group. Otherwise the first one causes `INVALID_REQUEST`
    ResendDeadLettersResponse resendDeadLetters(
            String group, int maxRecords, List<Long> endOffsets, boolean skipsInvalid);
}
