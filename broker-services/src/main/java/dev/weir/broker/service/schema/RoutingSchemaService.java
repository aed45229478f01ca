// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.model.DataContracts;
import dev.weir.broker.service.schema.model.RegisteredSchema;
import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.broker.service.schema.model.SchemaDetails;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaMode;
import dev.weir.broker.service.schema.model.SchemaOption;
import dev.weir.broker.service.schema.model.SchemaRegistration;
import dev.weir.broker.service.schema.model.SchemaService;
import dev.weir.broker.service.schema.model.SchemaSettings;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.broker.service.schema.model.SubjectSummary;
import dev.weir.broker.service.schema.model.VersionQuery;
import dev.weir.broker.service.schema.state.SchemaReferences;
import dev.weir.broker.service.schema.state.SchemaSizes;
import dev.weir.common.config.SchemaConfigKeys;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// The entry point for schema registry requests on every node. It validates and authorizes a
/// request, and then answers from the node's cache or passes the request to the coordinator.
///
/// A forwarded request passes through this class again at the coordinator's node. Thread-safe;
/// never blocks.
final class RoutingSchemaService implements SchemaService {
    private static final int MAX_SETTING_BYTES = 16 << 10;

    private final SchemaRegistry.Dependencies node;
    private final SubjectAccess access;
    private final SchemaRouter router;
    private final CachingSchemaResolver cache;

    RoutingSchemaService(
            SchemaRegistry.Dependencies node,
            SubjectAccess access,
            SchemaRouter router,
            CachingSchemaResolver cache) {
        this.node = node;
        this.access = access;
        this.router = router;
        this.cache = cache;
    }

    @Override
    public CompletableFuture<SchemaVersion> register(
            RequestContext caller, SchemaRegistration request) {
        return serve(
                        caller,
                        () -> {
                            if (request.origin().isPresent()) {
                                requireImport(caller, request.subject(), request.origin().get());
                            } else {
                                access.require(caller, Operation.WRITE, request.subject());
                            }
                            requireDefinition(caller, request.definition());
                            return router.call(
                                    caller, (target, context) -> target.register(context, request));
                        })
                .thenApply(
                        version -> {
                            cache.onRegistered(request.subject(), version.schema().id());
                            cache.onRegistered(version.subject(), version.schema().id());
                            return version;
                        });
    }

    private void requireImport(
            RequestContext caller, String subject, SchemaRegistration.Origin origin) {
        node.access().requireCluster(caller, Operation.ALTER_CONFIGS);
        SubjectAccess.requireValid(subject);
        requireId(
                "id",
                origin.id(),
                origin.ignoresMode()
                        ? SchemaConfigKeys.MAX_RESTORED_ID
                        : SchemaConfigKeys.MAX_EXPLICIT_ID);
        if (origin.version() < 0) {
            throw invalidVersion(origin.version());
        }
    }

    @Override
    public CompletableFuture<SchemaVersion> lookup(
            RequestContext caller,
            String subject,
            SchemaDefinition definition,
            boolean normalize,
            boolean includesDeleted) {
        return serve(
                caller,
                () -> {
                    access.require(caller, Operation.DESCRIBE, subject);
                    requireDefinition(caller, definition);
                    return router.call(
                            caller,
                            (target, context) ->
                                    target.lookup(
                                            context,
                                            subject,
                                            definition,
                                            normalize,
                                            includesDeleted));
                });
    }

    @Override
    public CompletableFuture<List<Conflict>> checkCompatibility(
            RequestContext caller, String subject, SchemaDefinition definition, int version) {
        return serve(
                caller,
                () -> {
                    access.require(caller, Operation.DESCRIBE, subject);
                    requireVersionOrAll(version);
                    requireDefinition(caller, definition);
                    return router.call(
                            caller,
                            (target, context) ->
                                    target.checkCompatibility(
                                            context, subject, definition, version));
                });
    }

