// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.model.RegisteredSchema;
import dev.weir.broker.service.schema.model.ResolvedSchema;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaLoader;
import dev.weir.broker.service.schema.model.SchemaLoader.Loaded;
import dev.weir.broker.service.schema.model.SchemaResolver;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.broker.service.schema.model.SchemaWorkMemory;
import dev.weir.broker.service.schema.state.SchemaErrors;
import dev.weir.broker.service.schema.state.SchemaSizes;
import dev.weir.broker.service.schema.state.SubjectVersion;
import dev.weir.schema.SchemaSource;

import org.jspecify.annotations.Nullable;

import java.lang.ref.SoftReference;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// A node's cache of schemas. It serves lookups by id as text, and parses a schema only when a
/// record must be validated, encoded or decoded with it.
///
/// Thread-safe; never blocks.
final class CachingSchemaResolver implements SchemaResolver {
    static final long TIMEOUT_MS = 5_000;

    private static final int MAX_LOADS_PER_OWNER = 8;
    private static final int ENTRY_BYTES = 1 << 10;
    private static final int STRING_BYTES = 100;

    /// The ids of versions and the targets of aliases share the cache's size divided by this
    /// number.
    private static final int VERSIONS_DIVISOR = 8;

    /// Is cached instead of an id for [SchemaVersion#ONLY] if the subject has several versions.
    private static final int SEVERAL_VERSIONS = -1;

    /// A schema as of one load.
    private final class CachedSchema {
        final Loaded loaded;
        final long textBytes;

        /// Shared with the earlier and later loads that have the same text.
        final SoftParsedSchema parsed;

        final Optional<ResolvedSchema.Content> content;

        /// The only reference to this entry that a waiting call may hold; see [ResolvedSchema].
        final SoftReference<CachedSchema> reference = new SoftReference<>(this);

        CachedSchema(SchemaKey key, Loaded loaded, @Nullable CachedSchema previous) {
            if (previous != null
                    && previous.loaded.source().equals(loaded.source())
                    && previous.loaded.schema().equals(loaded.schema())) {
                // The parsed schema refers to the earlier copy of the text, so only that is kept.
                this.loaded =
                        new Loaded(
                                previous.loaded.schema(),
                                previous.loaded.source(),
                                loaded.subjects(),
                                loaded.aliases());
                parsed = previous.parsed;
            } else {
                parsed = newParsedForm(key, loaded);
                this.loaded = loaded;
            }
            content =
                    Optional.of(
                            new ResolvedSchema.Content(
                                    parsed, loaded.subjects(), loaded.aliases()));
            var texts =
                    Stream.concat(
                            Stream.concat(loaded.subjects().stream(), loaded.aliases().stream()),
                            loaded.source().dependencies().stream()
                                    .flatMap(CachingSchemaResolver::textsOf));
            textBytes =
                    SchemaSizes.heapBytes(loaded.schema().definition())
                            + texts.mapToLong(each -> STRING_BYTES + SchemaSizes.heapBytes(each))
                                    .sum();
        }

        ResolvedSchema resolved() {
            // A local variable, so that the lambda does not capture this entry.
            var soft = reference;
            return new ResolvedSchema(
                    loaded.schema().id(),
                    () ->
                            Optional.ofNullable(soft.get())
                                    .flatMap(CachedSchema::contentUnlessReclaimed));
        }

        Optional<ResolvedSchema.Content> contentUnlessReclaimed() {
            return parsed.hasResult() ? content : Optional.empty();
        }

        long sizeBytes() {
            return ENTRY_BYTES + textBytes + parsed.retainedBytes();
        }
    }

    private final SchemaRegistry.Dependencies node;
    private final SchemaLoader loader;
    private final SubjectAccess access;
    private final Function<RequestContext, Executor> executors;
    private final SchemaRegistryMonitor monitor;
    private final SchemaWorkMemory workMemory;
    private final SchemaTaskLimiter lookups = new SchemaTaskLimiter(MAX_LOADS_PER_OWNER);
    private final RefreshingCache<SchemaKey, CachedSchema> schemas;
    private final RefreshingCache<SubjectVersion, Integer> ids;
    private final RefreshingCache<String, String> aliasTargets;

