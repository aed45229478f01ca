// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.produce;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.EncodeRequest;
import dev.weir.api.v1.EncodeResponse;
import dev.weir.api.v1.NewRecord;
import dev.weir.cli.command.CliErrorHandler;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.ProducerRecord;
import dev.weir.client.Schemas;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/// Encodes the JSON input of `weir produce` with registered schemas, by sending it to a node in
/// batches. Without a schema, it passes each record on at once.
///
/// If a record is invalid, all earlier records are passed on first, so that the user can continue
/// at that line. Not thread-safe.
final class RecordEncoder {
    private static final int MAX_PENDING_RECORDS = 10_000;
    private static final int MAX_PENDING_BYTES = 256 << 10;

    private final Schemas schemas;
    private final EncodeRequest selectors;
    private final LongFunction<String> locations;
    private final Consumer<ProducerRecord> output;
    private final List<ProducerRecord> pending = new ArrayList<>();
    private long pendingBytes;
    private long encodedCount;

    /// Creates an encoder, and checks that its schemas exist.
    ///
    /// @param selectors a request without records
    /// @param locations describes a record by its number, which starts at 1
    RecordEncoder(
            Schemas schemas,
            EncodeRequest selectors,
            LongFunction<String> locations,
            Consumer<ProducerRecord> output) {
        this.schemas = schemas;
        this.selectors = selectors;
        this.locations = locations;
        this.output = output;
        if (hasSchema()) {
            var _ = schemas.encode(selectors);
        }
    }

    private boolean hasSchema() {
        return selectors.hasKeySchema() || selectors.hasValueSchema();
    }

    /// Adds a record, which may wait for [#flush].
    void add(ProducerRecord record) {
        if (!hasSchema()) {
            output.accept(record);
            return;
        }
        pending.add(record);
        pendingBytes += length(record.key()) + length(record.value());
        if (pending.size() == MAX_PENDING_RECORDS || pendingBytes >= MAX_PENDING_BYTES) {
            flush();
        }
    }

    /// Returns whether records wait for [#flush].
    boolean hasPending() {
        return !pending.isEmpty();
    }

    /// Encodes the waiting records and passes them on.
    ///
    /// @throws CommandFailedException if one cannot be encoded; it and the later ones are dropped
    void flush() {
        if (hasPending()) {
            var records = List.copyOf(pending);
            pending.clear();
            pendingBytes = 0;
            encode(records);
        }
    }

    private void encode(List<ProducerRecord> records) {
        var request = selectors.toBuilder();
        records.forEach(each -> request.addRecords(toMessage(each)));
        EncodeResponse response;
        try {
            response = schemas.encode(request.build());
        } catch (ClientException e) {
            boolean dependsOnRecords =
                    e.reason().equals(ErrorReasons.INVALID_RECORD)
                            || e.reason().equals(ErrorReasons.MESSAGE_TOO_LARGE);
            if (!dependsOnRecords || records.size() == 1) {
                var cause = CliErrorHandler.describe(e).replaceFirst("^record 0 is invalid: ", "");
                throw new CommandFailedException(
                        locations.apply(encodedCount + 1) + ": " + cause, e);
            }
            encode(records.subList(0, records.size() / 2));
            encode(records.subList(records.size() / 2, records.size()));
            return;
        }
        for (int i = 0; i < records.size(); i++) {
            output.accept(withData(records.get(i), response.getRecords(i)));
            encodedCount++;
        }
    }

    private static NewRecord toMessage(ProducerRecord record) {
        var message = NewRecord.newBuilder();
        Optional.ofNullable(record.key()).map(ByteString::copyFrom).ifPresent(message::setKey);
        Optional.ofNullable(record.value()).map(ByteString::copyFrom).ifPresent(message::setValue);
        return message.build();
    }

    private static ProducerRecord withData(ProducerRecord record, NewRecord data) {
        return new ProducerRecord(
                record.topic(),
                record.partition(),
                data.hasKey() ? data.getKey().toByteArray() : null,
                data.hasValue() ? data.getValue().toByteArray() : null,
                record.headers(),
                record.timestampMs());
    }

    private static long length(byte @Nullable [] data) {
        return data == null ? 0 : data.length;
    }
}
