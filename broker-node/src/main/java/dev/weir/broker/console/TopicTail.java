// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;

import dev.weir.api.v1.SearchResponse;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.fetch.model.FilterCounts;
import dev.weir.broker.service.fetch.model.RecordCopies;
import dev.weir.broker.service.fetch.model.RecordSelector;
import dev.weir.broker.service.fetch.model.TimeRange;
import dev.weir.broker.service.fetch.wire.RecordProtos;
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
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/// Tails a topic for the console's live view. Each poll returns a limited number of new records
/// that match a filter, and a count of the further matches. Not thread-safe.
final class TopicTail implements AutoCloseable {

    /// Further matches are only counted.
    private static final int MAX_RECORDS_PER_EVENT = 50;

    private static final int MAX_VALUE_BYTES = 2_000;

    private static final ReaderConfig READER_CONFIG =
            new ReaderConfig(512 * 1024, 256 * 1024).withSkipCorrupt(true);

    private static final JsonFormat.Printer PRINTER =
            JsonFormat.printer().omittingInsignificantWhitespace();

    private final String topic;
    private final RecordMatcher filter;
    private final Reader reader;

    /// The next offset of each partition.
    private final TreeMap<Integer, Long> positions = new TreeMap<>();

    /// Counts of the event that is being collected.
    private static final class Counts {
        final RecordSelector selector;
        int matches;

        /// Records that were not tested, because earlier ones took all the work of this event.
        int skipped;

        Counts(RecordMatcher filter) {
            selector = new RecordSelector(filter, TimeRange.ALL);
        }
    }

    /// The records to tail.
    ///
    /// @param partition the partition number, or an empty string for all partitions
    record Request(String topic, String partition, FilterSpec filter) {}

    private TopicTail(String topic, RecordMatcher filter, Reader reader) {
        this.topic = topic;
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
            MemoryBudget memory) {
        var filter = RecordMatcher.compile(request.filter, memory);
        try {
            return openCompiled(client, request, resumePositions, hasLeader, filter);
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
            RecordMatcher filter) {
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
        var tail = new TopicTail(request.topic, filter, client.reader(READER_CONFIG));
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

    /// Reads for `timeoutMs` and returns the matches as JSON:
    /// `{"partitions":[{"partition":0,"found":SearchResponse}],"more":0,"skipped":0}`, with the
    /// further field `filterCounts`. Returns empty if there are no matches and all counts are 0.
    ///
    /// @param filterThreads evaluates the filter, because a virtual thread would not be preempted
    Optional<String> poll(long timeoutMs, Executor filterThreads) {
        long endMs = Clock.SYSTEM.monotonicMs() + timeoutMs;
        var found = new TreeMap<Integer, SearchResponse.Builder>();
        var counts = new Counts(filter);
        for (long remainingMs = timeoutMs;
                remainingMs > 0;
                remainingMs = endMs - Clock.SYSTEM.monotonicMs()) {
            var batch = reader.pollBatch(Duration.ofMillis(remainingMs));
            batch.ifPresent(
                    each ->
                            CompletableFuture.runAsync(
                                            () -> collectMatches(each, found, counts),
                                            filterThreads)
                                    .join());
        }
        var filterCounts = counts.selector.counts();
        if (found.isEmpty() && counts.skipped == 0 && filterCounts.equals(FilterCounts.ZERO)) {
            return Optional.empty();
        }
        var partitions = new ArrayList<String>();
        found.forEach(
                (partition, records) ->
                        partitions.add(
                                "{\"partition\":"
                                        + partition
                                        + ",\"found\":"
                                        + json(records)
                                        + "}"));
        return Optional.of(
                "{\"partitions\":["
                        + String.join(",", partitions)
                        + "],\"more\":"
                        + Math.max(0, counts.matches - MAX_RECORDS_PER_EVENT)
                        + ",\"skipped\":"
                        + counts.skipped
                        + ",\"filterCounts\":"
                        + FilterParameters.json(filterCounts)
                        + "}");
    }

    private void collectMatches(
            FetchedBatch fetched, Map<Integer, SearchResponse.Builder> found, Counts counts) {
        int partition = fetched.partition().partition();
        var batch = fetched.batch();
        positions.merge(partition, batch.nextOffset(), Math::max);
        try (var records = RecordReader.open(batch)) {
            while (records.hasNext()) {
                var record = records.next();
                if (record.offset() < fetched.fromOffset()) {
                    continue;
                }
                if (counts.selector.isExhausted()) {
                    counts.skipped++;
                } else if (counts.selector.select(record)) {
                    counts.matches++;
                    if (counts.matches <= MAX_RECORDS_PER_EVENT) {
                        found.computeIfAbsent(partition, _ -> SearchResponse.newBuilder())
                                .addRecords(
                                        RecordProtos.of(
                                                RecordCopies.preview(record, MAX_VALUE_BYTES)));
                    }
                }
            }
        } catch (RecordFormatException corrupt) {
            // Skip the rest of the corrupt batch and keep tailing.
        }
    }

    private static String json(SearchResponse.Builder records) {
        try {
            return PRINTER.print(records);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("cannot convert a SearchResponse to JSON", e);
        }
    }

    @Override
    public void close() {
        filter.release();
        reader.close();
    }
}
