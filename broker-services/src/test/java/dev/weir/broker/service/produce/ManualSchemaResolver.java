// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce;

import com.google.errorprone.annotations.CanIgnoreReturnValue;

import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.model.ResolvedSchema;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaResolver;
import dev.weir.broker.service.schema.model.SchemaWorkMemory;
import dev.weir.broker.service.schema.model.TestWorkMemory;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaType;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.parser.SchemaParser;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;

/// A schema resolver with real parsers, whose tasks run on the test's thread when the test says so.
/// Subjects that start with `hidden` are invisible to all callers.
public final class ManualSchemaResolver implements SchemaResolver {

    private final Map<SchemaKey, ResolvedSchema> registered = new HashMap<>();
    private final Map<SchemaKey, ResolvedSchema> cache = new HashMap<>();
    private final Map<String, ResolvedSchema> latest = new HashMap<>();
    private final Map<String, ResolvedSchema> cachedLatest = new HashMap<>();
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private CompletableFuture<Void> response = CompletableFuture.completedFuture(null);
    private final SchemaWorkMemory workMemory = TestWorkMemory.ofHeap(1L << 30);
    private boolean hasCache = true;

    /// Registers an Avro schema without caching it. Its GUID is `new UUID(0, id)`.
    public void register(int id, String text, String subject) {
        register(id, new SchemaSource(SchemaType.AVRO, text), subject);
    }

    public void register(int id, SchemaSource source, String subject) {
        try {
            var parsed = SchemaParser.parse(source, new WorkBudget(WorkBudget.SCHEMA_STEPS));
            var schema = new ResolvedSchema(id, parsed, Set.of(subject));
            registered.put(new SchemaKey.Id(id), schema);
            registered.put(new SchemaKey.Guid(new UUID(0, id)), schema);
            latest.put(subject, schema);
        } catch (InvalidSchemaException e) {
            throw new AssertionError(e);
        }
    }

    public void cacheAll() {
        cache.putAll(registered);
        cachedLatest.putAll(latest);
    }

    /// Makes the cache return a schema whose content the JVM has reclaimed.
    public void reclaimCached(int id) {
        cache.put(new SchemaKey.Id(id), new ResolvedSchema(id, Optional::empty));
    }

    /// Treats all schemas as too large for the cache.
    public void disableCache() {
        hasCache = false;
    }

    /// Delays loads until the returned future completes or fails.
    public CompletableFuture<Void> holdLoads() {
        response = new CompletableFuture<>();
        return response;
    }

    /// Runs tasks until there are none, and returns their number.
    @CanIgnoreReturnValue
    public int runTasks() {
        int count = 0;
        for (var task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
            count++;
        }
        return count;
    }

    @Override
    public @Nullable ResolvedSchema cached(SchemaKey key) {
        return hasCache ? cache.get(key) : null;
    }

    @Override
    public CompletableFuture<Optional<ResolvedSchema>> load(RequestContext caller, SchemaKey key) {
        return response.thenApply(
                _ -> Optional.ofNullable(cache.compute(key, (_, _) -> registered.get(key))));
    }

    @Override
    public CompletableFuture<ResolvedSchema> loadVersion(
            RequestContext caller, String subject, int version, boolean allowsCached) {
        var versions = allowsCached && cachedLatest.containsKey(subject) ? cachedLatest : latest;
        return response.thenApply(_ -> Objects.requireNonNull(versions.get(subject)));
    }

    @Override
    public boolean isVisible(RequestContext caller, ResolvedSchema schema) {
        return schema.subjects().stream().noneMatch(subject -> subject.startsWith("hidden"));
    }

    @Override
    public boolean isInUse() {
        return true;
    }

    @Override
    public Executor executor(RequestContext caller) {
        return tasks::add;
    }

    @Override
    public SchemaWorkMemory workMemory() {
        return workMemory;
    }
}
