// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.client.ConsumerRecord;
import dev.weir.client.Reader;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Partitions from an offset on that the command line names: some may not have got so far, and then
/// it is waited for there, while the others are read.
final class StartOffsetRecordSource implements ConsumeRecordSource {

    private final PartitionRecordSource source;
    private final Map<TopicPartition, Long> startOffsets;

    /// Those that end before the offset, and where.
    private final Map<TopicPartition, Long> endsBeforeStart = new HashMap<>();

    /// @param source of a reader that reads nothing yet
    /// @param startOffsets the first offset wanted of each partition
    StartOffsetRecordSource(PartitionRecordSource source, Map<TopicPartition, Long> startOffsets) {
        this.source = source;
        this.startOffsets = Map.copyOf(startOffsets);
        startOffsets.forEach(
                (partition, first) -> {
                    var end = source.reader().offsetFor(partition, StartPosition.LATEST);
                    if (end < first) {
                        endsBeforeStart.put(partition, end);
                    }
                    source.reader().assign(partition, StartPosition.at(Math.min(first, end)));
                });
    }

    /// The first offset that is wanted of each partition.
    ///
    /// @param offset negative: that many records before the end, or all if there are fewer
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
                                    reader.offsetFor(partition, StartPosition.LATEST) + offset));
        }
        return startOffsets;
    }

    @Override
    public Optional<WaitReporter.Cause> waitingFor() {
        return endsBeforeStart.entrySet().stream()
                .findFirst()
                .map(
                        entry ->
                                new WaitReporter.Cause(
                                        "OFFSET_TO_COME",
                                        "%s ends at offset %d, so %d is still to come"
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
