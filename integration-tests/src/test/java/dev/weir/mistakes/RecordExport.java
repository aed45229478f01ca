// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import java.util.HashSet;
import java.util.Set;

/// Finds the records that an operator could still recover from a test cluster's backup or from
/// files on disk. [MistakeChecker] does not count these records as destroyed, even if consumers can
/// no longer read them.
final class RecordExport {

    private RecordExport() {}

    /// Returns the ids of the records in the backup, in the replicas that the operator has moved
    /// aside, on the nodes and in the bucket.
    ///
    /// Only the files of assigned replicas are read on a node that serves requests, because `weir
    /// quarantine` must export everything else. All files of any other node count.
    static Set<String> exportable(MistakeCluster cluster, OperatorCommands commands) {
        var ids = new HashSet<>(StoredRecords.inBackup(cluster.backupDir()));
        ids.addAll(StoredRecords.below(cluster.asideDir()));
        for (var machine : cluster.machines()) {
            var view = MistakeCluster.viewOf(machine);
            if (view.isPresent()) {
                var replicas = view.get().ownReplicas().keySet();
                ids.addAll(StoredRecords.below(machine.dataDir(), replicas::contains));
                ids.addAll(commands.exportQuarantine(machine));
            } else {
                ids.addAll(StoredRecords.below(machine.dataDir()));
            }
        }
        ids.addAll(StoredRecords.inBucket(cluster.bucketDir()));
        return ids;
    }
}
