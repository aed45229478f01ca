// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/// Collects the records of one share group while a new coordinator reads its log. Compaction can
/// leave them in any order, so they are interpreted only at the end, by [ShareGroup#load].
///
/// Not thread-safe.
public final class StoredShareGroup {

    private final Map<ShareRecord.Key, ShareRecord> records = new LinkedHashMap<>();

    /// Applies a record, and returns the change of the group's estimated heap usage in bytes.
    public long replay(ShareRecord record) {
        var replaced =
                record instanceof ShareRecord.Removed
                        ? records.remove(record.key())
                        : records.put(record.key(), record);
        return ShareSizes.onHeap(record) - ShareSizes.onHeap(replaced);
    }

    /// Returns whether the records so far have left no state.
    public boolean isEmpty() {
        return records.isEmpty();
    }

    <T extends ShareRecord> Stream<T> all(Class<T> type) {
        return records.values().stream().filter(type::isInstance).map(type::cast);
    }
}
