// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.encoding;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.OverloadErrors;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.produce.validation.InvalidRecordErrors;
import dev.weir.broker.service.produce.validation.SlicedSchemaTask;
import dev.weir.broker.service.schema.model.ResolvedSchema;
import dev.weir.broker.service.schema.model.SchemaEnvelope;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaResolver;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.common.security.QuotaKey;
import dev.weir.schema.InvalidDataException;
import dev.weir.schema.WorkBudget;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Converts JSON keys and values to Confluent's wire format, so that a gRPC client can produce Avro
/// or Protobuf records without a library for these formats. Thread-safe.
public final class JsonRecordEncoder {

    /// The growth of a key or value that the request's own memory covers, such as the schema id.
    private static final int COVERED_GROWTH_BYTES = 16;

    /// The copies of encoded data: the result, and a batch that grows by doubling.
    private static final int COPIES = 3;

    private final SchemaResolver resolver;
    private final RequestResources resources;

    public JsonRecordEncoder(SchemaResolver resolver, RequestResources resources) {
        this.resolver = resolver;
        this.resources = resources;
    }

    /// Encodes the records of one request, by the caller's deadline. Null parts stay null.
    ///
    /// The request must already be charged for a second copy of its data. Default values can make
    /// records larger than that. Such growth counts towards the caller's memory and produce quota.
    ///
    /// @param topic provides the default subjects; empty if the request has no topic
    /// @return fails with an [ApiException]: `INVALID_RECORD`, `MESSAGE_TOO_LARGE`,
    ///   `NODE_OVERLOADED`, or an error of [SchemaResolver#loadVersion]
    public CompletableFuture<EncodedRecords> encode(
            RequestContext caller, String topic, RecordSchemas schemas, List<KeyAndValue> records) {
        return new Encoding(caller, topic, schemas, records).start();
    }

    /// The schema of the keys or of the values.
    ///
    /// @param name `key` or `value`
    private record Part(String name, RecordSchemas.Selector selector, ResolvedSchema schema) {}

    private record Parts(Optional<Part> key, Optional<Part> value) {}

    /// The state of one request, which one slice at a time accesses.
    private final class Encoding {

        private final RequestContext caller;
        private final String topic;
        private final RecordSchemas schemas;
        private final List<KeyAndValue> input;
        private final List<KeyAndValue> output = new ArrayList<>();
        private final MemoryBudget memory;
        private final int maxBytes;
        private final SlicedSchemaTask<EncodedRecords> task;
        private boolean allowsCached = true;
        private long sliceSteps;
        private long outputBytes;
        private long growthBytes;
        private long chargedBytes;

        Encoding(
                RequestContext caller,
                String topic,
                RecordSchemas schemas,
                List<KeyAndValue> input) {
            this.caller = caller;
            this.topic = topic;
            this.schemas = schemas;
            this.input = input;
            this.memory = resources.memory(caller).produce().forOwner(caller.owner());
            this.maxBytes = resources.limits(caller).maxMessageBytes();
            this.task =
                    new SlicedSchemaTask<>(
                            "encoding the records", resolver.executor(caller), caller.deadlineMs());
        }

        CompletableFuture<EncodedRecords> start() {
            return task.start(this::resolveSchemas)
                    .whenComplete(
                            (_, failure) -> {
                                if (failure != null && chargedBytes > 0) {
                                    memory.release(chargedBytes);
                                }
                            });
        }

        private void resolveSchemas() {
            var key = resolve("key", schemas.key());
            var value = resolve("value", schemas.value());
            task.continueAfter(key.thenCombine(value, Parts::new), this::runSlice);
        }

        private CompletableFuture<Optional<Part>> resolve(
                String name, RecordSchemas.@Nullable Selector selector) {
            if (selector == null) {
                return CompletableFuture.completedFuture(Optional.empty());
            }
            var schema =
                    selector.id().isPresent()
                            ? byId(selector.id().getAsInt())
                            : byVersion(name, selector);
            return schema.thenApply(found -> Optional.of(new Part(name, selector, found)));
        }

        private CompletableFuture<ResolvedSchema> byId(int id) {
            var key = new SchemaKey.Id(id);
            var cached = resolver.cached(key);
            if (cached != null && resolver.isVisible(caller, cached)) {
                return CompletableFuture.completedFuture(cached);
            }
            return resolver.load(caller, key).thenApply(loaded -> requireVisible(id, loaded));
        }

        private ResolvedSchema requireVisible(int id, Optional<ResolvedSchema> loaded) {
            if (loaded.isEmpty() || !resolver.isVisible(caller, loaded.get())) {
                throw SchemaError.SCHEMA_NOT_FOUND.toException("schema " + id + " does not exist");
            }
            return loaded.get();
        }

