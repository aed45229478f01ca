// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.decode;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.model.ResolvedSchema;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaMemoryPermit;
import dev.weir.broker.service.schema.model.SchemaResolver;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// Finds the schemas for the records of one call or stream, without blocking.
///
/// Records are decoded on shared threads, which must not wait for the registry. A schema that is
/// not cached is therefore only noted as *missing*. The reader stops before its record, loads the
/// schema with [#loadMissing] or [#tryResolve], and then continues.
///
/// Many records can name the same unknown schema, so this class remembers that it is unknown. Such
/// a schema can be registered at any time, so a stream must call [#clear] when it reads newer
/// records.
///
/// Binary data such as a timestamp can look like a different schema id in each record. In a cluster
/// without a registry, the result of one load therefore applies to all ids. That load needs the
/// controller. If it fails, a group's filter treats the ids as unknown, so that the group continues
/// and skips nothing.
///
/// Not thread-safe.
public final class SchemaLookups {

    private static final long RETRY_DELAY_MS = 1_000;

    /// Covers one record's key and value, for a group's filter and for the caller. A reader thus
    /// advances even if the node's cache evicts each schema at once.
    private static final int MAX_FOUND = 4;

    private static final int MAX_UNUSABLE = 64;

    /// The cost of a load, which ends a search after about 100 loads or 3 seconds of waiting.
    private static final long LOAD_STEPS = 640_000;

    private static final long STEPS_PER_WAITED_MS = 20_000;

    /// @param subject the subject that must have the schema; null if the caller must be able to see
    ///   it
    record Query(SchemaKey key, @Nullable String subject) {}

    /// The existence of a registry, as of the latest load.
    private enum RegistryPresence {
        MAY_EXIST,
        /// The controller has confirmed that there is none.
        ABSENT,
        /// This node knows of none, but its metadata may be out of date.
        PROBABLY_ABSENT
    }

    private record LoadResult(
            Query query, Optional<ResolvedSchema> schema, RegistryPresence registry, long steps) {}

    private final SchemaResolver resolver;
    private final RequestContext caller;

    // Both are in the order of their last use.
    private final SequencedMap<Query, ResolvedSchema> found = new LinkedHashMap<>(8, 0.75f, true);
    private final SequencedSet<Query> unusable = new LinkedHashSet<>();

    private RegistryPresence registry = RegistryPresence.MAY_EXIST;
    private @Nullable Query missing;
    private @Nullable CompletableFuture<LoadResult> load;
    private @Nullable CompletableFuture<Boolean> retryDelay;
    private @Nullable ApiError failure;
    private long steps;

    SchemaLookups(SchemaResolver resolver, RequestContext caller) {
        this.resolver = resolver;
        this.caller = caller;
    }

    /// Returns whether [#get] has the result of a query. If not, its schema becomes the missing
    /// one.
    boolean tryFind(Query query) {
        collectLoad();
        var known = found.get(query);
        if (known != null && known.isParsed()) {
            return true;
        }
        found.remove(query);
        var cached =
                query.subject == null
                        ? resolver.cached(query.key)
                        : resolver.cachedFor(query.key, query.subject);
        // The cached subjects can be out of date, so only a load proves that a schema is unusable.
        if (cached != null && cached.isParsed() && isUsable(query, cached).orElse(false)) {
            remember(query, cached);
        } else if (unusable.contains(query) || needsNoLoad(query)) {
            remember(query, null);
        } else {
            missing = query;
            return false;
        }
        return true;
    }

    /// Returns the schema after [#tryFind], or null if it is unknown, hidden or cannot be parsed.
    @Nullable ResolvedSchema get(Query query) {
        return found.get(query);
    }

    SchemaMemoryPermit openPermit() {
        return resolver.workMemory().open(caller);
    }

    /// Treats a lack of memory for a record like a failed load of its schema.
    void onRefused(Query query, ApiException refusal) {
        missing = query;
        load = CompletableFuture.failedFuture(refusal);
    }

    /// Returns whether a load has confirmed that the cluster has no registry.
    boolean isRegistryAbsent() {
        return registry == RegistryPresence.ABSENT;
    }

    private boolean needsNoLoad(Query query) {
        return switch (registry) {
            case MAY_EXIST -> false;
            case ABSENT -> !resolver.isInUse();
            case PROBABLY_ABSENT -> query.subject != null;
        };
    }

    /// Returns whether the reader has stopped at a record whose schema is not loaded yet.
    public boolean hasMissing() {
        collectLoad();
        return missing != null;
    }

