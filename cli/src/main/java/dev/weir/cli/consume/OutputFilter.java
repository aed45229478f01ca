// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.consume;

import dev.weir.api.v1.DecodedRecord;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.SchemaRecordDecoder;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import java.io.PrintWriter;
import java.util.Iterator;
import java.util.List;

/// Decides which records `weir consume` writes, and reports those that its filter cannot evaluate.
///
/// A consumer group commits past the records that are not written, so a member writes such a record
/// with a warning. Without a group, the record is left out and counted, as in a search.
///
/// Not thread-safe.
final class OutputFilter {

    private final FilterCompiler.Compiled filter;
    private final SchemaRecordDecoder decoder;
    private final boolean isGroupMember;
    private final PrintWriter err;
    private long inapplicable;
    private long undecodable;
    private long tooExpensive;

    /// @param groupTopic the topic if the command consumes as a member of a group, and otherwise
    ///   null
    OutputFilter(
            FilterCompiler.Compiled filter,
            WeirClient client,
            @Nullable String groupTopic,
            PrintWriter err) {
        this.filter = filter;
        this.decoder =
                SchemaRecordDecoder.forFilter(
                        client, filter.readsKey(), filter.readsValue(), groupTopic);
        this.isGroupMember = groupTopic != null;
        this.err = err;
    }

    /// Returns the decoded data that [#accepts] needs for each record.
    Iterator<DecodedRecord> decode(List<ConsumerRecord> records) {
        return decoder.decode(records.stream().map(ConsumerRecord::record).toList());
    }

    /// Returns whether to write a record.
    boolean accepts(ConsumerRecord record, DecodedRecord decoded) {
        return switch (filter.test().apply(record.record(), decoded)) {
            case MATCH -> true;
            case NO_MATCH -> false;
            case INAPPLICABLE -> {
                inapplicable++;
                yield acceptsUnevaluated(record, "has a field of another type");
            }
            case UNDECODABLE -> {
                undecodable++;
                yield acceptsUnevaluated(record, "could not be decoded");
            }
            case TOO_EXPENSIVE -> {
                tooExpensive++;
                yield acceptsUnevaluated(record, "exceeded the cost limit");
            }
        };
    }

    private boolean acceptsUnevaluated(ConsumerRecord record, String problem) {
        if (isGroupMember) {
            err.printf(
                    "warning: %s offset %d %s, so it is written although it may not match%n",
                    record.partition(), record.offset(), problem);
            err.flush();
        }
        return isGroupMember;
    }

    /// Prints the numbers of records that were not evaluated, unless there were none.
    void printCounts() {
        if (inapplicable + undecodable + tooExpensive > 0) {
            err.printf(
                    "records that the filter could not evaluate: %d had %s, %d could not be"
                            + " decoded, %d exceeded the cost limit%n",
                    inapplicable,
                    isGroupMember ? "a field of another type" : "a missing field or another type",
                    undecodable,
                    tooExpensive);
            err.flush();
        }
    }
}