    @Override
    public CompletableFuture<RegisteredSchema> schema(RequestContext caller, SchemaKey key) {
        return serve(
                caller,
                () ->
                        caller.isForwarded()
                                ? uncachedSchema(caller, key)
                                : cachedSchema(caller, key));
    }

    private CompletableFuture<RegisteredSchema> cachedSchema(RequestContext caller, SchemaKey key) {
        var cached = cache.cachedText(caller, key);
        if (cached != null) {
            return CompletableFuture.completedFuture(cached);
        }
        // The cache needs all subjects of a schema, which an unconfirmed coordinator cannot list.
        return cache.loadText(caller, key)
                .exceptionallyCompose(
                        failure ->
                                LocalSchemaService.isUnconfirmed(failure)
                                        ? uncachedSchema(caller, key)
                                        : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<RegisteredSchema> uncachedSchema(
            RequestContext caller, SchemaKey key) {
        return router.read(caller, (target, context) -> target.schema(context, key));
    }

    @Override
    public CompletableFuture<SchemaDetails> details(RequestContext caller, SchemaKey key) {
        return serve(
                caller,
                () -> router.read(caller, (target, context) -> target.details(context, key)));
    }

    @Override
    public CompletableFuture<SchemaVersion> version(
            RequestContext caller, String subject, int version, boolean includesDeleted) {
        return serve(
                caller,
                () -> {
                    access.require(caller, Operation.DESCRIBE, subject);
                    requireVersion(version);
                    return router.read(
                            caller,
                            (target, context) ->
                                    target.version(context, subject, version, includesDeleted));
                });
    }

    @Override
    public CompletableFuture<Page<SubjectSummary>> subjects(
            RequestContext caller,
            String prefix,
            boolean includesInactive,
            String afterSubject,
            boolean allowsStale) {
        return serve(
                caller,
                () -> {
                    requireValidOrEmpty(prefix, afterSubject);
                    return router.read(
                            caller,
                            (target, context) ->
                                    target.subjects(
                                            context,
                                            prefix,
                                            includesInactive,
                                            afterSubject,
                                            allowsStale));
                });
    }

    @Override
    public CompletableFuture<Page<SchemaVersion>> versions(
            RequestContext caller, VersionQuery query) {
        return serve(
                caller,
                () -> {
                    if (query.isExact()) {
                        access.require(caller, Operation.DESCRIBE, query.subject());
                    }
                    requireValidOrEmpty(query.subject(), query.afterSubject());
                    return router.read(
                            caller, (target, context) -> target.versions(context, query));
                });
    }

    @Override
    public CompletableFuture<List<Integer>> referrers(
            RequestContext caller, String subject, int version) {
        return serve(
                caller,
                () -> {
                    access.require(caller, Operation.DESCRIBE, subject);
                    requireVersion(version);
                    return router.call(
                            caller,
                            (target, context) -> target.referrers(context, subject, version));
                });
    }

    @Override
    public CompletableFuture<List<Integer>> delete(
            RequestContext caller, String subject, int version, boolean isPermanent) {
        return serve(
                        caller,
                        () -> {
                            access.require(caller, Operation.DELETE, subject);
                            requireVersionOrAll(version);
                            return router.call(
                                    caller,
                                    Retry.IF_NOT_APPLIED,
                                    (target, context) ->
                                            target.delete(context, subject, version, isPermanent));
                        })
                .thenApply(
                        versions -> {
                            cache.onDeleted(subject, isPermanent);
                            return versions;
                        });
    }

    @Override
    public CompletableFuture<SchemaSettings.Resolved> settings(
            RequestContext caller, String subject, boolean allowsStale) {
        return serve(
                caller,
                () -> {
                    if (!subject.isEmpty()) {
                        access.require(caller, Operation.DESCRIBE, subject);
                    }
                    return router.call(
                            caller,
                            (target, context) -> target.settings(context, subject, allowsStale));
                });
    }

    @Override
    public CompletableFuture<SchemaSettings.Resolved> alterSettings(
            RequestContext caller, String subject, SchemaSettings.Change change) {
        return serve(
                caller,
                () -> {
                    requireSettingsChange(caller, subject, change.values());
                    return router.call(
                            caller,
                            (target, context) -> target.alterSettings(context, subject, change));
                });
    }

    private void requireSettingsChange(
            RequestContext caller, String subject, SchemaSettings values) {
        if (subject.isEmpty() || values.mode().equals(Optional.of(SchemaMode.IMPORT))) {
            node.access().requireCluster(caller, Operation.ALTER_CONFIGS);
            requireValidOrEmpty(subject);
        } else {
            access.require(caller, Operation.ALTER_CONFIGS, subject);
        }
        requireSettingSize("extra_json", values.extraJson());
        for (var option : SchemaOption.values()) {
            requireSettingSize(option.key(), values.option(option));
            if (option.isJson() && !DataContracts.isValid(values.option(option))) {
                throw new ApiException(ApiError.badField(option.key(), DataContracts.REQUIREMENT));
            }
        }
        var target = values.option(SchemaOption.ALIAS);
        if (!target.isEmpty()) {
            access.require(caller, Operation.DESCRIBE, target);
        }
    }

    private static void requireSettingSize(String field, String value) {
        if (SchemaSizes.utf8Bytes(value) > MAX_SETTING_BYTES) {
            throw new ApiException(
                    ApiError.badField(field, "must have at most " + MAX_SETTING_BYTES + " bytes"));
        }
    }

    @Override
    public CompletableFuture<Statistics> statistics(RequestContext caller, boolean allowsStale) {
        return serve(
                caller,
                () -> {
                    node.access().requireCluster(caller, Operation.DESCRIBE);
                    return router.call(
                            caller, (target, context) -> target.statistics(context, allowsStale));
                });
    }

    @Override
    public CompletableFuture<Void> raiseNextId(RequestContext caller, int nextId) {
        return serve(
                caller,
                () -> {
                    node.access().requireCluster(caller, Operation.ALTER_CONFIGS);
                    requireId("next_id", nextId, SchemaConfigKeys.MAX_RESTORED_ID);
                    return router.call(
                            caller, (target, context) -> target.raiseNextId(context, nextId));
                });
    }

    private <T> CompletableFuture<T> serve(
            RequestContext caller, Supplier<CompletableFuture<T>> request) {
        if (node.externalLoader().isPresent() && !caller.isForwarded()) {
            return CompletableFuture.failedFuture(
                    new ApiException(
                            ApiError.of(
                                    ErrorReason.UNSUPPORTED,
                                    "the built-in schema registry is off, because this node has"
                                        + " schema.registry.url; use that registry, or remove the"
                                        + " setting")));
        }
        return SchemaFutures.start(request);
    }

    private void requireDefinition(RequestContext caller, SchemaDefinition definition) {
        SchemaReferences.requireSize(definition, List.of());
        for (var reference : definition.references()) {
            access.require(caller, Operation.DESCRIBE, reference.subject());
        }
    }

    private static void requireValidOrEmpty(String... subjects) {
        Stream.of(subjects).filter(each -> !each.isEmpty()).forEach(SubjectAccess::requireValid);
    }

    private static void requireId(String field, int id, int maxId) {
        if (id < 1 || id > maxId) {
            throw new ApiException(
                    ApiError.badField(field, "must be from 1 to " + maxId + ", not " + id));
        }
    }

    private static void requireVersion(int version) {
        if (version < 1 && version != SchemaVersion.LATEST) {
            throw invalidVersion(version);
        }
    }

    private static void requireVersionOrAll(int version) {
        if (version != SchemaVersion.ALL) {
            requireVersion(version);
        }
    }

    private static ApiException invalidVersion(int version) {
        return SchemaError.INVALID_VERSION.toException(
                "the version " + version + " is invalid; versions start at 1");
    }
}