        private CompletableFuture<ResolvedSchema> byVersion(
                String name, RecordSchemas.Selector selector) {
            if (selector.subject().isEmpty() && topic.isEmpty()) {
                throw new ApiException(
                        ApiError.badField(name + "_schema", "must have a subject or an id"));
            }
            if (selector.version() < 0) {
                throw new ApiException(
                        ApiError.badField(
                                name + "_schema.version",
                                "must be 0 or more, not " + selector.version()));
            }
            var subject = selector.subject().isEmpty() ? topic + "-" + name : selector.subject();
            // An encoded key contains its schema id, so a new version would change its partition.
            int implied = name.equals("key") ? SchemaVersion.ONLY : SchemaVersion.LATEST;
            int version = selector.isLatest() ? implied : selector.version();
            return resolver.loadVersion(caller, subject, version, allowsCached);
        }

        private void runSlice(Parts parts) {
            sliceSteps = SlicedSchemaTask.SLICE_STEPS;
            try {
                while (output.size() < input.size() && sliceSteps > 0) {
                    var record = input.get(output.size());
                    output.add(
                            new KeyAndValue(
                                    convert(parts.key, record.key()),
                                    convert(parts.value, record.value())));
                }
            } catch (InvalidDataException _) {
                // The client may just have registered a new version at another node.
                allowsCached = false;
                output.clear();
                outputBytes = 0;
                growthBytes = 0;
                resolveSchemas();
                return;
            }
            if (output.size() < input.size()) {
                task.continueWith(() -> runSlice(parts));
                return;
            }
            if (growthBytes > 0) {
                resources
                        .quotas()
                        .throttle(QuotaKey.PRODUCER_BYTE_RATE, caller, "")
                        .charge(growthBytes);
            }
            task.result().complete(new EncodedRecords(output, chargedBytes));
        }

        /// @throws InvalidDataException if the JSON does not match a version that may be outdated
        private @Nullable ByteBuffer convert(Optional<Part> selected, @Nullable ByteBuffer json)
                throws InvalidDataException {
            if (selected.isEmpty() || json == null) {
                return json;
            }
            var part = selected.get();
            int id = part.schema.id();
            try (var permit = resolver.workMemory().open(caller)) {
                var schema = permit.use(part.schema);
                var budget = WorkBudget.forEncoding(json.remaining(), schema);
                permit.keep((long) Character.BYTES * json.remaining());
                var text = StandardCharsets.UTF_8.newDecoder().decode(json.duplicate()).toString();
                var payload =
                        schema.fromJson(
                                text, part.selector.messageName(), maxBytes, permit.attach(budget));
                var encoded = SchemaEnvelope.encode(id, payload);
                sliceSteps -= 1 + budget.spentSteps();
                charge(json.remaining(), encoded.length);
                return ByteBuffer.wrap(encoded);
            } catch (CharacterCodingException _) {
                throw invalid(part, "is not JSON in UTF-8");
            } catch (WorkBudget.ExceededException e) {
                throw invalid(
                        part, "is too complex to encode with schema " + id + ": " + e.getMessage());
            } catch (InvalidDataException e) {
                if (allowsCached && part.selector.isLatest()) {
                    throw e;
                }
                throw invalid(part, "does not match schema " + id + ": " + e.getMessage());
            }
        }

        private ApiException invalid(Part part, String reason) {
            return new ApiException(
                    InvalidRecordErrors.of(output.size(), "the " + part.name + " " + reason));
        }

        private void charge(int jsonBytes, int encodedBytes) {
            outputBytes += encodedBytes;
            if (outputBytes > maxBytes) {
                throw new ApiException(
                        ApiError.of(
                                        ErrorReason.MESSAGE_TOO_LARGE,
                                        "the encoded records exceed "
                                                + maxBytes
                                                + " bytes; send fewer at once")
                                .with("limit", maxBytes)
                                .withViolation(
                                        "grpc.max.message.bytes",
                                        "at most " + maxBytes + " bytes"));
            }
            growthBytes += (long) encodedBytes - jsonBytes - COVERED_GROWTH_BYTES;
            long missingBytes = COPIES * growthBytes - chargedBytes;
            if (missingBytes > 0) {
                // Waiting could deadlock with other requests that hold memory and need more.
                if (!memory.tryAcquireWithinShare(missingBytes)) {
                    throw new ApiException(OverloadErrors.ofMemory(memory));
                }
                chargedBytes += missingBytes;
            }
        }
    }
}
