// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes.model;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/// The acknowledged records that a cluster must keep through a sequence of operator mistakes. It
/// omits records that a later write of their key may have replaced.
///
/// A workload gives every record a unique value, which identifies it, and every partition a unique
/// name. Not thread-safe.
public final class ExpectedRecords {
    private final Map<String, String> partitionByValue = new HashMap<>();

    /// The last value that was sent for each key of the compacted topic.
    private final Map<String, String> latestByKey = new HashMap<>();

    /// The last value that was committed for each key of the transactional topic.
    private final Map<String, String> committedByKey = new HashMap<>();

    private final Set<String> transactional = new HashSet<>();
    private final Set<String> aborted = new HashSet<>();

    /// Returns a new, sorted set of the expected values.
    public Set<String> values() {
        return new TreeSet<>(partitionByValue.keySet());
    }

    public int size() {
        return partitionByValue.size();
    }

    /// Returns the partition of a record, or an empty string if the record is not expected.
    public String partitionOf(String value) {
        return partitionByValue.getOrDefault(value, "");
    }

    /// Records the acknowledgement or commit of a record without a key.
    public void onAcknowledged(String value, String partition) {
        partitionByValue.put(value, partition);
    }

    /// Records that a key of the compacted topic is being written. Its previous value is no longer
    /// expected, because even a write that fails can take effect.
    ///
    /// @param value `null` for a tombstone
    public void onKeySent(String key, @Nullable String value) {
        drop(value == null ? latestByKey.remove(key) : latestByKey.put(key, value));
    }

    /// Records the acknowledgement of a write that [#onKeySent] has announced.
    public void onKeyAcknowledged(String key, String value, String partition) {
        if (value.equals(latestByKey.get(key))) {
            onAcknowledged(value, partition);
        }
    }

    /// Records that a value is being written in a transaction.
    public void onTransactionalSent(String value) {
        transactional.add(value);
    }

    /// Records the commit of a transactional record with a key.
    public void onCommitted(String key, String value, String partition) {
        drop(committedByKey.put(key, value));
        onAcknowledged(value, partition);
    }

    /// Records that the transaction of a record is aborted, or will never be asked to commit.
    public void onAborted(String value) {
        aborted.add(value);
    }

    boolean isTransactional(String value) {
        return transactional.contains(value);
    }

    boolean isAborted(String value) {
        return aborted.contains(value);
    }

    private void drop(@Nullable String value) {
        if (value != null) {
            partitionByValue.remove(value);
        }
    }
}
