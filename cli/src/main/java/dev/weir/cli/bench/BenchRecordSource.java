// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.bench;

import dev.weir.client.Consumer;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.FetchedBatch;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Consumes all partitions of a topic for a benchmark, either by manual assignment or as the only
/// member of a consumer group.
sealed interface BenchRecordSource extends AutoCloseable {

    /// See [Reader#poll].
    List<ConsumerRecord> poll(Duration timeout);

    /// See [Reader#pollBatch].
    Optional<FetchedBatch> pollBatch(Duration timeout);

    @Override
    void close();

    /// Opens a source for all partitions of `topic`.
    ///
    /// @param group the consumer group, or empty for manual assignment
    /// @param start earliest or latest
    static BenchRecordSource open(
            WeirClient client, String topic, int partitions, String group, StartPosition start) {
        return group.isEmpty()
                ? new Standalone(reader(client, topic, partitions, start))
                : new GroupMember(member(client, topic, partitions, group, start));
    }

    private static Reader reader(
            WeirClient client, String topic, int partitions, StartPosition start) {
        var reader = client.reader(ReaderConfig.DEFAULT);
        for (var number = 0; number < partitions; number++) {
            var partition = new TopicPartition(topic, number);
            reader.assign(partition, StartPosition.at(reader.offsetFor(partition, start)));
        }
        return reader;
    }

    /// Creates a group member. When starting from the latest offset, waits until it has a position
    /// in every partition, so that all records produced from now on are consumed.
    private static Consumer member(
            WeirClient client, String topic, int partitions, String group, StartPosition start) {
        var consumer =
                client.consumer(
                        ConsumerConfig.builder(group).topics(topic).autoOffsetReset(start).build());
        if (start.equals(StartPosition.LATEST)) {
            while (consumer.assignment().size() < partitions
                    || consumer.assignment().stream()
                            .anyMatch(partition -> consumer.position(partition).isEmpty())) {
                consumer.poll(Duration.ofMillis(10));
            }
        }
        return consumer;
    }

    /// A source backed by a reader that is assigned every partition.
    record Standalone(Reader reader) implements BenchRecordSource {

        @Override
        public List<ConsumerRecord> poll(Duration timeout) {
            return reader.poll(timeout);
        }

        @Override
        public Optional<FetchedBatch> pollBatch(Duration timeout) {
            return reader.pollBatch(timeout);
        }

        @Override
        public void close() {
            reader.close();
        }
    }

    /// A source backed by the only consumer of a group.
    record GroupMember(Consumer consumer) implements BenchRecordSource {

        @Override
        public List<ConsumerRecord> poll(Duration timeout) {
            return consumer.poll(timeout);
        }

        @Override
        public Optional<FetchedBatch> pollBatch(Duration timeout) {
            return consumer.pollBatch(timeout);
        }

        @Override
        public void close() {
            consumer.close();
        }
    }
}
