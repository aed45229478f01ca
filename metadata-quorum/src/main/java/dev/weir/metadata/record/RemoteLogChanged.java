// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.RemoteLogState;
import dev.weir.common.validation.ArgumentChecks;

import java.util.List;
import java.util.UUID;

/// A metadata record that replaces the state of a partition's remote log. It changes no epoch, and
/// is valid only if it raises the version.
public record RemoteLogChanged(UUID topicId, int partition, RemoteLogState state)
        implements RemoteLogRecord {

    public RemoteLogChanged {
        ArgumentChecks.atLeast(0, partition, "partition");
    }

    /// Returns whether a batch with these records changes only remote logs. Such batches are
    /// frequent, so the metadata history merges them and watches omit them.
    public static boolean isAllOf(List<MetadataRecord> records) {
        return !records.isEmpty() && records.stream().allMatch(RemoteLogChanged.class::isInstance);
    }
}
