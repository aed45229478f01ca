// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import org.jspecify.annotations.Nullable;

/// The result of [Admin#deleteRecords] for one partition.
public sealed interface DeletedRecords permits Results.DeletedRecordsImpl {

    /// Returns the topic and partition.
    TopicPartition partition();

    /// Returns the first remaining offset, or 0 if the deletion failed.
    long logStartOffset();

    /// Returns the reason why the deletion failed, or `null` if it succeeded.
    ClientException.@Nullable Rejected failure();
}
