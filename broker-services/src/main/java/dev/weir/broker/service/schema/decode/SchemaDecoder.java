// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.decode;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.schema.model.ResolvedSchema;
import dev.weir.broker.service.schema.model.SchemaEnvelope;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaWorkMemory;
import dev.weir.record.Record;
import dev.weir.schema.InvalidDataException;
import dev.weir.schema.WorkBudget;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;

/// Converts keys and values in Confluent's wire format to JSON, for one call or stream.
///
/// A reader calls [#isReady] and then [#decode] for each record. If a record is not ready, the
/// reader must stop before it and load its schema through [#lookups]. An unavailable registry thus
/// never affects a record's result. Invalid data and unknown schemas give an error for that part,
/// so that the reader can always advance.
///
/// Not thread-safe. Decoding a large record can take seconds, so it must run on a thread pool.
public final class SchemaDecoder {

    /// The limit on a key and on its JSON. With the value's limit, it stays below the 4 MiB that
    /// gRPC clients accept by default.
    public static final int MAX_KEY_BYTES = 512 << 10;

    private static final int MAX_VALUE_BYTES = 3 << 20;

    /// A key or value that names a schema.
    private record Part(SchemaLookups.Query query, ByteBuffer payload) {}

    private final SchemaLookups lookups;
    private long steps;

    SchemaDecoder(SchemaLookups lookups) {
        this.lookups = lookups;
    }

    public SchemaLookups lookups() {
        return lookups;
    }

    /// Returns whether the record can be decoded without waiting for the registry.
    public boolean isReady(Record record, DecodeScope scope) {
        return isResolved(key(record, scope)) && isResolved(value(record, scope));
    }

    /// Decodes the record for which [#isReady] has just returned true.
    ///
    /// @throws ApiException a retriable error if the JVM has reclaimed the schema since then, or if
    ///   memory is short. A stream can then stop before the record, as if it were not ready
    public DecodedParts decode(Record record, DecodeScope scope) {
        var key = decodePart(key(record, scope), MAX_KEY_BYTES);
        var value = decodePart(value(record, scope), MAX_VALUE_BYTES);
        return key == null && value == null ? DecodedParts.NONE : new DecodedParts(key, value);
    }

    /// Returns the cost of decoding and loading since the previous call, in the steps of record
    /// filters.
    public long takeSteps() {
        long taken = steps + lookups.takeSteps();
        steps = 0;
        return taken;
    }

    private boolean isResolved(@Nullable Part part) {
        return part == null || lookups.tryFind(part.query);
    }

    private static @Nullable Part key(Record record, DecodeScope scope) {
        return scope.hasKey() && record.key() != null
                ? part(
                        SchemaEnvelope.parse(
                                record.key(), record.headers(), SchemaEnvelope.KEY_HEADER),
                        scope,
                        "-key")
                : null;
    }

    private static @Nullable Part value(Record record, DecodeScope scope) {
        return scope.hasValue() && record.value() != null
                ? part(
                        SchemaEnvelope.parse(
                                record.value(), record.headers(), SchemaEnvelope.VALUE_HEADER),
                        scope,
                        "-value")
                : null;
    }

    private static @Nullable Part part(
            @Nullable SchemaEnvelope envelope, DecodeScope scope, String subjectSuffix) {
        // Ids start at 1. Small 64-bit integers, which are common as keys, look like the id 0.
        if (envelope == null || (envelope.schema() instanceof SchemaKey.Id(int id) && id <= 0)) {
            return null;
        }
        var subject = scope.groupTopic() == null ? null : scope.groupTopic() + subjectSuffix;
        return new Part(new SchemaLookups.Query(envelope.schema(), subject), envelope.payload());
    }

    private @Nullable DecodedData decodePart(@Nullable Part part, int maxBytes) {
        if (part == null) {
            return null;
        }
        var schema = lookups.get(part.query);
        if (schema == null) {
            // Without a registry, filters use the raw bytes.
            boolean isForGroupFilter = part.query.subject() != null;
            return isForGroupFilter && lookups.isRegistryAbsent()
                    ? null
                    : unknownSchemaError(part.query.key());
        }
        try {
            return toJson(part, schema, maxBytes);
        } catch (ApiException e) {
            lookups.onRefused(part.query, e);
            throw e;
        }
    }

    private DecodedData toJson(Part part, ResolvedSchema schema, int maxBytes) {
        var type = schema.form().type();
        int sizeBytes = part.payload.remaining();
        if (sizeBytes > maxBytes) {
            return DecodedData.ofError(
                    schema.id(),
                    type,
                    "the data has more than " + maxBytes + " bytes; decode it in the client");
        }
        try (var permit = lookups.openPermit()) {
            var parsed = permit.use(schema);
            var budget = permit.attach(WorkBudget.forData(sizeBytes));
            try {
                var json = parsed.toJson(part.payload, maxBytes, budget);
                return new DecodedData(schema.id(), type, json, "", false).limitTo(maxBytes);
            } catch (InvalidDataException | WorkBudget.ExceededException e) {
                return DecodedData.ofError(schema.id(), type, String.valueOf(e.getMessage()));
            } catch (ApiException e) {
                if (!SchemaWorkMemory.isOversized(e)) {
                    throw e;
                }
                // One producer's record must not stop all readers for good.
                return DecodedData.ofError(
                        schema.id(),
                        type,
                        "the node has too little heap for this data; decode it in the client, or"
                                + " increase WEIR_HEAP");
            } finally {
                steps += budget.spentSteps();
            }
        }
    }

    private static DecodedData unknownSchemaError(SchemaKey key) {
        var problem = " does not exist, is not accessible to you, or cannot be parsed";
        return switch (key) {
            case SchemaKey.Id(int id) -> DecodedData.ofError(id, null, "schema " + id + problem);
            case SchemaKey.Guid(var guid) ->
                    DecodedData.ofError(0, null, "schema " + guid + problem);
        };
    }
}
