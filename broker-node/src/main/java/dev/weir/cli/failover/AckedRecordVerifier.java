// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.failover;

import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/// Compares the records acknowledged to one producer with the contents of a partition, and counts
/// lost, duplicated and reordered records.
///
/// The producer numbers its records 0, 1, 2, ... in send order.
final class AckedRecordVerifier {

    private final Map<Integer, Long> acknowledged;
    private final BitSet seen = new BitSet();
    private final Map<Integer, Long> found = new HashMap<>();
    private int duplicates;
    private int outOfOrder;
    private int last = -1;

    /// Creates a verifier.
    ///
    /// @param acknowledged the offset of each acknowledged record, by record number
    AckedRecordVerifier(Map<Integer, Long> acknowledged) {
        this.acknowledged = Map.copyOf(acknowledged);
    }

    /// Processes the partition's next record. Must be called in offset order.
    void read(long offset, int number) {
        if (seen.get(number)) {
            duplicates++;
            return;
        }
        seen.set(number);
        found.put(number, offset);
        if (number < last) {
            outOfOrder++;
        }
        last = Math.max(last, number);
    }

    /// Returns the number of acknowledged records that were not found at their acknowledged offset.
    int lost() {
        var lost = 0;
        for (var record : acknowledged.entrySet()) {
            if (!record.getValue().equals(found.get(record.getKey()))) {
                lost++;
            }
        }
        return lost;
    }

    /// Returns the number of extra copies of records that were read.
    int duplicates() {
        return duplicates;
    }

    /// Returns the number of records stored after a record that was sent later.
    int outOfOrder() {
        return outOfOrder;
    }

    /// Returns the number of distinct records read.
    int distinct() {
        return found.size();
    }
}
