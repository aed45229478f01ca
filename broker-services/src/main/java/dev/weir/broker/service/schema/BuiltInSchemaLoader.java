// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.model.SchemaDetails;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaLoader;
import dev.weir.broker.service.schema.model.VersionQuery;
import dev.weir.broker.service.schema.state.SchemaReferences;

import java.util.Collections;
import java.util.HashSet;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Loads schemas from the cluster's own registry. It acts as the node, because all users share the
/// cache that it fills.
record BuiltInSchemaLoader(SchemaRegistry.Dependencies node, SchemaRouter router)
        implements SchemaLoader {

    @Override
    public CompletableFuture<Optional<Loaded>> load(SchemaKey key) {
        return find((target, caller) -> target.details(caller, key))
                .thenApply(found -> found.map(BuiltInSchemaLoader::toLoaded));
    }

    private static Loaded toLoaded(SchemaDetails details) {
        // Unlike Set.copyOf, a HashSet stays fast if clients choose names with equal hashes.
        var subjects = new HashSet<String>();
        details.usages().forEach(usage -> subjects.add(usage.subject()));
        return new Loaded(
                details.schema(),
                SchemaReferences.source(details.schema().definition(), details.dependencies()),
                Collections.unmodifiableSet(subjects),
                Collections.unmodifiableSet(new HashSet<>(details.aliases())));
    }

    @Override
    public CompletableFuture<Optional<Integer>> findId(String subject, int version) {
        return find((target, caller) -> target.version(caller, subject, version, false))
                .thenApply(found -> found.map(each -> each.schema().id()));
    }

    @Override
    public CompletableFuture<Boolean> hasSeveralVersions(String subject) {
        var query = new VersionQuery(subject, true, false, false, true, "", 0, false);
        return find((target, caller) -> target.versions(caller, query))
                .thenApply(found -> found.filter(page -> page.items().size() > 1).isPresent());
    }

    private <T> CompletableFuture<Optional<T>> find(SchemaRouter.Call<T> call) {
        var caller =
                RequestContext.ofNode(node.nodeId())
                        .withTimeout(
                                node.leaders().clock().monotonicMs(),
                                CachingSchemaResolver.TIMEOUT_MS);
        return router.call(caller, call)
                .thenApply(Optional::of)
                .exceptionally(
                        failure -> {
                            if (SchemaFutures.hasReason(failure, ErrorReason.SCHEMA_NOT_FOUND)) {
                                return Optional.empty();
                            }
                            throw SchemaFutures.toClientError(failure);
                        });
    }
}
