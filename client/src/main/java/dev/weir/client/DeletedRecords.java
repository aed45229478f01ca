// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import org.jspecify.annotations.Nullable;

/// The result of [Admin#deleteRecords] for one partition.
///
/// @param logStartOffset the first remaining offset, or 0 if the deletion failed
/// @param failure the reason why the deletion failed, or `null` if it succeeded
public record DeletedRecords(
        TopicPartition partition,
        long logStartOffset,
        ClientException.@Nullable Rejected failure) {}
