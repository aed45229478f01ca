// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.BulkTransactions.PARTITIONS;
import static dev.weir.it.BulkTransactions.TOPIC;

import dev.weir.client.ConsumerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/// Reads and verifies the records of [BulkTransactions] on a thread of its own, as far as the test
/// allows. Any error that its client reports fails the test. Thread-safe.
final class BulkReader implements AutoCloseable {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

    private final ExecutorService thread = Executors.newSingleThreadExecutor();
    private final BulkTransactions.Verifier verifier;
    private final Runnable poll;
    private final Runnable closeClient;
    private volatile boolean isClosed;

    private BulkReader(BulkTransactions.Verifier verifier, Runnable poll, Runnable closeClient) {
        this.verifier = verifier;
        this.poll = poll;
        this.closeClient = closeClient;
    }

    /// Reads from the earliest offsets over gRPC.
    static BulkReader grpc(WeirClient client, BulkTransactions.Verifier verifier) {
        var reader = client.reader(ReaderConfig.DEFAULT);
        reader.assign(TOPIC, StartPosition.EARLIEST);
        Consumer<ConsumerRecord> verify =
                each ->
                        verifier.accept(
                                each.partition().partition(), each.offset(), each.record().value());
        return new BulkReader(
                verifier, () -> reader.poll(POLL_TIMEOUT).forEach(verify), reader::close);
    }

    /// Reads over Kafka's protocol, as a member of a group from its offsets, or else from offset 0.
    /// An offset that is out of range is an error.
    static BulkReader kafka(
            String bootstrap, Optional<String> group, BulkTransactions.Verifier verifier) {
        var config =
                new HashMap<String, Object>(
                        Map.of(
                                "bootstrap.servers",
                                bootstrap,
                                "isolation.level",
                                "read_committed",
                                "auto.offset.reset",
                                "none",
                                "enable.auto.commit",
                                false,
                                "receive.buffer.bytes",
                                -1));
        group.ifPresent(id -> config.put("group.id", id));
        var consumer =
                new KafkaConsumer<>(
                        config, new ByteBufferDeserializer(), new ByteBufferDeserializer());
        if (group.isPresent()) {
            consumer.subscribe(List.of(TOPIC));
        } else {
            consumer.assign(
                    IntStream.range(0, PARTITIONS)
                            .mapToObj(i -> new TopicPartition(TOPIC, i))
                            .toList());
            consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
        }
        Runnable poll =
                () -> {
                    for (var each : consumer.poll(POLL_TIMEOUT)) {
                        verifier.accept(each.partition(), each.offset(), each.value());
                    }
                };
        return new BulkReader(verifier, poll, consumer::close);
    }

    /// Starts to read until [#count] is at least `target`.
    CompletableFuture<Void> readUntil(long target) {
        return CompletableFuture.runAsync(
                () -> {
                    while (!isClosed && count() < target) {
                        poll.run();
                    }
                },
                thread);
    }

    /// Returns the number of committed records before the reader's positions.
    long count() {
        return verifier.count();
    }

    @Override
    public void close() {
        isClosed = true;
        thread.close();
        closeClient.run();
    }
}
