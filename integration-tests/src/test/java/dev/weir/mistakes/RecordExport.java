// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import java.util.HashSet;
import java.util.Set;

/// Finds the records that an operator can export although consumers cannot read them.
final class RecordExport {

    private RecordExport() {}

    /// Returns the ids of the records in the backup, and in the segments anywhere below a data
    /// directory. These include quarantined logs, offline partitions and stopped nodes.
    static Set<String> exportable(MistakeCluster cluster) {
        var ids = new HashSet<>(StoredRecords.inBackup(cluster.backupDir()));
        cluster.machines().forEach(machine -> ids.addAll(StoredRecords.below(machine.dataDir())));
        return ids;
    }
}
