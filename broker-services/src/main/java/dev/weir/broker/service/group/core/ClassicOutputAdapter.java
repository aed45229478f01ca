// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.group.classic.core.ClassicGroupOutput;
import dev.weir.broker.service.group.classic.core.ClassicMember;
import dev.weir.broker.service.group.classic.core.ClassicResponse;
import dev.weir.broker.service.group.classic.core.Generation;

import java.util.function.LongConsumer;

/// Passes the output of a classic group's state machine (records to append and responses to send)
/// to the [CoordinatorResult] that the group coordinator executes.
record ClassicOutputAdapter(String group, PersistentGroupState contents, CoordinatorResult result)
        implements ClassicGroupOutput {

    @Override
    public void save(ClassicMember member) {
        result.write(new GroupStateRecord.ClassicMemberSaved(group, member), contents);
    }

    @Override
    public void remove(String memberId) {
        result.write(new GroupStateRecord.ClassicMemberRemoved(group, memberId), contents);
    }

    @Override
    public void save(Generation generation) {
        result.write(
                generation.equals(Generation.NONE)
                        ? new GroupStateRecord.GenerationRemoved(group)
                        : new GroupStateRecord.GenerationSaved(group, generation),
                contents);
    }

    @Override
    public void respond(long callId, ClassicResponse response) {
        result.addEffect(new GroupEffect.ClassicReply(callId, response));
    }

    @Override
    public void afterCommit(LongConsumer task) {
        result.afterCommit(task);
    }
}
