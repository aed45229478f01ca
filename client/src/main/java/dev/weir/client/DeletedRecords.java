// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import org.jspecify.annotations.Nullable;

/// What became of a deletion of records in one partition.
///
/// @param logStartOffset the first offset that is left; 0 if nothing was deleted
/// @param failure why nothing was deleted; null if all is done
public record DeletedRecords(
        TopicPartition partition,
        long logStartOffset,
        ClientException.@Nullable Rejected failure) {}
