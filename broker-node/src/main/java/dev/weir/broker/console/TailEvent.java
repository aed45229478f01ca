// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;

import dev.weir.api.v1.SearchResponse;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.fetch.model.FilterCounts;
import dev.weir.broker.service.fetch.model.RecordCopies;
import dev.weir.broker.service.fetch.model.RecordSelector;
import dev.weir.broker.service.fetch.model.TimeRange;
import dev.weir.broker.service.fetch.wire.RecordProtos;
import dev.weir.broker.service.schema.decode.DecodeScope;
import dev.weir.broker.service.schema.decode.SchemaDecoder;
import dev.weir.record.Record;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Collects one event of a [TopicTail]: the first records that match its filter, decoded with their
/// schemas, and the counts of the other records. Not thread-safe.
final class TailEvent {

    /// Further matches are only counted.
    private static final int MAX_RECORDS = 50;

    private static final int MAX_VALUE_BYTES = 2_000;

    /// The cost of loading a schema, which limits an event to 200 loads.
    private static final long LOAD_STEPS = RecordSelector.MAX_REQUEST_STEPS / 200;

    private static final JsonFormat.Printer PRINTER =
            JsonFormat.printer().omittingInsignificantWhitespace();

    private final RecordSelector selector;
    private final SchemaDecoder decoder;
    private final Map<Integer, SearchResponse.Builder> found = new TreeMap<>();
    private int matches;

    /// Records that were not tested, because earlier ones took all the work of this event.
    private int skipped;

    private boolean hasUndecoded;

    TailEvent(RecordMatcher filter, SchemaDecoder decoder) {
        this.selector = new RecordSelector(filter, TimeRange.ALL);
        this.decoder = decoder;
    }

    /// Adds or counts a record. Returns false if the decoder's missing schema must be loaded first.
    ///
    /// @param filterScope the parts to decode for the filter
    /// @param canLoad if false, a record with a missing schema is added as it is stored or, if the
    ///   filter needs the schema, counted as undecodable
    boolean tryAdd(int partition, Record record, DecodeScope filterScope, boolean canLoad) {
        if (selector.isExhausted()) {
            skipped++;
            return true;
        }
        var scope = matches < MAX_RECORDS ? DecodeScope.ALL : filterScope;
        if (!decoder.isReady(record, scope)) {
            if (canLoad) {
                selector.addSteps(LOAD_STEPS);
                return false;
            }
            hasUndecoded = true;
            scope = filterScope;
            if (!decoder.isReady(record, scope)) {
                selector.countUndecodable(1);
                return true;
            }
        }
        // The duration of a load does not count, or one slow load would skip the following records.
        var _ = decoder.lookups().takeSteps();
        if (selector.select(record, decoder.decode(record, filterScope))) {
            addMatch(partition, record, scope);
        }
        selector.addSteps(decoder.takeSteps());
        return true;
    }

    private void addMatch(int partition, Record record, DecodeScope scope) {
        matches++;
        if (matches <= MAX_RECORDS) {
            var preview =
                    RecordCopies.preview(record, decoder.decode(record, scope), MAX_VALUE_BYTES);
            found.computeIfAbsent(partition, _ -> SearchResponse.newBuilder())
                    .addRecords(RecordProtos.of(preview));
        }
    }

    /// Returns `{"partitions":[{"partition":0,"found":SearchResponse}],"more":0,"skipped":0}`, with
    /// the further fields `filterCounts` and, if a schema was unavailable, `undecoded`. Returns
    /// empty if there are no matches and all counts are 0.
    Optional<String> toJson() {
        var filterCounts = selector.counts();
        if (found.isEmpty() && skipped == 0 && filterCounts.equals(FilterCounts.ZERO)) {
            return Optional.empty();
        }
        var partitions =
                found.entrySet().stream().map(TailEvent::json).collect(Collectors.joining(","));
        return Optional.of(
                "{\"partitions\":[%s],\"more\":%s,\"skipped\":%s,\"filterCounts\":%s%s}"
                        .formatted(
                                partitions,
                                Math.max(0, matches - MAX_RECORDS),
                                skipped,
                                FilterParameters.json(filterCounts),
                                hasUndecoded ? ",\"undecoded\":true" : ""));
    }

    private static String json(Map.Entry<Integer, SearchResponse.Builder> partition) {
        try {
            return "{\"partition\":%s,\"found\":%s}"
                    .formatted(partition.getKey(), PRINTER.print(partition.getValue()));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("cannot convert a SearchResponse to JSON", e);
        }
    }
}
