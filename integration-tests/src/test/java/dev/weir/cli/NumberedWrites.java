// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ConnectionConfig;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/// Runs gRPC and Kafka producers that write numbered records to all partitions of a topic, and
/// checks that the topic has each record exactly once.
final class NumberedWrites implements AutoCloseable {
    static final int PARTITIONS = 3;
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(20);

    private final String topic;
    private final AtomicInteger producerCount = new AtomicInteger();
    private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    private final ConcurrentLinkedQueue<Writer> writers = new ConcurrentLinkedQueue<>();

    private interface Sender {
        void sendAndWait(int partition, String value) throws Exception;
    }

    NumberedWrites(String topic) {
        this.topic = topic;
    }

    /// One producer, which must never see a failure.
    final class Writer {
        private final int id = producerCount.incrementAndGet();
        private final AtomicInteger written = new AtomicInteger();
        private final CompletableFuture<Void> ended = new CompletableFuture<>();
        private volatile boolean isStopped;

        private Writer(Sender sender, Runnable close) {
            writers.add(this);
            Thread.ofPlatform().daemon().start(() -> run(sender, close));
        }

        private void run(Sender sender, Runnable close) {
            try {
                try {
                    while (!isStopped) {
                        var value = id + "-" + written.get();
                        sender.sendAndWait(written.get() % PARTITIONS, value);
                        acknowledged.add(value);
                        written.incrementAndGet();
                        LockSupport.parkNanos(PAUSE_NS);
                    }
                } finally {
                    close.run();
                }
                ended.complete(null);
            } catch (Exception e) {
                ended.completeExceptionally(e);
            }
        }

        void stop() {
            isStopped = true;
            writers.remove(this);
            ended.join();
        }
    }

    Writer startGrpc(ConnectionConfig connection) {
        var client = WeirClient.connect(connection);
        var producer = client.producer(ProducerConfig.DEFAULT);
        return new Writer(
                (partition, value) ->
                        producer.send(ProducerRecord.ofUtf8(topic, value).withPartition(partition))
                                .get(),
                () -> {
                    producer.close();
                    client.close();
                });
    }

    /// @param profile the profile with the client's certificate, or empty for plaintext
    Writer startKafka(String bootstrap, Optional<Path> profile) {
        var settings = new Properties();
        if (profile.isPresent()) {
            try (var file = Files.newBufferedReader(profile.get().resolve("kafka.properties"))) {
                settings.load(file);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        settings.put("bootstrap.servers", bootstrap);
        var producer =
                new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        return new Writer(
                (partition, value) ->
                        producer.send(
                                        new org.apache.kafka.clients.producer.ProducerRecord<>(
                                                topic, partition, null, value))
                                .get(),
                producer::close);
    }

    /// Waits until each running producer has written to every partition again.
    void awaitProgress() {
        var goals = new HashMap<Writer, Integer>();
        writers.forEach(writer -> goals.put(writer, writer.written.get() + 2 * PARTITIONS));
        goals.forEach(
                (writer, goal) ->
                        await("progress of producer " + writer.id)
                                .until(
                                        () -> {
                                            // Throws if the producer has failed.
                                            writer.ended.getNow(null);
                                            return writer.written.get() >= goal;
                                        }));
    }

    /// Stops all producers, and checks the topic.
    void assertStoredOnce(ConnectionConfig connection) {
        stopAll();
        var stored = new ArrayList<String>();
        try (var client = WeirClient.connect(connection);
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            var partitions =
                    IntStream.range(0, PARTITIONS)
                            .mapToObj(index -> new TopicPartition(topic, index))
                            .toList();
            long count =
                    reader.endOffsets(partitions).values().stream().mapToLong(end -> end).sum();
            reader.assign(topic, StartPosition.EARLIEST);
            while (stored.size() < count) {
                var records = reader.poll(Duration.ofSeconds(30));
                assertThat(records).isNotEmpty();
                records.forEach(
                        each ->
                                stored.add(
                                        StandardCharsets.UTF_8
                                                .decode(each.record().value())
                                                .toString()));
            }
        }
        assertThat(stored).isNotEmpty().hasSameSizeAs(acknowledged);
        assertThat(new HashSet<>(stored)).isEqualTo(acknowledged);
    }

    @Override
    public void close() {
        stopAll();
    }

    void stopAll() {
        writers.forEach(writer -> writer.isStopped = true);
        writers.forEach(Writer::stop);
    }
}
