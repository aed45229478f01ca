// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.schema.ParsedSchema;

import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/// Lets a call use a parsed schema, and the subjects that it had when it was last loaded, without
/// keeping the schema in memory.
///
/// Any number of waiting calls can refer to schemas that the cache has evicted, and each schema can
/// have megabytes of text. Only the cache therefore keeps the content in memory. The JVM reclaims
/// evicted content if it needs the memory, and the schema must then be loaded again.
///
/// Thread-safe.
///
/// @param content empty once the content has been reclaimed
public record ResolvedSchema(int id, Supplier<Optional<Content>> content) {

    /// The data of a schema.
    ///
    /// @param subjects includes those in which the schema is soft-deleted; not filtered for any
    ///   caller
    /// @param aliases the aliases of those subjects, which give no permission to see the schema
    public record Content(ParsedForm form, Set<String> subjects, Set<String> aliases) {}

    /// Creates a schema that is never reclaimed.
    public ResolvedSchema(int id, ParsedSchema parsed, Set<String> subjects) {
        this(id, () -> Optional.of(new Content(new ParsedForm.Fixed(parsed), subjects, Set.of())));
    }

    /// Returns a copy that cannot be reclaimed, or nothing if this schema already was. Callers must
    /// not keep the copy while they wait.
    public Optional<ResolvedSchema> pin() {
        var current = content.get();
        return current.map(_ -> new ResolvedSchema(id, () -> current));
    }

    /// Returns the parsed schema, which callers must not keep while they wait.
    ///
    /// @throws ApiException the error of [#reclaimed] or of [ParsedForm#parsed]
    public ParsedSchema parsed() {
        return form().parsed();
    }

    /// Returns [Content#form].
    ///
    /// @throws ApiException the error of [#reclaimed]
    public ParsedForm form() {
        return content.get().orElseThrow(ResolvedSchema::reclaimed).form();
    }

    /// Returns whether [#parsed] would succeed now.
    public boolean isParsed() {
        var current = content.get();
        return current.isPresent() && current.get().form().isAvailable();
    }

    /// Returns [Content#subjects].
    ///
    /// @throws ApiException the error of [#reclaimed]
    public Set<String> subjects() {
        return content.get().orElseThrow(ResolvedSchema::reclaimed).subjects();
    }

    /// Returns whether a subject has this schema, or is an alias of one that has it.
    ///
    /// @throws ApiException the error of [#reclaimed]
    public boolean isIn(String subject) {
        var current = content.get().orElseThrow(ResolvedSchema::reclaimed);
        return current.subjects().contains(subject) || current.aliases().contains(subject);
    }

    /// Returns a view whose only alias is `alias` if the subject `target` has this schema.
    public ResolvedSchema withAlias(String alias, String target) {
        UnaryOperator<Content> addAlias =
                each ->
                        each.subjects().contains(target)
                                ? new Content(each.form(), each.subjects(), Set.of(alias))
                                : each;
        return new ResolvedSchema(id, () -> content.get().map(addAlias));
    }

    /// Returns the retriable error for a call whose schema was reclaimed.
    public static ApiException reclaimed() {
        return new ApiException(
                ApiError.of(
                        ErrorReason.SCHEMA_REGISTRY_UNAVAILABLE,
                        "the node has discarded a schema of this request to free memory; retry"));
    }
}
