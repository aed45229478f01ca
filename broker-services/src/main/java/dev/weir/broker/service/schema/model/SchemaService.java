// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.schema.Incompatibility;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/// The protocol-independent API of the schema registry. A *subject* is a named sequence of schema
/// versions, and is authorized as the topic whose name is the subject without a final `-key` or
/// `-value`. A method requires `DESCRIBE` unless it says otherwise.
///
/// A subject can be an *alias* of another. Except for settings, a request then applies to that
/// target, and requires its permission on both subjects.
///
/// Every failure is reported through the result, as an [ApiException]. A rejection carries a
/// [SchemaError]. If the registry cannot respond, the error is retriable and never "not found".
///
/// With `allowsStale`, a read succeeds even if the responding node cannot confirm that it has the
/// latest changes, as without a metadata quorum.
///
/// A deposed leader of the registry's topic may lack the newest schemas, and consumers do not retry
/// "not found". The leader therefore confirms that it still leads before it gives that response
/// (ADR 0063).
///
/// A subject is authorized as a topic because Kafka's ACL APIs have no other fitting resource type.
/// Identical schemas share an id across users, so a user who knows a schema's text can infer that
/// it was registered before.
///
/// The registry shares the client port with gRPC and Kafka's protocol, so it needs no further
/// listener or certificate.
///
/// Thread-safe; never blocks. Results can complete on any thread, so continuations must be short.
public interface SchemaService {

    /// The maximum size of a [SchemaDefinition] with all its components, in UTF-8.
    int MAX_SCHEMA_BYTES = 900 * 1024;

    /// A part of a sorted list, of at most 1,000 items and about 1 MiB.
    ///
    /// @param hasMore whether another page follows; `items` is then not empty
    /// @param isStale whether a page of versions may lack the latest changes
    record Page<T>(List<T> items, boolean hasMore, boolean isStale) {
        public Page(List<T> items, boolean hasMore) {
            this(items, hasMore, false);
        }
    }

    /// A reason why a schema cannot follow `version`. Its description says which of the two schemas
    /// is the reader's.
    record Conflict(int version, Incompatibility incompatibility) {

        /// Omits the conflicts that the registry reports but accepts.
        public static List<Conflict> preventingRegistration(List<Conflict> conflicts) {
            return conflicts.stream()
                    .filter(each -> each.incompatibility.preventsRegistration())
                    .toList();
        }
    }

    /// The size of the registry.
    ///
    /// @param highestId no higher id has been assigned; 0 if the registry was never used
    record Statistics(
            int subjectCount, int schemaCount, int highestId, long usedBytes, long maxBytes) {}

    /// Adds a version, or returns the one that already has the schema. Requires `WRITE`, or
    /// `ALTER_CONFIGS` on the cluster for an import.
    CompletableFuture<SchemaVersion> register(RequestContext caller, SchemaRegistration request);

    /// Finds the version of a subject that has a schema.
    CompletableFuture<SchemaVersion> lookup(
            RequestContext caller,
            String subject,
            SchemaDefinition definition,
            boolean normalize,
            boolean includesDeleted);

    /// Returns the reasons why a schema violates the subject's level, or an empty list. A
    /// registration fails only for those of [Conflict#preventingRegistration].
    ///
    /// @param version a version, [SchemaVersion#LATEST], or [SchemaVersion#ALL] for those that a
    ///   registration would check; the subject then need not exist
    CompletableFuture<List<Conflict>> checkCompatibility(
            RequestContext caller, String subject, SchemaDefinition definition, int version);

    /// Returns a schema, without parsing it. It is not found unless the caller may describe one of
    /// its subjects. The result is already complete if this node has the schema in its cache.
    CompletableFuture<RegisteredSchema> schema(RequestContext caller, SchemaKey key);

    /// Like [#schema], with its usages and dependencies. Always asks the coordinator.
    CompletableFuture<SchemaDetails> details(RequestContext caller, SchemaKey key);

    /// Returns one version of a subject, which may be [SchemaVersion#LATEST].
    CompletableFuture<SchemaVersion> version(
            RequestContext caller, String subject, int version, boolean includesDeleted);

    /// Lists the subjects that the caller may describe, sorted by name.
    ///
    /// @param includesInactive whether to include those with only deleted versions or settings
    /// @param afterSubject the last subject of the previous page, or empty
    CompletableFuture<Page<SubjectSummary>> subjects(
            RequestContext caller,
            String prefix,
            boolean includesInactive,
            String afterSubject,
            boolean allowsStale);

    /// Lists the versions that the caller may describe, sorted by subject and version. An exact
    /// query fails with `SUBJECT_NOT_FOUND` if the subject has no matching version.
    CompletableFuture<Page<SchemaVersion>> versions(RequestContext caller, VersionQuery query);

    /// Returns the ids of the visible schemas that refer to a version, in ascending order.
    CompletableFuture<List<Integer>> referrers(RequestContext caller, String subject, int version);

    /// Deletes versions and returns their numbers. Requires `DELETE`.
    ///
    /// @param version a version, [SchemaVersion#LATEST] or [SchemaVersion#ALL]
    /// @param isPermanent whether to remove versions that are already soft-deleted
    CompletableFuture<List<Integer>> delete(
            RequestContext caller, String subject, int version, boolean isPermanent);

    /// Returns the settings of a subject, which need not exist.
    ///
    /// @param subject empty for the registry's settings, which every caller may read
    CompletableFuture<SchemaSettings.Resolved> settings(
            RequestContext caller, String subject, boolean allowsStale);

    /// Changes settings and returns the previous ones. Requires `ALTER_CONFIGS` on the subject, or
    /// on the cluster if `subject` is empty or the mode changes to or from `IMPORT`.
    CompletableFuture<SchemaSettings.Resolved> alterSettings(
            RequestContext caller, String subject, SchemaSettings.Change change);

    /// Returns the size of the registry. Requires `DESCRIBE` on the cluster.
    CompletableFuture<Statistics> statistics(RequestContext caller, boolean allowsStale);

    /// Ensures that no id below `nextId` is assigned from now on. Requires `ALTER_CONFIGS` on the
    /// cluster.
    CompletableFuture<Void> raiseNextId(RequestContext caller, int nextId);
}
