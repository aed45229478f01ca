// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.schema.decode.SchemaDecoder;
import dev.weir.broker.service.schema.decode.SchemaDecoders;
import dev.weir.client.FetchedBatch;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;
import dev.weir.time.Clock;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/// Tails a topic for the console's live view. Each poll returns a limited number of new records
/// that match a filter, and a count of the further matches. While the schema registry is
/// unavailable, it continues without decoding. Not thread-safe.
final class TopicTail implements AutoCloseable {

    /// After a schema could not be loaded, no load delays the tail for this time.
    private static final long LOAD_PAUSE_MS = 10_000;

    private static final ReaderConfig READER_CONFIG =
            new ReaderConfig(512 * 1024, 256 * 1024).withSkipCorrupt(true);

    private final String topic;
    private final RecordMatcher filter;
    private final Reader reader;
    private final SchemaDecoders decoders;
    private final SchemaDecoder decoder;

    /// The next offset of each partition.
    private final TreeMap<Integer, Long> positions = new TreeMap<>();

    private long nextLoadMs = Long.MIN_VALUE;

    /// The records to tail.
    ///
    /// @param partition the partition number, or an empty string for all partitions
    record Request(RequestContext caller, String topic, String partition, FilterSpec filter) {}

    private TopicTail(
            Request request, RecordMatcher filter, Reader reader, SchemaDecoders decoders) {
        this.topic = request.topic;
        this.decoders = decoders;
        this.decoder = decoders.open(request.caller);
        this.filter = filter;
        this.reader = reader;
    }

    /// Starts tailing.
    ///
    /// @param resumePositions the offsets to resume at, in the format of [#positions]; other
    ///   partitions start at their end
    /// @param hasLeader tests whether the partition with a given number has a leader
    /// @param memory is charged for the compiled filter until [#close]
    /// @throws ApiException if the filter or the partition is invalid, or if `memory` is exhausted
    static TopicTail open(
            WeirClient client,
            Request request,
            String resumePositions,
            IntPredicate hasLeader,
            MemoryBudget memory,
            SchemaDecoders decoders) {
        var filter = RecordMatcher.compile(request.filter, memory);
        try {
            return openCompiled(client, request, resumePositions, hasLeader, filter, decoders);
        } catch (RuntimeException e) {
            filter.release();
            throw e;
        }
    }

    private static TopicTail openCompiled(
            WeirClient client,
            Request request,
            String resumePositions,
            IntPredicate hasLeader,
            RecordMatcher filter,
            SchemaDecoders decoders) {
        var partitions =
                client.admin().partitionsFor(request.topic).stream()
                        .filter(
                                each ->
                                        request.partition.isEmpty()
                                                || request.partition.equals(
                                                        String.valueOf(each.partition())))
                        .toList();
        if (partitions.isEmpty()) {
            throw new ApiException(
                    ApiError.badField(
                            "partition",
                            "topic " + request.topic + " has no partition " + request.partition));
        }
        var tail = new TopicTail(request, filter, client.reader(READER_CONFIG), decoders);
        try {
            tail.assignPartitions(partitions, resumePositions, hasLeader);
        } catch (RuntimeException e) {
            tail.close();
            throw e;
        }
        return tail;
    }

    private void assignPartitions(
            List<TopicPartition> partitions, String resumePositions, IntPredicate hasLeader) {
        for (var position : resumePositions.split(",", -1)) {
            if (position.matches("\\d{1,9}:\\d{1,18}")) {
                var parts = position.split(":", 2);
                positions.put(Integer.parseInt(parts[0]), Long.parseLong(parts[1]));
            }
        }
        var partitionIds = partitions.stream().map(TopicPartition::partition).toList();
        positions.keySet().retainAll(partitionIds);
        var withoutPosition =
                partitions.stream()
                        .filter(each -> !positions.containsKey(each.partition()))
                        .toList();
        var online = new ArrayList<TopicPartition>();
        for (var partition : withoutPosition) {
            if (hasLeader.test(partition.partition())) {
                online.add(partition);
            } else {
                // Fetching the end offset would block. The reader starts once there is a leader
                // again.
                reader.assign(partition, StartPosition.LATEST);
            }
        }
        // The last stable offset, so that an open transaction appears when it commits.
        online.forEach(
                each ->
                        positions.put(
                                each.partition(), reader.offsetFor(each, StartPosition.LATEST)));
        positions.forEach(
                (number, offset) ->
                        reader.assign(new TopicPartition(topic, number), StartPosition.at(offset)));
    }

    /// Returns the next offset of each partition, for example `0:17,1:42`.
    String positions() {
        return positions.entrySet().stream()
                .map(position -> position.getKey() + ":" + position.getValue())
                .collect(Collectors.joining(","));
    }

    /// Reads for `timeoutMs`, or longer while schemas load, and returns [TailEvent#toJson].
    ///
    /// @param filterThreads filters and decodes, because a virtual thread would not be preempted
    Optional<String> poll(long timeoutMs, Executor filterThreads) {
        long endMs = Clock.SYSTEM.monotonicMs() + timeoutMs;
        var event = new TailEvent(filter, decoder);
        for (long remainingMs = timeoutMs;
                remainingMs > 0;
                remainingMs = endMs - Clock.SYSTEM.monotonicMs()) {
            reader.pollBatch(Duration.ofMillis(remainingMs))
                    .ifPresent(batch -> addBatch(batch, event, filterThreads));
        }
        return event.toJson();
    }

    private void addBatch(FetchedBatch fetched, TailEvent event, Executor filterThreads) {
        long endOffset = fetched.batch().nextOffset();
        positions.merge(fetched.partition().partition(), endOffset, Math::max);
        decoder.lookups().clear();
        long offset = fetched.fromOffset();
        while (offset < endOffset) {
            long fromOffset = offset;
            offset =
                    CompletableFuture.supplyAsync(
                                    () -> addRecords(fetched, fromOffset, event), filterThreads)
                            .join();
            if (offset < endOffset) {
                loadMissingSchema();
            }
        }
    }

    /// Returns the offset of the first record that must wait for its schema, or the batch's end.
    private long addRecords(FetchedBatch fetched, long fromOffset, TailEvent event) {
        int partition = fetched.partition().partition();
        var filterScope = decoders.filterScope(filter.usedParts());
        boolean canLoad = Clock.SYSTEM.monotonicMs() >= nextLoadMs;
        try (var records = RecordReader.open(fetched.batch())) {
            while (records.hasNext()) {
                var record = records.next();
                if (record.offset() >= fromOffset
                        && !event.tryAdd(partition, record, filterScope, canLoad)) {
                    return record.offset();
                }
            }
        } catch (RecordFormatException corrupt) {
            // Skip the rest of the corrupt batch and keep tailing.
        }
        return fetched.batch().nextOffset();
    }

    private void loadMissingSchema() {
        try {
            var _ = decoder.lookups().loadMissing().join();
        } catch (CompletionException unavailable) {
            nextLoadMs = Clock.SYSTEM.monotonicMs() + LOAD_PAUSE_MS;
        }
    }

    @Override
    public void close() {
        filter.release();
        reader.close();
    }
}
