// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

import java.util.function.LongConsumer;

/// Takes what a [ClassicGroup] decides. What is said is said once all that was written before is
/// committed.
public interface ClassicGroupOutput {

    /// Writes a member down, whole.
    void save(ClassicMember member);

    /// A member is none any more.
    void remove(String memberId);

    /// Writes the group's generation down. Stands behind its members.
    void save(Generation generation);

    /// Answers a question.
    void respond(long callId, ClassicResponse response);

    /// Does something when all that was said until now is on its way.
    ///
    /// @param task hears when that is, monotonic, in milliseconds
    void afterCommit(LongConsumer task);
}
