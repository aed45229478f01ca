// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.RequestContext;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// Provides parsed schemas for validating, encoding and decoding records. It caches the schemas of
/// the built-in or the external registry, and serves them even while that registry is unavailable.
///
/// A cached entry can prove that a schema is in a subject, but not that it is absent, because it
/// may just have been registered at another node. Only a result of [#load] justifies a rejection.
///
/// A result fails with an [ApiException]: the retriable `SCHEMA_REGISTRY_UNAVAILABLE`, also if the
/// caller has too many pending lookups, or `INVALID_SCHEMA` if its references exceed a limit. A
/// schema that this node cannot parse is returned too, and rejects all payloads. So is one for
/// which it lacks the memory; see [ParsedForm].
///
/// Thread-safe; never blocks. Results can complete on any thread, so continuations must be short.
public interface SchemaResolver {

    /// Returns a schema if it is cached and parsed, and otherwise null. Takes no lock and does not
    /// authorize. An old entry is refreshed in the background.
    @Nullable ResolvedSchema cached(SchemaKey key);

    /// Reads a schema from the registry, within five seconds. The result reflects all registrations
    /// that completed before this call, and is empty if there is no such schema. Does not
    /// authorize.
    ///
    /// Use the result instead of calling [#cached] again, because the entry may have been evicted.
    ///
    /// @param caller is charged for the lookup, the parsing and the cache entry
    CompletableFuture<Optional<ResolvedSchema>> load(RequestContext caller, SchemaKey key);

    /// Like [#cached], for a caller that will test [ResolvedSchema#isIn] with `subject`. An
    /// external registry does not list a schema's aliases, so they can only be looked up by name.
    /// The result can be a schema that is not [parsed][ResolvedSchema#isParsed].
    default @Nullable ResolvedSchema cachedFor(SchemaKey key, String subject) {
        return cached(key);
    }

    /// Like [#load], with the addition of [#cachedFor], which can take five more seconds.
    default CompletableFuture<Optional<ResolvedSchema>> loadFor(
            RequestContext caller, SchemaKey key, String subject) {
        return load(caller, key);
    }

    /// Returns the schema of a version. Also fails with `ACL_DENIED` or `SCHEMA_NOT_FOUND`.
    ///
    /// @param version a version, [SchemaVersion#LATEST], or [SchemaVersion#ONLY], which fails with
    ///   `INVALID_REQUEST` if the subject has several
    /// @param allowsCached whether the result may be a few seconds old, or older while the registry
    ///   is unavailable; it is then usually complete on return
    CompletableFuture<ResolvedSchema> loadVersion(
            RequestContext caller, String subject, int version, boolean allowsCached);

    /// Returns whether the caller may learn the content of a schema. If not, the caller must get
    /// the same response as for an unknown schema.
    boolean isVisible(RequestContext caller, ResolvedSchema schema);

    /// Returns whether this node knows of a built-in registry with data, or has an external one.
    /// The result is based on local metadata, so it must not be used to reject a request.
    boolean isInUse();

    /// Returns an executor for CPU-intensive work, whose time is divided fairly among users. It
    /// rejects no task and keeps no order, so submit one task at a time for each call or stream.
    Executor executor(RequestContext caller);

    /// Returns the memory for that work.
    SchemaWorkMemory workMemory();
}
