// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.decode;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.model.ResolvedSchema;
import dev.weir.broker.service.schema.model.SchemaEnvelope;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaResolver;
import dev.weir.broker.service.schema.model.SchemaWorkMemory;
import dev.weir.broker.service.schema.model.TestWorkMemory;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaType;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.parser.SchemaParser;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/// A resolver for tests of decoding, whose registry can be made unavailable. It caches nothing, as
/// if each entry were evicted at once. Subjects that start with `secret` are hidden from all
/// callers.
public final class InMemorySchemas implements SchemaResolver {

    /// An Avro record with the integer field `n`.
    public static final String NUMBER =
            """
            {"type":"record","name":"Number","fields":[{"name":"n","type":"int"}]}\
            """;

    public final AtomicInteger loads = new AtomicInteger();
    public volatile SchemaWorkMemory workMemory = TestWorkMemory.ofHeap(1L << 30);
    public volatile boolean isAvailable = true;

    private final AtomicInteger collections = new AtomicInteger();
    private final Map<SchemaKey, ResolvedSchema> schemas = new ConcurrentHashMap<>();

    /// Encodes a value of [#NUMBER] from 0 to 63.
    public static byte[] number(int id, int n) {
        return SchemaEnvelope.encode(id, new byte[] {(byte) (2 * n)});
    }

    /// Registers a schema that is too large to be used without memory, and whose values are those
    /// of [#NUMBER]. Returns the action that frees the memory.
    public Runnable registerWithoutFreeMemory(int id, String subject) {
        register(id, subject, "{\"doc\":\"" + "x".repeat(100_000) + "\"," + NUMBER.substring(1));
        var limits = TestWorkMemory.limits(1 << 30, 1);
        limits.work().charge(1 << 30);
        workMemory = new SchemaWorkMemory(limits, _ -> {});
        return () -> limits.work().release(1 << 30);
    }

    /// Returns a compressed batch from offset 0.
    public static ByteBuffer batch(byte[]... values) {
        var builder = new RecordBatchBuilder(Compression.ZSTD, 8 << 20);
        for (var value : values) {
            builder.tryAppend(0, (byte[]) null, value, List.of());
        }
        return builder.build();
    }

    public SchemaDecoders decoders() {
        return new SchemaDecoders(this);
    }

    public void register(int id, String subject, String avro) {
        try {
            var parsed =
                    SchemaParser.parse(
                            new SchemaSource(SchemaType.AVRO, avro),
                            new WorkBudget(WorkBudget.SCHEMA_STEPS));
            schemas.put(new SchemaKey.Id(id), new ResolvedSchema(id, parsed, Set.of(subject)));

        } catch (InvalidSchemaException e) {
            throw new AssertionError(e);
        }
    }

    /// Discards the content of all loaded schemas, as the JVM does when it needs the memory.
    public void reclaim() {
        collections.incrementAndGet();
    }

    private ResolvedSchema reclaimable(ResolvedSchema schema) {
        int loadedAt = collections.get();
        return new ResolvedSchema(
                schema.id(),
                () -> schema.content().get().filter(_ -> collections.get() == loadedAt));
    }

    @Override
    public @Nullable ResolvedSchema cached(SchemaKey key) {
        return null;
    }

    @Override
    public CompletableFuture<Optional<ResolvedSchema>> load(RequestContext caller, SchemaKey key) {
        boolean responds = isAvailable;
        loads.incrementAndGet();
        return responds
                ? CompletableFuture.completedFuture(
                        Optional.ofNullable(schemas.get(key)).map(this::reclaimable))
                : CompletableFuture.failedFuture(
                        new ApiException(
                                ApiError.of(
                                        ErrorReason.SCHEMA_REGISTRY_UNAVAILABLE,
                                        "registry is down")));
    }

    @Override
    public CompletableFuture<ResolvedSchema> loadVersion(
            RequestContext caller, String subject, int version, boolean allowsCached) {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean isVisible(RequestContext caller, ResolvedSchema schema) {
        return schema.subjects().stream().anyMatch(subject -> !subject.startsWith("secret"));
    }

    @Override
    public boolean isInUse() {
        return !schemas.isEmpty();
    }

    @Override
    public Executor executor(RequestContext caller) {
        return Runnable::run;
    }

    @Override
    public SchemaWorkMemory workMemory() {
        return workMemory;
    }
}
