// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.model.ParsedForm;
import dev.weir.broker.service.schema.model.ResolvedSchema;
import dev.weir.broker.service.schema.model.SchemaWorkMemory;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaType;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.lang.ref.SoftReference;
import java.util.function.Predicate;

/// Holds a parsed schema in a soft reference, unless the cache has space to retain it.
///
/// A parsed schema can be a hundred times as large as its text. The cache therefore keeps only the
/// text of a schema whose parsed form would evict most other entries.
///
/// Thread-safe.
final class SoftParsedSchema implements ParsedForm {

    /// An owner's parse is not repeated for this long after a refusal, because clients retry at
    /// once.
    static final long BACKOFF_MS = 1_000;

    private record Refusal(ApiError error, ResourceOwner owner, long timeMs) {}

    private final SchemaSource source;
    private final Predicate<SoftParsedSchema> hasCacheEntry;
    private final Runnable onUnavailable;

    private volatile @Nullable SoftReference<ParsedSchema> reference;
    private volatile @Nullable ParsedSchema retained;
    private volatile @Nullable Refusal refusal;

    /// @param onUnavailable called whenever a request fails because the parse was refused
    SoftParsedSchema(
            SchemaSource source,
            Predicate<SoftParsedSchema> hasCacheEntry,
            Runnable onUnavailable) {
        this.source = source;
        this.hasCacheEntry = hasCacheEntry;
        this.onUnavailable = onUnavailable;
    }

    private @Nullable ParsedSchema peek() {
        var current = reference;
        return current == null ? null : current.get();
    }

    /// Returns whether the schema is in memory, or its last parse was refused.
    boolean hasResult() {
        return refusal != null || isAvailable();
    }

    /// Parses the schema unless it is available, or records that the caller lacks the memory.
    /// Blocks.
    synchronized void parse(SchemaWorkMemory memory, RequestContext caller, Clock clock) {
        var last = refusal;
        var owner = caller.owner().withoutClientId();
        if (isAvailable()
                || (last != null
                        && last.owner.equals(owner)
                        && clock.monotonicMs() - last.timeMs < BACKOFF_MS)) {
            return;
        }
        try (var permit = memory.open(caller)) {
            reference = new SoftReference<>(SchemaAnalyzer.parseStored(source, permit));
            refusal = null;
        } catch (ApiException e) {
            refusal = new Refusal(e.error(), owner, clock.monotonicMs());
        }
    }

    /// Keeps the schema in memory if it has at most `maxBytes`. Returns whether that is a change.
    boolean tryRetain(long maxBytes) {
        var schema = peek();
        if (retained != null || schema == null || schema.memoryBytes() > maxBytes) {
            return false;
        }
        retained = schema;
        return true;
    }

    long retainedBytes() {
        var schema = retained;
        return schema == null ? 0 : schema.memoryBytes();
    }

    @Override
    public SchemaType type() {
        return source.type();
    }

    @Override
    public boolean isAvailable() {
        return peek() != null;
    }

    @Override
    public ParsedSchema parsed() {
        var last = refusal;
        var schema = peek();
        if (schema != null) {
            return schema;
        }
        if (last == null) {
            throw ResolvedSchema.reclaimed();
        }
        onUnavailable.run();
        throw new ApiException(last.error);
    }

    @Override
    public boolean isCached() {
        return retained != null && hasCacheEntry.test(this);
    }
}
