// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.validation;

import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.model.ResolvedSchema;
import dev.weir.broker.service.schema.model.SchemaEnvelope;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaMemoryPermit;
import dev.weir.broker.service.schema.model.SchemaResolver;
import dev.weir.record.RecordHeader;
import dev.weir.schema.InvalidDataException;
import dev.weir.schema.SchemaType;

import org.jspecify.annotations.Nullable;

import java.lang.ref.SoftReference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Finds the schemas that the keys or the values of one batch name, and checks that they belong to
/// the subject that the topic requires.
///
/// A cached schema can prove that a record is valid. It cannot prove the opposite, because the
/// producer may just have registered the schema at another node. A record is therefore rejected
/// only after its schema has been loaded for this batch.
///
/// Not thread-safe.
final class SchemaMatcher {

    /// The cost of a cache lookup, or of an ACL check for one subject, in steps of a [WorkBudget].
    private static final int LOOKUP_STEPS = 10;

    /// The most subjects whose ACLs are checked inline. A schema can have thousands.
    private static final int MAX_INLINE_SUBJECTS = 100;

    private final ValidationRule rule;
    private final SchemaResolver resolver;
    private final RequestContext caller;

    /// The results of this batch's loads, which the cache may be too small to keep. Their number is
    /// not limited, so the JVM may reclaim them.
    private @Nullable SoftReference<Map<SchemaKey, ResolvedSchema>> loaded;

    /// The schema that the current record names.
    private @Nullable SchemaKey key;

    /// The schema of `key`; null if it is not cached, does not exist, or is hidden from the caller.
    private @Nullable ResolvedSchema schema;

    /// Whether `schema` is the result of a load.
    private boolean isLoaded;

    /// Whether it must still be checked that the caller may see `schema`.
    private boolean needsAuthorization;

    /// The last record name whose subject contains `schema`; empty if subjects do not depend on it.
    private @Nullable String acceptedName;

    /// The subjects with a record name that have been looked up as aliases for the current record.
    private final List<String> triedSubjects = new ArrayList<>();

    /// The next such subject to look up.
    private @Nullable String untriedSubject;

    private long spentSteps;

    SchemaMatcher(ValidationRule rule, SchemaResolver resolver, RequestContext caller) {
        this.rule = rule;
        this.resolver = resolver;
        this.caller = caller;
    }

    ValidationRule rule() {
        return rule;
    }

    /// Checks the schema of a key or value.
    ///
    /// @param header the header that names the schema, if the record has one
    /// @param isInline whether to return null instead of doing slow work
    /// @return the payload, which should match [#schema]; or null if [#load] must be called first
    /// @throws InvalidDataException with a message that continues "the key" or "the value"
    @Nullable ByteBuffer match(ByteBuffer data, @Nullable ByteBuffer header, boolean isInline)
            throws InvalidDataException {
        boolean isSameId =
                header == null
                        && key instanceof SchemaKey.Id(int id)
                        && SchemaEnvelope.trySkipPrefix(data, id);
        var payload = isSameId ? data : select(data, header);
        untriedSubject = null;
        if (!tryAuthorize(isInline)) {
            return null;
        }
        var found = schema;
        if (found == null || !isInSubject(found, payload)) {
            if (!isLoaded || untriedSubject != null) {
                return null;
            }
            throw new InvalidDataException(
                    "names schema %s, which is not registered in %s"
                            .formatted(describeKey(), rule.describeSubject()));
        }
        triedSubjects.clear();
        int extraHeaderBytes = payload.remaining() - data.remaining();
        if (extraHeaderBytes > 0
                && !(found.form().type() == SchemaType.PROTOBUF
                        && startsWithMessageIndexes(payload, extraHeaderBytes))) {
            throw new InvalidDataException(
                    "has unexpected bytes in its header " + rule.part().headerName());
        }
        return payload;
    }

    /// Returns the schema of the payload that [#match] has returned.
    ResolvedSchema schema() {
        return Objects.requireNonNull(schema);
    }

    /// Starts to load the schema that [#match] lacked. The result must be passed to [#onLoaded].
    CompletableFuture<Optional<ResolvedSchema>> load() {
        var missing = Objects.requireNonNull(key);
        var subject = rule.appendsRecordName() ? untriedSubject : rule.subject();
        return subject == null
                ? resolver.load(caller, missing)
                : resolver.loadFor(caller, missing, subject);
    }

    SchemaMemoryPermit openPermit() {
        return resolver.workMemory().open(caller);
    }

    void onLoaded(Optional<ResolvedSchema> result) {
        result.ifPresent(found -> loadResults().put(Objects.requireNonNull(key), found));
        use(result.orElse(null));
        isLoaded = true;
        if (untriedSubject != null) {
            triedSubjects.add(untriedSubject);
        }
    }

