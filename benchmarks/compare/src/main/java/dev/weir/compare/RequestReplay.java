// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ProduceRequest;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Sends the same produce requests at the same times, however fast the nodes respond.
///
/// A real producer sends smaller and more frequent requests to a faster node, which hides a part of
/// what that node saves. These requests resemble those of the keyed load: each has one record of 1
/// kB for each of three partitions, which take turns. Not thread-safe.
final class RequestReplay {
    static final int REQUESTS_PER_SECOND = 600;
    static final int RECORDS_PER_REQUEST = 3;

    /// Keeps a partition within the five pending batches of an idempotent producer. Only nodes that
    /// cannot keep up delay a request.
    private static final int MAX_IN_FLIGHT = 40;

    private static final int KEY_BYTES = 15;
    private static final int VALUE_BYTES = 1_000;

    /// A connection to a node, and the partitions that the node leads.
    record Leader(RawKafkaConnection connection, List<Integer> partitions) {}

    private final String topic;
    private final long producerId;
    private final List<Leader> leaders;
    private final boolean checksResponses;
    private final Map<Integer, Integer> sequences = new HashMap<>();
    private final Semaphore window = new Semaphore(MAX_IN_FLIGHT);
    private long sentRecords;

    /// @param checksResponses false for servers whose responses are not Kafka's
    RequestReplay(String topic, long producerId, List<Leader> leaders, boolean checksResponses) {
        this.topic = topic;
        this.producerId = producerId;
        this.leaders = leaders;
        this.checksResponses = checksResponses;
    }

    /// Writes a record to each partition, with retries until the new topic accepts it.
    void awaitPartitions() throws IOException, ExecutionException {
        for (var leader : leaders) {
            leader.connection().call(request(leader.partitions()));
        }
    }

    long sentRecords() {
        return sentRecords;
    }

    /// Sends requests for `duration`, and returns the microseconds from each request's scheduled
    /// time to its response.
    ///
    /// @throws ExecutionException if a request has failed
    Histogram run(Duration duration) throws IOException, ExecutionException, InterruptedException {
        var latencies = new ConcurrentHistogram(TimeUnit.MINUTES.toMicros(10), 3);
        long count = duration.toSeconds() * REQUESTS_PER_SECOND;
        long startNs = System.nanoTime();
        var threads = Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory());
        try {
            var receivers =
                    leaders.stream()
                            .map(each -> threads.submit(receiver(each, count, startNs, latencies)))
                            .toList();
            for (long number = 0; number < count; number++) {
                var leader = leaders.get((int) (number % leaders.size()));
                var partitions = new ArrayList<>(leader.partitions());
                Collections.rotate(
                        partitions, (int) (number / leaders.size()) * RECORDS_PER_REQUEST);
                var request = request(partitions.subList(0, RECORDS_PER_REQUEST));
                while (dueNs(startNs, number) - System.nanoTime() > 0) {
                    LockSupport.parkNanos(dueNs(startNs, number) - System.nanoTime());
                }
                while (!window.tryAcquire(1, TimeUnit.SECONDS)) {
                    rethrowFailure(receivers);
                }
                leader.connection().send(request);
            }
            for (var receiver : receivers) {
                receiver.get();
            }
        } finally {
            threads.shutdownNow();
        }
        return latencies;
    }

    private static void rethrowFailure(List<Future<Histogram>> receivers)
            throws ExecutionException, InterruptedException {
        for (var receiver : receivers) {
            if (receiver.isDone()) {
                receiver.get();
            }
        }
    }

    private Callable<Histogram> receiver(
            Leader leader, long count, long startNs, Histogram latencies) {
        return () -> {
            for (long number = leaders.indexOf(leader); number < count; number += leaders.size()) {
                var response = leader.connection().readFrame();
                window.release();
                long elapsedNs = System.nanoTime() - dueNs(startNs, number);
                latencies.recordValue(TimeUnit.NANOSECONDS.toMicros(elapsedNs));
                if (checksResponses) {
                    RawKafkaConnection.checkProduceResponse(response);
                }
            }
            return latencies;
        };
    }

    private static long dueNs(long startNs, long number) {
        return startNs + TimeUnit.SECONDS.toNanos(number) / REQUESTS_PER_SECOND;
    }

    private ProduceRequest request(List<Integer> partitions) {
        sentRecords += partitions.size();
        return RawKafkaConnection.produceRequest(
                topic, partitions.stream().map(this::batch).toList());
    }

    private PartitionProduceData batch(int partition) {
        int sequence = sequences.merge(partition, 1, Integer::sum) - 1;
        var record =
                new SimpleRecord(
                        System.currentTimeMillis(),
                        ByteBuffer.allocate(KEY_BYTES),
                        ByteBuffer.allocate(VALUE_BYTES));
        return new PartitionProduceData()
                .setIndex(partition)
                .setRecords(
                        MemoryRecords.withIdempotentRecords(
                                Compression.NONE, producerId, (short) 0, sequence, record));
    }
}
