// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerCommand.DeleteRecords;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.RecordsDeleted;

import java.util.ArrayList;
import java.util.TreeSet;

/// Decides [DeleteRecords], as much as one batch takes.
///
/// Only the leader epoch that vouches for an offset may have it deleted: so whoever leads in a
/// later one was elected on an image that has the deletion.
final class RecordDeletion {

    private RecordDeletion() {}

    static Decision decide(DeleteRecords command, DecisionContext context) {
        var records = new ArrayList<MetadataRecord>();
        var deleted = new TreeSet<TopicIdPartition>();
        for (var one : command.partitions().entrySet()) {
            var id = one.getKey();
            var wanted = one.getValue();
            var state = context.image().topics().partition(id);
            if (state.isEmpty()
                    || state.get().leaderEpoch() != wanted.leaderEpoch()
                    || records.size() == Upkeep.RECORDS_MAX) {
                continue;
            }
            deleted.add(id);
            if (wanted.isBeyond(state.get().deleted())) {
                records.add(new RecordsDeleted(id.topicId(), id.partition(), wanted));
            }
        }
        return Decision.accept(records, new CommandResult.Deleted(deleted));
    }
}
