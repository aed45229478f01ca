// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.model;

import dev.weir.common.TopicIdPartition;

import java.util.List;
import java.util.OptionalLong;

/// The result of listing the quarantine of one or more nodes. Each entry holds records that were
/// removed from a replica, but kept on disk because they may be the last copy.
///
/// @param entries the listed entries; at most [#MAX_ENTRIES]
/// @param omittedEntries the number of further entries
/// @param unavailableNodes the nodes whose entries are unknown
public record QuarantineListing(
        List<Entry> entries, int omittedEntries, List<Integer> unavailableNodes) {

    /// The limit that keeps a listing within one message.
    public static final int MAX_ENTRIES = 10_000;

    /// One entry, with the fields of `weir.v1.QuarantineEntry`.
    ///
    /// @param topic empty if the topic does not exist
    /// @param endOffset exclusive
    public record Entry(
            String id,
            int nodeId,
            TopicIdPartition partition,
            String topic,
            String reason,
            OptionalLong timeMs,
            long startOffset,
            long endOffset,
            long sizeBytes,
            String path) {}

    public static QuarantineListing merge(List<QuarantineListing> parts) {
        var entries = parts.stream().flatMap(it -> it.entries.stream()).limit(MAX_ENTRIES).toList();
        int total = parts.stream().mapToInt(it -> it.entries.size() + it.omittedEntries).sum();
        var unavailable = parts.stream().flatMap(it -> it.unavailableNodes.stream()).toList();
        return new QuarantineListing(entries, total - entries.size(), unavailable);
    }
}
