// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import dev.weir.cli.copy.CommittedOffset;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Consumer group offsets that a backup has read but must not use yet. They become usable once the
/// backup has all records that had been written when the offsets were read. See
/// [GroupOffsetSelector].
///
/// @param readAtMs the start of the backup run that read the offsets, in milliseconds since the
///   Unix epoch
/// @param offsets the committed offsets, by topic ID, group and partition
/// @param endOffsets end offsets that were read after `offsets`, by topic ID and partition. A
///   partition is absent until a run has read its end offset.
public record PendingOffsets(
        long readAtMs,
        Map<String, Map<String, Map<Integer, CommittedOffset>>> offsets,
        Map<String, Map<Integer, Long>> endOffsets) {

    /// Adds the end offsets of a later run. Of two values the lower one applies, because each
    /// includes all records that were written before the group offsets were read and still exist.
    PendingOffsets withEndOffsets(Map<String, Map<Integer, Long>> later) {
        var merged = new TreeMap<>(endOffsets);
        later.forEach(
                (topicId, ends) -> {
                    var lowest = new TreeMap<>(endOffsets.getOrDefault(topicId, Map.of()));
                    ends.forEach((partition, end) -> lowest.merge(partition, end, Math::min));
                    merged.put(topicId, lowest);
                });
        return new PendingOffsets(readAtMs, offsets, merged);
    }

    /// Returns whether the topics have every record below the end offsets.
    boolean isCoveredBy(List<TopicBackup> topics) {
        for (var topic : topics) {
            var ends = endOffsets.getOrDefault(topic.id(), Map.of());
            for (int i = 0; i < topic.partitions().size(); i++) {
                var end = ends.get(i);
                if (end == null || topic.partitions().get(i).firstMissingOffset() < end) {
                    return false;
                }
            }
        }
        return true;
    }
}
