// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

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

/// Partitions that the command line named, read by nobody else and remembered by nobody.
///
/// @param reader which was assigned them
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

    /// All partitions of a topic, those too that it gets, and those of the next topic of its name.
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
    public void stop(TopicPartition partition, long offset) {
        reader.unassign(partition);
    }

    /// A partition may end in batches that hold no record for consumers.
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
        // Nobody remembers how far it got.
    }

    @Override
    public void close() {
        reader.close();
    }
}
