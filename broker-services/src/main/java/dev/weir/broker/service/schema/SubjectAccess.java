// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import static dev.weir.broker.foundation.error.MessageSanitizer.quote;

import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.DeniedResource;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.broker.service.schema.state.RegistryState;
import dev.weir.broker.service.schema.state.SchemaSizes;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Validates and authorizes subjects. A subject is authorized as the topic whose name is the
/// subject without a final `-key` or `-value`, so a topic's ACLs also cover its schemas.
/// Thread-safe.
final class SubjectAccess {
    private static final int MAX_SUBJECT_BYTES = 512;

    /// The most subjects of a schema that are cheap enough to test for every lookup.
    private static final int FEW_SUBJECTS = 8;

    /// The size at which [#hints] is cleared.
    private static final int MAX_HINTS = 4_096;

    private static final List<String> SUFFIXES = List.of("-value", "-key");

    private record HintKey(Principal principal, int schemaId) {}

    private final AccessControl access;

    /// The subject through which a user last saw a schema that has many. A hint grants nothing.
    private final Map<HintKey, String> hints = new ConcurrentHashMap<>();

    SubjectAccess(AccessControl access) {
        this.access = access;
    }

    /// Throws `INVALID_SUBJECT` unless the name is valid.
    static void requireValid(String subject) {
        if (subject.isEmpty()
                || SchemaSizes.utf8Bytes(subject) > MAX_SUBJECT_BYTES
                || subject.codePoints()
                        .anyMatch(
                                c ->
                                        Character.isISOControl(c)
                                                || Character.getType(c) == Character.SURROGATE)) {
            throw SchemaError.INVALID_SUBJECT.toException(
                    "the subject %s must have 1 to %d bytes and no control characters"
                            .formatted(quote(subject), MAX_SUBJECT_BYTES));
        }
        if (subject.startsWith(":.") || subject.startsWith(":*:")) {
            throw SchemaError.INVALID_SUBJECT.toException(
                    "the subject "
                            + quote(subject)
                            + " names a context, but contexts are not supported; use a plain prefix"
                            + " instead");
        }
    }

    /// Throws `INVALID_SUBJECT` or `ACL_DENIED` unless the caller may perform the operation.
    void require(RequestContext caller, Operation operation, String subject) {
        requireValid(subject);
        access.requireTopic(caller, operation, topicOf(subject));
    }

    /// Returns the subject to which a request applies: the target of an alias, and otherwise
    /// `name`. Throws `ACL_DENIED` unless the caller may perform the operation on that target too.
    String resolve(RequestContext caller, Operation operation, RegistryState state, String name) {
        var target = state.aliasTarget(name);
        target.ifPresent(subject -> require(caller, operation, subject));
        return target.orElse(name);
    }

    /// Throws `ACL_DENIED`, without naming a subject, unless the caller may describe all of them.
    void requireDependencies(RequestContext caller, List<SchemaVersion> dependencies) {
        if (!dependencies.stream().allMatch(each -> mayDescribe(caller, each.subject()))) {
            throw access.deny(
                    caller,
                    "DESCRIBE all subjects that the schema refers to indirectly",
                    DeniedResource.TOPIC);
        }
    }

    boolean mayDescribe(RequestContext caller, String subject) {
        return access.mayDescribeTopic(caller, topicOf(subject));
    }

    /// Returns whether the caller may describe one of a schema's subjects.
    boolean maySee(RequestContext caller, int schemaId, Set<String> subjects) {
        if (isKnownToSee(caller, schemaId, subjects)) {
            return true;
        }
        var found = subjects.stream().filter(each -> mayDescribe(caller, each)).findAny();
        if (hints.size() >= MAX_HINTS) {
            hints.clear();
        }
        found.ifPresent(subject -> hints.put(new HintKey(caller.principal(), schemaId), subject));
        return found.isPresent();
    }

    /// Like [#maySee] in constant time, but can miss a subject if the schema has many.
    boolean isKnownToSee(RequestContext caller, int schemaId, Set<String> subjects) {
        int tested = 0;
        for (var subject : subjects) {
            if (mayDescribe(caller, subject)) {
                return true;
            }
            if (++tested == FEW_SUBJECTS) {
                break;
            }
        }
        var hint = hints.get(new HintKey(caller.principal(), schemaId));
        return hint != null && subjects.contains(hint) && mayDescribe(caller, hint);
    }

    private static String topicOf(String subject) {
        for (var suffix : SUFFIXES) {
            if (subject.endsWith(suffix) && subject.length() > suffix.length()) {
                return subject.substring(0, subject.length() - suffix.length());
            }
        }
        return subject;
    }
}
