// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.consume;

import dev.weir.client.ConsumerRecord;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/// The record source of `weir consume` without a group. It reads manually assigned partitions and
/// commits no offsets.
///
/// @param reader the reader to which the partitions are assigned
record PartitionRecordSource(Reader reader) implements ConsumeRecordSource {

    static PartitionRecordSource of(
            WeirClient client,
            ReaderConfig config,
            Collection<TopicPartition> partitions,
            StartPosition start) {
        var reader = client.reader(config);
        partitions.forEach(partition -> reader.assign(partition, start));
        return new PartitionRecordSource(reader);
    }

    /// Reads all partitions of a topic, including partitions added later and those of a recreated
    /// topic with the same name.
    static PartitionRecordSource ofAll(
            WeirClient client, ReaderConfig config, String topic, StartPosition start) {
        var reader = client.reader(config);
        reader.assign(topic, start);
        return new PartitionRecordSource(reader);
    }

    @Override
    public List<ConsumerRecord> poll(Duration timeout) {
        return reader.poll(timeout);
    }

    @Override
    public OptionalLong position(TopicPartition partition) {
        return reader.position(partition);
    }

    @Override
    public void stop(TopicPartition partition, long offset) {
        reader.unassign(partition);
    }

    /// Uses the reader's position, because a partition may end in batches that contain no records
    /// for consumers.
    @Override
    public void removeCompleted(Map<TopicPartition, Long> endOffsets) {
        endOffsets
                .entrySet()
                .removeIf(end -> reader.position(end.getKey()).orElse(0) >= end.getValue());
    }

    @Override
    public void wakeup() {
        reader.wakeup();
    }

    @Override
    public long skippedBatches() {
        return reader.skippedBatches();
    }

    @Override
    public void finish() {
        // There are no offsets to commit.
    }

    @Override
    public void close() {
        reader.close();
    }
}
