// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.consume;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.api.v1.DecodedData;
import dev.weir.api.v1.DecodedRecord;
import dev.weir.client.SchemaRecordDecoder;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.common.text.TextEscaper;
import dev.weir.record.Record;

import org.jspecify.annotations.Nullable;

import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;

/// Implements `--decode`, which replaces each key and value that has a schema with its JSON. Data
/// that cannot be decoded stays unchanged, with a warning, so that no record is missing from the
/// output. Not thread-safe.
public final class OutputDecoder {

    /// The help text of the option.
    public static final String DESCRIPTION =
            "Write Avro, Protobuf and JSON Schema keys and values as JSON, using the schema"
                    + " registry.";

    /// Binary data without a schema can cause a warning for every record.
    private static final int MAX_WARNINGS = 10;

    private final SchemaRecordDecoder decoder;
    private final boolean isEnabled;
    private final PrintWriter err;
    private long failures;

    /// @param isEnabled false to leave all records unchanged
    public OutputDecoder(WeirClient client, boolean isEnabled, PrintWriter err) {
        this.decoder = SchemaRecordDecoder.of(client);
        this.isEnabled = isEnabled;
        this.err = err;
    }

    /// Returns the records to write. The iterator blocks and fails as in
    /// [SchemaRecordDecoder#decode].
    public Iterator<Record> decode(TopicPartition partition, List<Record> records) {
        if (!isEnabled) {
            return records.iterator();
        }
        var results = decoder.decode(records);
        return records.stream().map(each -> replace(partition, each, results.next())).iterator();
    }

    private Record replace(TopicPartition partition, Record record, DecodedRecord decoded) {
        warnIfFailed(partition, record, "key", decoded.getKey());
        warnIfFailed(partition, record, "value", decoded.getValue());
        return new Record(
                record.offset(),
                record.timestampMs(),
                jsonOr(decoded.getKey(), record.key()),
                jsonOr(decoded.getValue(), record.value()),
                record.headers());
    }

    private static @Nullable ByteBuffer jsonOr(DecodedData data, @Nullable ByteBuffer raw) {
        return data.hasJson() ? ByteBuffer.wrap(data.getJson().getBytes(UTF_8)) : raw;
    }

    private void warnIfFailed(
            TopicPartition partition, Record record, String part, DecodedData data) {
        if (data.hasError() && ++failures <= MAX_WARNINGS) {
            err.printf(
                    "warning: the %s of %s offset %d is written as stored: %s%s%n",
                    part,
                    partition,
                    record.offset(),
                    TextEscaper.controls(data.getError()),
                    failures == MAX_WARNINGS ? " (further warnings are omitted)" : "");
            err.flush();
        }
    }
}
