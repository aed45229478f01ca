// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerCommand.DeleteRecords;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.RecordsDeleted;

import java.util.ArrayList;
import java.util.TreeMap;
import java.util.TreeSet;

/// Handles [DeleteRecords] by recording the deleted offset range of each partition, for as many
/// partitions as fit in one metadata batch.
///
/// A deletion is accepted only during the leader epoch in which the offset was validated. Every
/// later leader is therefore elected on an image that contains the deletion.
final class DeleteRecordsDecider {

    private DeleteRecordsDecider() {}

    static ControllerDecision decide(DeleteRecords command, DecisionContext context) {
        var records = new ArrayList<MetadataRecord>();
        var deleted = new TreeSet<TopicIdPartition>();
        var earlier = new TreeMap<TopicIdPartition, DeletionBoundary>();
        for (var entry : command.partitions().entrySet()) {
            var id = entry.getKey();
            var requested = entry.getValue();
            var state = context.image().topics().partition(id);
            if (state.isEmpty()
                    || state.get().leaderEpoch() != requested.leaderEpoch()
                    || records.size() == ControllerMaintenance.MAX_RECORDS) {
                continue;
            }
            deleted.add(id);
            var before = state.get().deleted();
            if (before.endOffset() > 0 && before.leaderEpoch() == requested.leaderEpoch()) {
                earlier.put(id, before);
            }
            if (requested.isBeyond(before)) {
                records.add(new RecordsDeleted(id.topicId(), id.partition(), requested));
            }
        }
        return ControllerDecision.accept(records, new CommandResult.Deleted(deleted, earlier));
    }
}