    CachingSchemaResolver(
            SchemaRegistry.Dependencies node,
            SchemaLoader loader,
            SubjectAccess access,
            Function<RequestContext, Executor> executors,
            SchemaRegistryMonitor monitor,
            SchemaWorkMemory workMemory) {
        this.node = node;
        this.loader = loader;
        this.access = access;
        this.executors = executors;
        this.monitor = monitor;
        this.workMemory = workMemory;
        var clock = node.leaders().clock();
        long idBytes = node.cacheBytes() / VERSIONS_DIVISOR;
        schemas =
                new RefreshingCache<>(
                        node.cacheBytes() - idBytes,
                        node.heap(),
                        clock,
                        this::fetch,
                        CachedSchema::sizeBytes);
        long aliasBytes = idBytes / 4;
        aliasTargets =
                new RefreshingCache<>(
                        aliasBytes,
                        node.heap(),
                        clock,
                        loader::findAliasTarget,
                        target -> ENTRY_BYTES + SchemaSizes.heapBytes(target));
        ids =
                new RefreshingCache<>(
                        idBytes - aliasBytes, node.heap(), clock, this::fetchId, _ -> ENTRY_BYTES);
    }

    private CompletableFuture<Optional<CachedSchema>> fetch(SchemaKey key) {
        return loader.load(key)
                .thenApply(found -> found.map(each -> toEntry(key, each, schemas.peek(key))))
                .whenComplete(
                        (_, failure) -> {
                            if (failure != null) {
                                monitor.onLoadFailed(failure);
                            }
                        });
    }

    private CompletableFuture<Optional<Integer>> fetchId(SubjectVersion key) {
        if (key.version() != SchemaVersion.ONLY) {
            return loader.findId(key.subject(), key.version());
        }
        // In this order, a version that is registered meanwhile is never taken for the only one.
        return loader.findId(key.subject(), SchemaVersion.LATEST)
                .thenCompose(
                        latest ->
                                loader.hasSeveralVersions(key.subject())
                                        .thenApply(
                                                hasSeveral ->
                                                        hasSeveral
                                                                ? Optional.of(SEVERAL_VERSIONS)
                                                                : latest));
    }

    /// Keeps an unchanged entry, so that a refresh does not evict it from the calls that use it.
    private CachedSchema toEntry(SchemaKey key, Loaded loaded, @Nullable CachedSchema previous) {
        return previous != null && previous.loaded.equals(loaded)
                ? previous
                : new CachedSchema(key, loaded, previous);
    }

    private SoftParsedSchema newParsedForm(SchemaKey key, Loaded loaded) {
        int id = loaded.schema().id();
        return new SoftParsedSchema(
                loaded.source(),
                form -> {
                    var entry = schemas.peek(key);
                    return entry != null && entry.parsed.equals(form);
                },
                () -> monitor.onHeapTooSmall("schema " + id));
    }

    /// Returns the text of a schema if it is cached and the caller may see it, and otherwise null.
    @Nullable RegisteredSchema cachedText(RequestContext caller, SchemaKey key) {
        var entry = schemas.get(key);
        return entry != null
                        && access.isKnownToSee(
                                caller, entry.loaded.schema().id(), entry.loaded.subjects())
                ? entry.loaded.schema()
                : null;
    }

    /// Loads the text of a schema. Fails with `SCHEMA_NOT_FOUND` unless the caller may see it.
    ///
    /// A cached schema that the caller may not see is loaded again, because it may since have been
    /// registered under a subject that the caller may read.
    CompletableFuture<RegisteredSchema> loadText(RequestContext caller, SchemaKey key) {
        return limitPerOwner(
                        caller,
                        () ->
                                visibleText(caller, Optional.ofNullable(schemas.peek(key)))
                                        .thenCompose(
                                                cached ->
                                                        cached.isPresent()
                                                                ? CompletableFuture.completedFuture(
                                                                        cached)
                                                                : schemas.load(caller.owner(), key)
                                                                        .thenCompose(
                                                                                found ->
                                                                                        visibleText(
                                                                                                caller,
                                                                                                found))))
                .thenApply(found -> found.orElseThrow(() -> SchemaErrors.schemaNotFound(key)));
    }

