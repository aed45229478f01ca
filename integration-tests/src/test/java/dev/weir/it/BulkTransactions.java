// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/// Writes gigabytes with little CPU time, and remembers the offset of each committed record. Two
/// Kafka producers write interleaved transactions to all partitions, and abort every fifth one.
///
/// Thread-safe, but only one [#write] may run at a time.
final class BulkTransactions implements AutoCloseable {
    static final String TOPIC = "bulk";
    static final int PARTITIONS = 3;
    static final int RECORD_BYTES = 250_000;

    private static final int RECORDS_PER_TRANSACTION = 8 * PARTITIONS;
    private static final int CLIENT_TIMEOUT_MS = 600_000;

    /// A record's value is the part of these random bytes that starts at the record's number.
    private final byte[] content = new byte[4 << 20];

    /// For each partition, the number of the record at each committed offset.
    private final List<ConcurrentSkipListMap<Long, Integer>> committed =
            Stream.generate(ConcurrentSkipListMap<Long, Integer>::new).limit(PARTITIONS).toList();

    private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
    private final AtomicInteger transactions = new AtomicInteger();
    private final AtomicLong writtenBytes = new AtomicLong();

    BulkTransactions() {
        new SplittableRandom(1).nextBytes(content);
    }

    /// Replaces the producers with new ones for a cluster.
    void connect(String bootstrap) {
        close();
        for (var id : List.of("bulk-1", "bulk-2")) {
            var producer =
                    new KafkaProducer<>(
                            Map.of(
                                    "bootstrap.servers",
                                    bootstrap,
                                    "transactional.id",
                                    id,
                                    "batch.size",
                                    800_000,
                                    "send.buffer.bytes",
                                    -1,
                                    "max.block.ms",
                                    CLIENT_TIMEOUT_MS,
                                    "delivery.timeout.ms",
                                    CLIENT_TIMEOUT_MS,
                                    "transaction.timeout.ms",
                                    CLIENT_TIMEOUT_MS),
                            new ByteArraySerializer(),
                            new ByteArraySerializer());
            producers.add(producer);
            producer.initTransactions();
        }
    }

    /// Starts to write at least this many bytes. Any error of a producer fails the result.
    CompletableFuture<Void> write(long bytes, Executor threads) {
        long target = writtenBytes() + bytes;
        return CompletableFuture.allOf(
                producers.stream()
                        .map(
                                producer ->
                                        CompletableFuture.runAsync(
                                                () -> writeUntil(producer, target), threads))
                        .toArray(CompletableFuture<?>[]::new));
    }

    private void writeUntil(KafkaProducer<byte[], byte[]> producer, long targetBytes) {
        while (writtenBytes() < targetBytes) {
            int transaction = transactions.getAndIncrement();
            var sent = new HashMap<Integer, Future<RecordMetadata>>();
            producer.beginTransaction();
            for (int i = 0; i < RECORDS_PER_TRANSACTION; i++) {
                int number = transaction * RECORDS_PER_TRANSACTION + i;
                var value = Arrays.copyOfRange(content, number, number + RECORD_BYTES);
                sent.put(
                        number,
                        producer.send(new ProducerRecord<>(TOPIC, i % PARTITIONS, null, value)));
            }
            // An abort would discard the records that have not been sent.
            producer.flush();
            boolean commits = transaction % 5 != 2;
            sent.forEach(
                    (number, result) -> {
                        var stored = Futures.getUnchecked(result);
                        if (commits) {
                            assertThat(
                                            committed
                                                    .get(stored.partition())
                                                    .put(stored.offset(), number))
                                    .as("an earlier record at %s", stored)
                                    .isNull();
                        }
                    });
            if (commits) {
                producer.commitTransaction();
            } else {
                producer.abortTransaction();
            }
            writtenBytes.addAndGet((long) RECORDS_PER_TRANSACTION * RECORD_BYTES);
        }
    }

    /// Returns the size of the values in committed and aborted transactions.
    long writtenBytes() {
        return writtenBytes.get();
    }

    /// Returns the number of committed records.
    long committedCount() {
        return committed.stream().mapToLong(Map::size).sum();
    }

    /// Expects a partition to have lost its records from an offset on.
    void truncate(int partition, long endOffset) {
        committed.get(partition).tailMap(endOffset).clear();
    }

    /// Checks that one reader gets each committed record once and in order, and no other record.
    final class Verifier {
        private final long[] positions = new long[PARTITIONS];
        private final AtomicLong count = new AtomicLong();

        /// Expects the reader to start at an offset.
        void seek(int partition, long offset) {
            positions[partition] = offset;
            count.addAndGet(committed.get(partition).headMap(offset).size());
        }

        void accept(int partition, long offset, ByteBuffer value) {
            var records = committed.get(partition);
            assertThat(offset)
                    .as("the next offset of partition %d", partition)
                    .isEqualTo(records.ceilingKey(positions[partition]));
            assertThat(value.mismatch(ByteBuffer.wrap(content, records.get(offset), RECORD_BYTES)))
                    .as("the first wrong byte at offset %d of partition %d", offset, partition)
                    .isEqualTo(-1);
            positions[partition] = offset + 1;
            count.incrementAndGet();
        }

        /// Returns the number of committed records before the reader's positions.
        long count() {
            return count.get();
        }
    }

    @Override
    public void close() {
        producers.forEach(producer -> producer.close(Duration.ZERO));
        producers.clear();
    }
}
