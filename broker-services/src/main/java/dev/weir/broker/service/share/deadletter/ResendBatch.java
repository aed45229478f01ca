// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.deadletter;

import dev.weir.broker.service.group.share.core.ResendPosition;
import dev.weir.common.TopicIdPartition;
import dev.weir.record.Record;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/// The dead letters of one range of offsets, resolved to the records that are appended together. It
/// has at most one record batch for each source partition. Not thread-safe.
final class ResendBatch {

    private final RecordTransfer transfer;
    private final Map<TopicIdPartition, List<Record>> records = new TreeMap<>();
    private final Map<TopicIdPartition, Long> sizeBytes = new TreeMap<>();
    private final CRC32C checksum = new CRC32C();
    private int resent;
    private int skipped;

    ResendBatch(RecordTransfer transfer) {
        this.transfer = transfer;
    }

    /// Adds the record of a letter, or returns false if the batch of its partition is full. The
    /// first record of a partition always fits.
    boolean tryAdd(Record letter, DeadLetterResolver.Resendable resolved) {
        var source = resolved.source();
        long total =
                sizeBytes.getOrDefault(source, 0L) + RecordTransfer.batchBytes(resolved.record());
        if (records.containsKey(source) && total > transfer.maxBatchBytes(source.topicId())) {
            return false;
        }
        sizeBytes.put(source, total);
        records.computeIfAbsent(source, _ -> new ArrayList<>()).add(resolved.record());
        // After a loss of records, another letter can have the same offset.
        var identity =
                letter.offset()
                        + " "
                        + letter.timestampMs()
                        + " "
                        + source.topicId()
                        + " "
                        + source.partition()
                        + "\n";
        checksum.update(identity.getBytes(StandardCharsets.UTF_8));
        resent++;
        return true;
    }

    /// Counts a letter that is not sent.
    void skip() {
        skipped++;
    }

    int resent() {
        return resent;
    }

    int skipped() {
        return skipped;
    }

    /// See [ResendPosition.Claim#checksum].
    int checksum() {
        return (int) checksum.getValue();
    }

    /// Appends the records, unless that has been done with this producer id.
    void append(long producerId) {
        transfer.append(records, OptionalLong.of(producerId));
    }
}
