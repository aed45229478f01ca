// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.client.Producer;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;
import dev.weir.record.Record;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;

/// Appends stored records to one partition, with their keys, values, headers and timestamps. Its
/// methods throw [CommandFailedException] once a write has failed. Not thread-safe.
final class RecordRestorer implements AutoCloseable {

    private final String topic;
    private final int partition;
    private final Producer producer;
    private final AtomicReference<Throwable> failure = new AtomicReference<>();

    /// Fails if the partition does not exist.
    RecordRestorer(WeirClient client, String topic, int partition) {
        this.topic = topic;
        this.partition =
                PartitionArgumentResolver.partitions(client, topic, partition)
                        .getFirst()
                        .partition();
        this.producer = client.producer(ProducerConfig.DEFAULT);
    }

    /// Queues a record. Blocks while the producer's buffer is full.
    void send(Record record) {
        requireNoFailure();
        var copy =
                new ProducerRecord(
                        topic,
                        partition,
                        record.keyBytes(),
                        record.valueBytes(),
                        record.headers(),
                        record.timestampMs() < 0 ? null : record.timestampMs());
        var _ = producer.send(copy).whenComplete((_, cause) -> failure.compareAndSet(null, cause));
    }

    /// Adds the topic and the partition to a command's JSON output.
    JsonBuilder addTargetTo(JsonBuilder json) {
        return json.put("topic", topic).put("partition", partition);
    }

    /// Returns the line that reports a completed restore.
    String summary(long records) {
        return "restored %d record(s) to partition %d of %s".formatted(records, partition, topic);
    }

    private void requireNoFailure() {
        var cause = failure.get();
        if (cause != null) {
            throw new CommandFailedException(
                    "a record was not written, so the copy in %s is incomplete: %s"
                            .formatted(topic, cause.getMessage()),
                    cause);
        }
    }

    /// Waits until all records are acknowledged.
    @Override
    public void close() {
        try (producer) {
            while (!producer.flush(Duration.ofSeconds(1))) {
                requireNoFailure();
            }
        }
        requireNoFailure();
    }
}