    private CompletableFuture<Optional<RegisteredSchema>> visibleText(
            RequestContext caller, Optional<CachedSchema> entry) {
        var loaded = entry.map(each -> each.loaded);
        if (loaded.isEmpty()
                || access.isKnownToSee(
                        caller, loaded.get().schema().id(), loaded.get().subjects())) {
            return CompletableFuture.completedFuture(loaded.map(Loaded::schema));
        }
        // A schema can have thousands of subjects, which is too many for an event loop.
        return onPool(
                caller,
                entry.orElseThrow().reference,
                each ->
                        Optional.of(each.loaded.schema())
                                .filter(
                                        schema ->
                                                access.maySee(
                                                        caller,
                                                        schema.id(),
                                                        each.loaded.subjects())));
    }

    /// Runs a task in the caller's own queue, without keeping its entry in memory while it waits.
    private <T> CompletableFuture<T> onPool(
            RequestContext caller,
            SoftReference<CachedSchema> entry,
            Function<CachedSchema, T> task) {
        return CompletableFuture.supplyAsync(
                () ->
                        task.apply(
                                Optional.ofNullable(entry.get())
                                        .orElseThrow(ResolvedSchema::reclaimed)),
                executor(caller));
    }

    @Override
    public @Nullable ResolvedSchema cached(SchemaKey key) {
        var entry = schemas.get(key);
        return entry == null || !entry.parsed.isAvailable() ? null : entry.resolved();
    }

    @Override
    public CompletableFuture<Optional<ResolvedSchema>> load(RequestContext caller, SchemaKey key) {
        return limitPerOwner(
                caller,
                () ->
                        schemas.load(caller.owner(), key)
                                .thenCompose(found -> resolve(caller, key, found)));
    }

    @Override
    public @Nullable ResolvedSchema cachedFor(SchemaKey key, String subject) {
        var entry = schemas.get(key);
        var schema = entry == null || !entry.parsed.hasResult() ? null : entry.resolved();
        var target = aliasTargets.get(subject);
        return schema == null || target == null ? schema : schema.withAlias(subject, target);
    }

    @Override
    public CompletableFuture<Optional<ResolvedSchema>> loadFor(
            RequestContext caller, SchemaKey key, String subject) {
        return load(caller, key).thenCompose(found -> followAlias(caller, found, subject));
    }

    private CompletableFuture<Optional<ResolvedSchema>> followAlias(
            RequestContext caller, Optional<ResolvedSchema> found, String subject) {
        if (found.isEmpty() || found.get().pin().filter(each -> each.isIn(subject)).isPresent()) {
            return CompletableFuture.completedFuture(found);
        }
        var schema = found.get();
        return limitPerOwner(caller, () -> aliasTargets.load(caller.owner(), subject))
                .thenApply(
                        target ->
                                target.map(each -> schema.withAlias(subject, each))
                                        .or(() -> found));
    }

    private CompletableFuture<Optional<ResolvedSchema>> resolve(
            RequestContext caller, SchemaKey key, Optional<CachedSchema> found) {
        if (found.isEmpty() || found.get().parsed.isAvailable()) {
            return CompletableFuture.completedFuture(found.map(entry -> retain(key, entry)));
        }
        return onPool(
                caller,
                found.get().reference,
                entry -> {
                    entry.parsed.parse(workMemory, caller, node.leaders().clock());
                    return Optional.of(retain(key, entry));
                });
    }

    private ResolvedSchema retain(SchemaKey key, CachedSchema entry) {
        // A larger schema would evict all others, or even its own text.
        if (entry.parsed.tryRetain(schemas.limitBytes() / 2 - entry.textBytes)) {
            schemas.resize(key);
        }
        return entry.resolved();
    }

    @Override
    public CompletableFuture<ResolvedSchema> loadVersion(
            RequestContext caller, String subject, int version, boolean allowsCached) {
        int reportedVersion = version == SchemaVersion.ONLY ? SchemaVersion.LATEST : version;
        return SchemaFutures.start(
                        () -> findId(caller, new SubjectVersion(subject, version), allowsCached))
                .thenApply(id -> requireUnambiguous(subject, id))
                .thenCompose(
                        id ->
                                id.isPresent()
                                        ? loadInSubject(caller, new SchemaKey.Id(id.get()), subject)
                                        : CompletableFuture.completedFuture(
                                                Optional.<ResolvedSchema>empty()))
                .thenApply(
                        found ->
                                found.filter(schema -> maySeeThrough(caller, subject, schema))
                                        .orElseThrow(
                                                () ->
                                                        SchemaErrors.versionNotFound(
                                                                subject, reportedVersion)));
    }

