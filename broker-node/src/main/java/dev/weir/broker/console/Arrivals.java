// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;

import dev.weir.api.v1.SearchResponse;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.fetch.RecordFilter;
import dev.weir.broker.net.RecordMessages;
import dev.weir.client.FetchedBatch;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;
import dev.weir.turns.StreamTimers;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/// The records of a topic as they come, for somebody who watches: those that match, and of many at
/// once only some, with how many there were. One thread.
final class Arrivals implements AutoCloseable {

    /// What a person sees go by in one step.
    private static final int SHOWN_MAX = 50;

    private static final int VALUE_BYTES_MAX = 2_000;

    private static final ReaderConfig READING =
            new ReaderConfig(512 * 1024, 256 * 1024).withSkipCorrupt(true);

    private static final JsonFormat.Printer PRINTER =
            JsonFormat.printer().omittingInsignificantWhitespace();

    private final String topic;
    private final RecordFilter filter;
    private final Reader reader;

    /// The next offset of each partition.
    private final TreeMap<Integer, Long> places = new TreeMap<>();

    /// Counts of the event that is being collected.
    private static final class Counts {
        int matches;

        /// Records that were not tested, because they exceeded the limit on filter steps.
        int skipped;

        long steps;
    }

    /// @param partition its number; empty: all
    /// @param filter as in `SearchRequest`
    record Wanted(String topic, String partition, String filter) {}

    private Arrivals(String topic, RecordFilter filter, Reader reader) {
        this.topic = topic;
        this.filter = filter;
        this.reader = reader;
    }

    /// @param after places where reading goes on, as [#places] gives them; partitions that it does
    ///   not have begin at their end
    /// @param hasLeader by partition number
    /// @throws ApiException what was asked for cannot be
    static Arrivals open(WeirClient client, Wanted wanted, String after, IntPredicate hasLeader) {
        var filter = RecordFilter.of(wanted.filter);
        var partitions =
                client.admin().partitionsOf(wanted.topic).stream()
                        .filter(
                                each ->
                                        wanted.partition.isEmpty()
                                                || wanted.partition.equals(
                                                        String.valueOf(each.partition())))
                        .toList();
        if (partitions.isEmpty()) {
            throw new ApiException(
                    ApiError.badField("partition", wanted.topic + " has no " + wanted.partition));
        }
        var arrivals = new Arrivals(wanted.topic, filter, client.reader(READING));
        try {
            arrivals.begin(partitions, after, hasLeader);
        } catch (RuntimeException e) {
            arrivals.close();
            throw e;
        }
        return arrivals;
    }

    private void begin(List<TopicPartition> partitions, String after, IntPredicate hasLeader) {
        for (var place : after.split(",", -1)) {
            if (place.matches("\\d{1,9}:\\d{1,18}")) {
                var parts = place.split(":", 2);
                places.put(Integer.parseInt(parts[0]), Long.parseLong(parts[1]));
            }
        }
        var known = partitions.stream().map(TopicPartition::partition).toList();
        places.keySet().retainAll(known);
        var unknown =
                partitions.stream().filter(each -> !places.containsKey(each.partition())).toList();
        var online = new ArrayList<TopicPartition>();
        for (var partition : unknown) {
            if (hasLeader.test(partition.partition())) {
                online.add(partition);
            } else {
                // Asking for its end would block. The reader starts when there is a leader again.
                reader.assign(partition, StartPosition.LATEST);
            }
        }
        reader.endOffsets(online).forEach((each, end) -> places.put(each.partition(), end));
        places.forEach(
                (number, offset) ->
                        reader.assign(new TopicPartition(topic, number), StartPosition.at(offset)));
    }

    /// `0:17,1:42`.
    String places() {
        return places.entrySet().stream()
                .map(place -> place.getKey() + ":" + place.getValue())
                .collect(Collectors.joining(","));
    }

    /// What came in this time, as JSON:
    /// `{"partitions":[{"partition":0,"found":SearchResponse}],"more":0,"skipped":0}`; empty if
    /// nothing did.
    Optional<String> next(long withinMs) {
        long endMs = StreamTimers.nowMs() + withinMs;
        var found = new TreeMap<Integer, SearchResponse.Builder>();
        var count = new Counts();
        for (long leftMs = withinMs; leftMs > 0; leftMs = endMs - StreamTimers.nowMs()) {
            var batch = reader.pollBatch(Duration.ofMillis(leftMs));
            batch.ifPresent(each -> take(each, found, count));
        }
        if (found.isEmpty() && count.skipped == 0) {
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
                        + Math.max(0, count.matches - SHOWN_MAX)
                        + ",\"skipped\":"
                        + count.skipped
                        + "}");
    }

    private void take(
            FetchedBatch fetched, Map<Integer, SearchResponse.Builder> found, Counts count) {
        int partition = fetched.partition().partition();
        var batch = fetched.batch();
        places.merge(partition, batch.nextOffset(), Math::max);
        try (var records = RecordReader.open(batch)) {
            while (records.hasNext()) {
                var record = records.next();
                if (record.offset() < fetched.fromOffset()) {
                    continue;
                }
                var result =
                        count.steps > RecordFilter.RECORD_STEPS_MAX
                                ? RecordFilter.Result.SKIPPED
                                : filter.test(record);
                count.steps += filter.steps(record);
                if (result == RecordFilter.Result.SKIPPED) {
                    count.skipped++;
                } else if (result == RecordFilter.Result.MATCH) {
                    count.matches++;
                    if (count.matches <= SHOWN_MAX) {
                        found.computeIfAbsent(partition, _ -> SearchResponse.newBuilder())
                                .addRecords(RecordMessages.preview(record, VALUE_BYTES_MAX));
                    }
                }
            }
        } catch (RecordFormatException damaged) {
            // Who watches wants the next ones.
        }
    }

    private static String json(SearchResponse.Builder records) {
        try {
            return PRINTER.print(records);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("a message of ours has no JSON form", e);
        }
    }

    @Override
    public void close() {
        reader.close();
    }
}
