// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.consume;

import dev.weir.cli.output.WaitReasonPrinter;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.Reader;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// The record source of `weir consume --offset`, which reads each partition from a given offset. If
/// a partition has not reached that offset yet, it waits for it while the other partitions are
/// read.
final class StartOffsetRecordSource implements ConsumeRecordSource {

    private final PartitionRecordSource source;
    private final Map<TopicPartition, Long> startOffsets;

    /// The end offsets of the partitions that initially ended before their start offset.
    private final Map<TopicPartition, Long> endsBeforeStart = new HashMap<>();

    /// Assigns the partitions to the source's reader.
    ///
    /// @param source a source whose reader is not reading these partitions yet
    /// @param startOffsets the first offset to return for each partition
    StartOffsetRecordSource(PartitionRecordSource source, Map<TopicPartition, Long> startOffsets) {
        this.source = source;
        this.startOffsets = Map.copyOf(startOffsets);
        startOffsets.forEach(
                (partition, first) -> {
                    var end = source.reader().endOffset(partition);
                    if (end < first) {
                        endsBeforeStart.put(partition, end);
                    }
                    source.reader().assign(partition, StartPosition.at(Math.min(first, end)));
                });
    }

    /// Resolves `--offset` to a start offset for each partition.
    ///
    /// @param offset an absolute offset or, if negative, a distance from the end, limited by the
    ///   log start offset
    static Map<TopicPartition, Long> startOffsets(
            Reader reader, List<TopicPartition> partitions, long offset) {
        var startOffsets = new HashMap<TopicPartition, Long>();
        for (var partition : partitions) {
            startOffsets.put(
                    partition,
                    offset >= 0
                            ? offset
                            : Math.max(
                                    reader.offsetFor(partition, StartPosition.EARLIEST),
                                    reader.endOffset(partition) + offset));
        }
        return startOffsets;
    }

    @Override
    public Optional<WaitReasonPrinter.Cause> waitingFor() {
        return endsBeforeStart.entrySet().stream()
                .findFirst()
                .map(
                        entry ->
                                new WaitReasonPrinter.Cause(
                                        "OFFSET_TO_COME",
                                        "%s ends at offset %d, so offset %d has not been written yet"
                                                .formatted(
                                                        entry.getKey(),
                                                        entry.getValue(),
                                                        startOffsets.get(entry.getKey()))));
    }

    @Override
    public List<ConsumerRecord> poll(Duration timeout) {
        var records = source.poll(timeout);
        if (records.isEmpty()) {
            return records;
        }
        var first = startOffsets.getOrDefault(records.getFirst().partition(), 0L);
        return records.getFirst().offset() >= first
                ? records
                : records.stream().filter(record -> record.offset() >= first).toList();
    }

    @Override
    public OptionalLong position(TopicPartition partition) {
        return source.position(partition);
    }

    @Override
    public void stop(TopicPartition partition, long offset) {
        source.stop(partition, offset);
    }

    @Override
    public void removeCompleted(Map<TopicPartition, Long> endOffsets) {
        source.removeCompleted(endOffsets);
    }

    @Override
    public void wakeup() {
        source.wakeup();
    }

    @Override
    public long skippedBatches() {
        return source.skippedBatches();
    }

    @Override
    public void finish() {
        source.finish();
    }

    @Override
    public void close() {
        source.close();
    }
}