    private static Optional<Integer> requireUnambiguous(String subject, Optional<Integer> id) {
        if (id.isPresent() && id.get() == SEVERAL_VERSIONS) {
            throw new ApiException(
                    ApiError.badField(
                            "key_schema.version",
                            "is required, because subject "
                                    + MessageSanitizer.quote(subject)
                                    + " has several versions, and another version moves a key to"
                                    + " another partition; name the version of the existing keys,"
                                    + " as in --key-schema SUBJECT:VERSION"));
        }
        return id;
    }

    /// Authorizes a schema that was found through an alias. Access to the alias is not enough.
    private boolean maySeeThrough(RequestContext caller, String subject, ResolvedSchema schema) {
        return schema.subjects().contains(subject) || isVisible(caller, schema);
    }

    private CompletableFuture<Optional<Integer>> findId(
            RequestContext caller, SubjectVersion key, boolean allowsCached) {
        access.require(caller, Operation.DESCRIBE, key.subject());
        var recent = allowsCached ? ids.getIfRecent(key) : null;
        if (recent != null) {
            return CompletableFuture.completedFuture(Optional.of(recent));
        }
        return limitPerOwner(caller, () -> ids.load(caller.owner(), key))
                .exceptionally(
                        failure -> {
                            var old = allowsCached ? ids.peek(key) : null;
                            if (old == null) {
                                throw SchemaFutures.toClientError(failure);
                            }
                            return Optional.of(old);
                        });
    }

    private CompletableFuture<Optional<ResolvedSchema>> loadInSubject(
            RequestContext caller, SchemaKey key, String subject) {
        var schema = cachedFor(key, subject);
        return schema != null && schema.isParsed() && schema.isIn(subject)
                ? CompletableFuture.completedFuture(Optional.of(schema))
                : loadFor(caller, key, subject);
    }

    private <T> CompletableFuture<T> limitPerOwner(
            RequestContext caller, Supplier<CompletableFuture<T>> lookup) {
        return SchemaFutures.withClientErrors(lookups.submit(caller.owner(), TIMEOUT_MS, lookup));
    }

    /// Makes a registration through this node visible to its next lookup of the latest version.
    void onRegistered(String subject, int id) {
        var latest = new SubjectVersion(subject, SchemaVersion.LATEST);
        if (!Objects.equals(ids.peek(latest), id)) {
            ids.invalidateKey(latest);
        }
        var only = new SubjectVersion(subject, SchemaVersion.ONLY);
        if (!Objects.equals(ids.peek(only), id)) {
            ids.invalidateKey(only);
        }
    }

    /// Makes a deletion through this node visible to its next lookups.
    void onDeleted(String subject, boolean isPermanent) {
        ids.invalidate((key, _) -> key.subject().equals(subject));
        if (isPermanent) {
            schemas.invalidate(
                    (_, entry) ->
                            entry.loaded.subjects().contains(subject)
                                    || entry.loaded.aliases().contains(subject));
        }
    }

    @Override
    public boolean isVisible(RequestContext caller, ResolvedSchema schema) {
        return node.externalLoader().isPresent()
                ? node.access().allowsAnyTopic(caller, Operation.READ, node.metadata().image())
                : access.maySee(caller, schema.id(), schema.subjects());
    }

    @Override
    public boolean isInUse() {
        return node.externalLoader().isPresent()
                || SchemaCoordinator.findTopic(node.metadata().image()).isPresent();
    }

    @Override
    public Executor executor(RequestContext caller) {
        return executors.apply(caller);
    }

    @Override
    public SchemaWorkMemory workMemory() {
        return workMemory;
    }

    private static Stream<String> textsOf(SchemaSource.Dependency dependency) {
        return Stream.concat(
                Stream.of(dependency.text()),
                dependency.references().stream()
                        .flatMap(each -> Stream.of(each.name(), each.subject())));
    }
}
