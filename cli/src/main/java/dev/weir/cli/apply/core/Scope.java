// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.core;

import dev.weir.common.security.Acl;
import dev.weir.common.security.AclPatternType;
import dev.weir.common.text.TextEscaper;
import dev.weir.common.validation.TopicNameValidator;

import java.util.List;
import java.util.Optional;

/// The part of a cluster that a set of files owns, and in which `--prune` deletes what they lack.
///
/// A pattern is a name, a prefix such as `orders*`, or `*`. An ACL belongs to the owner of its
/// resource, whichever user it names, as with the permission `GRANT`. It is in the scope only if
/// one pattern covers all of its resources, so the owner of `orders*` cannot delete an ACL on `*`.
///
/// @param exceptions patterns for names of any kind that are outside the scope
/// @param hasCluster whether the scope has all quotas, and the ACLs on other types of resources
public record Scope(
        List<String> topics,
        List<String> groups,
        List<String> transactionalIds,
        List<String> subjects,
        List<String> exceptions,
        boolean hasCluster) {

    /// The scope of files that declare none.
    public static final Scope NOTHING = of(List.of(), false);

    /// The whole cluster, except for its internal topics.
    public static final Scope EVERYTHING = of(List.of(Acl.WILDCARD), true);

    /// Returns a scope with the same patterns for all kinds of names.
    public static Scope of(List<String> patterns, boolean hasCluster) {
        return new Scope(patterns, patterns, patterns, patterns, List.of(), hasCluster);
    }

    /// Returns why a text is not a pattern, or empty if it is one.
    public static Optional<String> validatePattern(String pattern) {
        int wildcard = pattern.indexOf('*');
        return !pattern.isEmpty() && (wildcard < 0 || wildcard == pattern.length() - 1)
                ? Optional.empty()
                : Optional.of(
                        TextEscaper.quote(pattern)
                                + " is not a name, a prefix such as 'orders*', or '*' for all");
    }

    /// Returns the pattern for the resources of an ACL.
    public static String patternOf(Acl acl) {
        return acl.resourceName()
                + (acl.patternType() == AclPatternType.PREFIXED ? Acl.WILDCARD : "");
    }

    /// Returns false for an internal topic.
    public boolean hasTopic(String name) {
        return !TopicNameValidator.isInternal(name) && has(topics, name);
    }

    public boolean hasGroup(String name) {
        return has(groups, name);
    }

    /// Returns false for the empty name, which stands for the registry.
    public boolean hasSubject(String name) {
        return !name.isEmpty() && has(subjects, name);
    }

    public boolean hasAcl(Acl acl) {
        return switch (acl.resourceType()) {
            case TOPIC -> has(topics, patternOf(acl));
            case GROUP -> has(groups, patternOf(acl));
            case TRANSACTIONAL_ID -> has(transactionalIds, patternOf(acl));
            case CLUSTER, DELEGATION_TOKEN, USER -> hasCluster;
        };
    }

    /// Returns whether [#hasAcl] is true for any ACL.
    public boolean mayHaveAcls() {
        return hasCluster || !topics.isEmpty() || !groups.isEmpty() || !transactionalIds.isEmpty();
    }

    private boolean has(List<String> patterns, String name) {
        return matches(patterns, name) && !matches(exceptions, name);
    }

    private static boolean matches(List<String> patterns, String name) {
        return patterns.stream()
                .anyMatch(
                        pattern ->
                                pattern.endsWith(Acl.WILDCARD)
                                        ? name.regionMatches(0, pattern, 0, pattern.length() - 1)
                                        : name.equals(pattern));
    }
}
