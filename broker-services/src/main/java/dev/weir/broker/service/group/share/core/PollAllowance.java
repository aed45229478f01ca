// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/// Selects the records for one poll of a share group, partition by partition, within the poll's
/// limits on records and bytes.
///
/// Not thread-safe.
final class PollAllowance {

    private final ShareDemand demand;
    private final int maxRecords;
    private int takenRecords;
    private long takenBytes;

    /// @param maxRecords replaces the demand's limit
    PollAllowance(ShareDemand demand, int maxRecords) {
        this.demand = demand;
        this.maxRecords = maxRecords;
    }

    boolean isUsedUp() {
        return takenRecords >= maxRecords;
    }

    /// Selects a record as the only one of the poll.
    List<UnfinishedRecord> takeOnly(UnfinishedRecord record) {
        takenRecords = maxRecords;
        return List.of(record);
    }

    /// Selects a prefix of a partition's available records.
    List<UnfinishedRecord> take(Collection<UnfinishedRecord> available, int freeLocks) {
        var selected = new ArrayList<UnfinishedRecord>();
        for (var record : available) {
            boolean fits =
                    !isUsedUp()
                            && selected.size() < freeLocks
                            && (takenRecords == 0
                                    || takenBytes + record.sizeBytes <= demand.maxBytes());
            if (!fits && (selected.isEmpty() || !continuesBatch(selected.getLast(), record))) {
                break;
            }
            selected.add(record);
            takenRecords++;
            takenBytes += record.sizeBytes;
        }
        return selected;
    }

    private boolean continuesBatch(UnfinishedRecord previous, UnfinishedRecord next) {
        return demand.completesBatch()
                && takenRecords < ShareLimits.MAX_RECORDS
                && !previous.endsBatch
                && next.offset == previous.offset + 1
                && next.deliveryCount == 0;
    }
}