    private Map<SchemaKey, ResolvedSchema> loadResults() {
        var results = loaded == null ? null : loaded.get();
        if (results == null) {
            results = new HashMap<>();
            loaded = new SoftReference<>(results);
        }
        return results;
    }

    /// Returns whether the JVM has reclaimed the current schema. [#match] then requests a new load.
    boolean discardIfReclaimed() {
        if (schema == null || schema.content().get().isPresent()) {
            return false;
        }
        use(null);
        isLoaded = false;
        triedSubjects.clear();
        return true;
    }

    /// Returns the steps that lookups have taken since the previous call.
    long takeSpentSteps() {
        long steps = spentSteps;
        spentSteps = 0;
        return steps;
    }

    /// Switches to the schema that `data` names, and returns its payload.
    private ByteBuffer select(ByteBuffer data, @Nullable ByteBuffer header)
            throws InvalidDataException {
        var name = rule.part().headerName();
        List<RecordHeader> headers =
                header == null ? List.of() : List.of(new RecordHeader(name, header));
        var envelope = SchemaEnvelope.parse(data, headers, name);
        if (envelope == null) {
            throw new InvalidDataException(
                    "names no schema; serialize it with a schema of " + rule.describeSubject());
        }
        if (!envelope.schema().equals(key)) {
            key = envelope.schema();
            var earlier = loaded == null ? null : loadResults().get(envelope.schema());
            isLoaded = earlier != null && earlier.content().get().isPresent();
            use(isLoaded ? earlier : cached(envelope.schema()));
        }
        return envelope.payload();
    }

    private @Nullable ResolvedSchema cached(SchemaKey wanted) {
        var found = resolver.cachedFor(wanted, rule.subject());
        boolean needsStructure = rule.checksPayload() || rule.appendsRecordName();
        return found != null && needsStructure && !found.isParsed() ? null : found;
    }

    private void use(@Nullable ResolvedSchema found) {
        schema = found;
        acceptedName = null;
        spentSteps += LOOKUP_STEPS;
        // The permission to write to the topic covers only the topic's own two subjects.
        needsAuthorization = rule.appendsRecordName();
    }

    /// Drops the schema if it is hidden. Returns false if that is too slow to find out inline.
    private boolean tryAuthorize(boolean isInline) {
        var found = schema;
        if (found == null || !needsAuthorization) {
            return true;
        }
        if (isInline && found.subjects().size() > MAX_INLINE_SUBJECTS) {
            return false;
        }
        spentSteps += (long) LOOKUP_STEPS * found.subjects().size();
        schema = resolver.isVisible(caller, found) ? found : null;
        needsAuthorization = false;
        return true;
    }

    private boolean isInSubject(ResolvedSchema found, ByteBuffer payload)
            throws InvalidDataException {
        if (!rule.appendsRecordName()) {
            return isInSubjectOf(found, "");
        }
        for (var name : recordNames(found, payload)) {
            if (isInSubjectOf(found, name)) {
                return true;
            }
        }
        return false;
    }

    private boolean isInSubjectOf(ResolvedSchema found, String name) {
        if (name.equals(acceptedName)) {
            return true;
        }
        spentSteps += name.length();
        var subject = rule.subject().concat(name);
        boolean isContained = found.isIn(subject);
        if (!isContained && rule.appendsRecordName() && !triedSubjects.contains(subject)) {
            // An external registry's aliases can only be looked up by name.
            var aliased = resolver.cachedFor(Objects.requireNonNull(key), subject);
            isContained = aliased != null && aliased.isIn(subject);
            untriedSubject = subject;
        }
        acceptedName = isContained ? name : null;
        return isContained;
    }

    private List<String> recordNames(ResolvedSchema found, ByteBuffer payload)
            throws InvalidDataException {
        spentSteps++;
        try {
            return found.parsed().recordNames(payload.duplicate());
        } catch (InvalidDataException e) {
            throw new InvalidDataException(
                    "does not match schema " + found.id() + ": " + e.getMessage());
        }
    }

    /// Returns whether the first bytes of a payload are exactly Protobuf's message indexes: a count
    /// and that many varints. Consumers would not see any further data in the header.
    private static boolean startsWithMessageIndexes(ByteBuffer payload, int lengthBytes) {
        int start = payload.position();
        int varints = 0;
        for (int i = 0; i < lengthBytes; i++) {
            varints += payload.get(start + i) >= 0 ? 1 : 0;
        }
        // The zigzag encoding doubles the count.
        return payload.get(start + lengthBytes - 1) >= 0 && payload.get(start) == 2 * (varints - 1);
    }

    private String describeKey() {
        return switch (Objects.requireNonNull(key)) {
            case SchemaKey.Id(int id) -> Integer.toString(id);
            case SchemaKey.Guid(var guid) -> guid.toString();
        };
    }
}
