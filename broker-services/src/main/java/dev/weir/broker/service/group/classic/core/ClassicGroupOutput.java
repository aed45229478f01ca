// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

import java.util.function.LongConsumer;

/// Collects the records to write and the responses to send that a [ClassicGroup] produces. A
/// response is sent only after all records written before it are committed.
public interface ClassicGroupOutput {

    /// Persists the complete state of a member.
    void save(ClassicMember member);

    /// Persists the removal of a member.
    void remove(String memberId);

    /// Persists the group's generation. It is written after the records of its members.
    void save(Generation generation);

    /// Responds to a request.
    void respond(long callId, ClassicResponse response);

    /// Runs `task` once all responses so far have been released for sending.
    ///
    /// @param task receives the monotonic time at that point, in milliseconds
    void afterCommit(LongConsumer task);
}