    /// Loads the missing schema. Requires [#hasMissing].
    ///
    /// @return completes on any thread; fails with `SCHEMA_REGISTRY_UNAVAILABLE`
    public CompletableFuture<?> loadMissing() {
        var query = Objects.requireNonNull(missing);
        long startMs = Clock.SYSTEM.monotonicMs();
        var loaded =
                query.subject == null
                        ? resolver.load(caller, query.key)
                        : resolver.loadFor(caller, query.key, query.subject);
        var started =
                loaded.handle(
                        (schema, cause) ->
                                cause == null
                                        ? onLoaded(query, schema, startMs)
                                        : onFailed(query, cause, startMs));
        load = started;
        return started;
    }

    private LoadResult onLoaded(Query query, Optional<ResolvedSchema> schema, long startMs) {
        if (schema.isPresent()
                && !schema.get().isParsed()
                && isUsable(query, schema.get()).orElse(false)) {
            // Fails the load with the reason, so that the reader waits instead of blaming the
            // record.
            var _ = schema.get().parsed();
        }
        var state =
                schema.isPresent() || resolver.isInUse()
                        ? RegistryPresence.MAY_EXIST
                        : RegistryPresence.ABSENT;
        return new LoadResult(query, schema, state, loadSteps(startMs));
    }

    private LoadResult onFailed(Query query, Throwable cause, long startMs) {
        var error = Failures.toError("a schema lookup", cause);
        if (error.reason() == ErrorReason.INVALID_SCHEMA) {
            // The parser's message can quote a schema that the caller is not allowed to see.
            return new LoadResult(
                    query, Optional.empty(), RegistryPresence.MAY_EXIST, loadSteps(startMs));
        }
        if (query.subject == null || resolver.isInUse()) {
            throw new ApiException(error);
        }
        return new LoadResult(
                query, Optional.empty(), RegistryPresence.PROBABLY_ABSENT, loadSteps(startMs));
    }

    private static long loadSteps(long startMs) {
        return Math.max(LOAD_STEPS, STEPS_PER_WAITED_MS * (Clock.SYSTEM.monotonicMs() - startMs));
    }

    /// Returns whether a stream can continue. If not, loads the missing schema, and retries a
    /// second after each failure.
    ///
    /// @param wake called on any thread when the stream should call this method again
    public boolean tryResolve(Runnable wake) {
        if (!hasMissing()) {
            return true;
        }
        if (load != null && load.isCompletedExceptionally()) {
            failure = Failures.toError("a schema lookup", load.exceptionNow());
            load = null;
            retryDelay =
                    new CompletableFuture<Boolean>()
                            .completeOnTimeout(true, RETRY_DELAY_MS, TimeUnit.MILLISECONDS);
            var _ = retryDelay.thenRun(wake);
        } else if (load == null && (retryDelay == null || retryDelay.isDone())) {
            var _ = loadMissing().whenComplete((_, _) -> wake.run());
        }
        return false;
    }

    /// Returns the latest failure that [#tryResolve] has seen since the previous call of this
    /// method.
    public Optional<ApiError> takeFailure() {
        var taken = Optional.ofNullable(failure);
        failure = null;
        return taken;
    }

    /// Discards the results, so that later records get the current schemas and permissions.
    public void clearResults() {
        found.clear();
        unusable.clear();
        registry = RegistryPresence.MAY_EXIST;
    }

    /// Like [#clearResults], and also stops waiting for the missing schema.
    public void clear() {
        clearResults();
        missing = null;
        load = null;
    }

    /// Returns the cost of the loads since the previous call, in the steps of record filters.
    public long takeSteps() {
        long taken = steps;
        steps = 0;
        return taken;
    }

    private void collectLoad() {
        if (load != null && load.state() == Future.State.SUCCESS) {
            var completed = load.resultNow();
            var schema = completed.schema.orElse(null);
            if (schema == null) {
                remember(completed.query, null);
            } else {
                isUsable(completed.query, schema)
                        .ifPresent(usable -> remember(completed.query, usable ? schema : null));
            }
            registry = completed.registry;
            steps += completed.steps;
            missing = null;
            load = null;
            failure = null;
        }
    }

    /// Returns nothing if the schema was reclaimed, and must be loaded again.
    private Optional<Boolean> isUsable(Query query, ResolvedSchema schema) {
        var subject = query.subject;
        return schema.pin()
                .map(
                        pinned ->
                                subject == null
                                        ? resolver.isVisible(caller, pinned)
                                        : pinned.isIn(subject));
    }

    private void remember(Query query, @Nullable ResolvedSchema schema) {
        if (schema == null) {
            unusable.addLast(query);
            if (unusable.size() > MAX_UNUSABLE) {
                unusable.removeFirst();
            }
        } else {
            unusable.remove(query);
            found.put(query, schema);
            if (found.size() > MAX_FOUND) {
                found.pollFirstEntry();
            }
        }
    }
}
