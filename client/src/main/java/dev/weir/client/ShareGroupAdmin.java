// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.CountDeadLettersResponse;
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

    /// Counts the group's dead letters that have not been resent yet. The node reads the
    /// dead-letter topic for up to 2 seconds, and returns a lower bound if that is not enough.
    CountDeadLettersResponse countDeadLetters(String group);

    /// Like [#resendDeadLetters(String, int, List, boolean)], but only for the letters that
    /// [#countDeadLetters] has counted. Fails with `PRECONDITION_FAILED` if the group's dead-letter
    /// topic has been replaced since.
    ///
    /// @param skipsInvalid whether to skip letters that cannot be resent as they are
    ResendDeadLettersResponse resendDeadLetters(
            String group, CountDeadLettersResponse counted, boolean skipsInvalid);

    /// Appends dead letters that have not been resent yet to their source partitions. Every group
    /// that reads those partitions receives them. Repeat the call until the response has `done`
    /// set. Each letter is appended once, also if several callers run at once, or if a failed call
    /// is repeated within 24 hours.
    ///
    /// @param maxRecords from 1 to 500, or 0 for 500
    /// @param endOffsets empty in the first call, and then those of the previous response
    /// @param skipsInvalid whether to skip letters that cannot be resent as they are, such as those
    ///   that name a topic outside the group. Otherwise the first one causes `INVALID_REQUEST`
    ResendDeadLettersResponse resendDeadLetters(
            String group, int maxRecords, List<Long> endOffsets, boolean skipsInvalid);
}
