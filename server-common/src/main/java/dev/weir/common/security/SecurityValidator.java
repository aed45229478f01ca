// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import java.util.Collections;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Validates new users, ACLs and quotas. Each method returns the first violation as a sentence for
/// the client, or empty if there is none. Stateless.
public final class SecurityValidator {
    /// The length of the longest user name, client id or resource name, in UTF-16 code units.
    public static final int MAX_NAME_LENGTH = 255;

    private static final String ANONYMOUS = "anonymous";
    private static final Pattern NODE_NAME = Pattern.compile("node-[0-9]+");

    private SecurityValidator() {}

    /// Checks the name of a user, without the `User:` prefix.
    public static Optional<String> userName(String name) {
        var violation = name("user name", name);
        if (violation.isPresent()) {
            return violation;
        }
        if (name.equalsIgnoreCase(ANONYMOUS)) {
            return Optional.of(
                    "the user name '"
                            + name
                            + "' is reserved for clients without credentials, which have no"
                            + " permissions on a secure listener");
        }
        if (name.equals(Acl.WILDCARD)) {
            return Optional.of("'*' is not a user name; in an ACL, User:* stands for all users");
        }
        return name.equals(name.strip())
                ? Optional.empty()
                : Optional.of("the user name '" + name + "' begins or ends with white space");
    }

    /// Checks the name for a first password or a new certificate. Logs show nodes as `node-N`, so
    /// only users that already have such a name may keep it. It gives them no permission.
    public static Optional<String> newUserName(String name) {
        return NODE_NAME.matcher(name).matches()
                ? Optional.of(
                        "the user name '" + name + "' is reserved for a node; choose another name")
                : userName(name);
    }

    /// Checks a change of verifiers, except against the user's current state.
    public static Optional<String> userChange(UserChange change) {
        if (!Collections.disjoint(change.remove(), change.set().keySet())) {
            return Optional.of("a credential cannot be set and deleted in the same request");
        }
        // A removal needs no valid name: it only has to match an existing one.
        var violation =
                change.set().isEmpty() ? name("user name", change.user()) : userName(change.user());
        for (var entry : change.set().entrySet()) {
            violation = violation.or(() -> verifier(entry.getKey(), entry.getValue()));
        }
        return violation;
    }

    /// Checks an ACL. The caller must already have converted its host to the canonical form.
    public static Optional<String> acl(Acl acl) {
        return resource(acl)
                .or(() -> operation(acl))
                .or(() -> principal(acl.principal()))
                .or(() -> name("host", acl.host()));
    }

    /// Checks that a filter's values are short enough to match an ACL.
    public static Optional<String> filter(AclFilter filter) {
        int maxLength = Acl.USER_PREFIX.length() + MAX_NAME_LENGTH;
        return Stream.of(filter.resourceName(), filter.principal(), filter.host())
                .flatMap(Optional::stream)
                .filter(text -> text.length() > maxLength)
                .findFirst()
                .map(text -> tooLong("value in the ACL filter", text));
    }

    /// Checks a change of quotas.
    public static Optional<String> quotaChange(QuotaChange change) {
        var entity = change.entity();
        boolean hasIp = !(entity.ip() instanceof QuotaEntity.Absent);
        if (entity.equals(QuotaEntity.ofIp(entity.ip())) != hasIp) {
            return Optional.of(
                    "a quota needs a user, a client id, or both; or else only an IP address");
        }
        var violation =
                quotaName("user name", entity.user())
                        .or(() -> quotaName("client id", entity.clientId()))
                        .or(() -> quotaName("IP address", entity.ip()));
        for (var entry : change.values().entrySet()) {
            var key = entry.getKey();
            violation =
                    violation.or(
                            () -> entry.getValue().flatMap(value -> quotaValue(key, value, hasIp)));
        }
        return violation;
    }

    private static Optional<String> verifier(ScramAlgorithm algorithm, ScramVerifier verifier) {
        int iterations = verifier.iterations();
        if (iterations < ScramVerifier.MIN_ITERATIONS
                || iterations > ScramVerifier.MAX_ITERATIONS) {
            return Optional.of(
                    "the iteration count must be between %d and %d, but is %d"
                            .formatted(
                                    ScramVerifier.MIN_ITERATIONS,
                                    ScramVerifier.MAX_ITERATIONS,
                                    iterations));
        }
        int saltBytes = verifier.salt().length;
        if (saltBytes == 0 || saltBytes > ScramVerifier.MAX_SALT_BYTES) {
            return Optional.of(
                    "the salt must have 1 to %d bytes, but has %d"
                            .formatted(ScramVerifier.MAX_SALT_BYTES, saltBytes));
        }
        return verifier.storedKey().length == algorithm.keyBytes()
                        && verifier.serverKey().length == algorithm.keyBytes()
                ? Optional.empty()
                : Optional.of(
                        "the keys of %s must have %d bytes"
                                .formatted(algorithm.mechanismName(), algorithm.keyBytes()));
    }

    private static Optional<String> resource(Acl acl) {
        var name = acl.resourceName();
        var violation = name("resource name", name);
        if (violation.isPresent()) {
            return violation;
        }
        boolean isLiteral = acl.patternType() == AclPatternType.LITERAL;
        if (acl.resourceType() == AclResourceType.CLUSTER) {
            return isLiteral && name.equals(Acl.CLUSTER_NAME)
                    ? Optional.empty()
                    : Optional.of(
                            "the only name of the cluster resource is the literal '"
                                    + Acl.CLUSTER_NAME
                                    + "'");
        }
        if (name.equals(Acl.WILDCARD)) {
            return isLiteral
                    ? Optional.empty()
                    : Optional.of(
                            "the prefix '*' would match only names that begin with '*'; use the"
                                    + " literal name '*' for all");
        }
        if (name.contains(Acl.WILDCARD)) {
            return Optional.of(
                    "'*' is not a wildcard in the resource name '"
                            + name
                            + "'; use a literal name, where '*' alone means all, or a prefixed name"
                            + " without '*'");
        }
        if (acl.resourceType() == AclResourceType.TOPIC
                && !name.chars().allMatch(SecurityValidator::isTopicCharacter)) {
            return Optional.of(
                    "no topic can match '"
                            + name
                            + "': topic names consist of ASCII letters, digits, '.', '_' and '-'");
        }
        return Optional.empty();
    }

    private static Optional<String> operation(Acl acl) {
        var type = acl.resourceType();
        if (acl.operation() == AclOperation.OPERATE && type != AclResourceType.CLUSTER) {
            return Optional.of("OPERATE applies only to the cluster, not to " + type);
        }
        return acl.operation() == AclOperation.GRANT
                        && type != AclResourceType.TOPIC
                        && type != AclResourceType.GROUP
                        && type != AclResourceType.TRANSACTIONAL_ID
                ? Optional.of(
                        "GRANT applies only to topics, groups and transactional ids, not to "
                                + type)
                : Optional.empty();
    }

    private static boolean isTopicCharacter(int c) {
        return c < 128 && (Character.isLetterOrDigit(c) || c == '.' || c == '_' || c == '-');
    }

    private static Optional<String> principal(String principal) {
        if (!principal.startsWith(Acl.USER_PREFIX)) {
            return name("principal", principal)
                    .or(
                            () ->
                                    Optional.of(
                                            "the principal '"
                                                    + principal
                                                    + "' must have the form User:NAME, or be User:*"
                                                    + " for all users"));
        }
        var user = principal.substring(Acl.USER_PREFIX.length());
        return principal.equals(Acl.ANY_USER) ? Optional.empty() : userName(user);
    }

    private static Optional<String> quotaName(String noun, QuotaEntity.Part part) {
        return part instanceof QuotaEntity.Named(var name) ? name(noun, name) : Optional.empty();
    }

    private static Optional<String> quotaValue(QuotaKey key, double value, boolean hasIp) {
        if (hasIp != (key == QuotaKey.CONNECTION_CREATION_RATE)) {
            return Optional.of(
                    key.configName()
                            + (hasIp
                                    ? " applies only to users and client ids"
                                    : " applies only to IP addresses"));
        }
        if (!Double.isFinite(value) || value <= 0) {
            return Optional.of(
                    key.configName()
                            + " must be a positive number, but is "
                            + value
                            + "; delete the quota to remove the limit");
        }
        if (key == QuotaKey.REQUEST_PERCENTAGE || key == QuotaKey.CONTROLLER_MUTATION_RATE) {
            return Optional.empty();
        }
        return value != Math.rint(value) || value > (double) Long.MAX_VALUE
                ? Optional.of(
                        key.configName() + " must be a whole number below 2^63, but is " + value)
                : Optional.empty();
    }

    /// Checks the rules for all names, after which a name is safe to quote in a message.
    private static Optional<String> name(String noun, String name) {
        if (name.isEmpty()) {
            return Optional.of("the " + noun + " is empty");
        }
        if (name.length() > MAX_NAME_LENGTH) {
            return Optional.of(tooLong(noun, name));
        }
        // An unpaired surrogate would not survive the encoding as UTF-8.
        return name.codePoints()
                        .anyMatch(
                                c ->
                                        Character.isISOControl(c)
                                                || Character.getType(c) == Character.SURROGATE)
                ? Optional.of(
                        "the " + noun + " contains a control character or is not valid Unicode")
                : Optional.empty();
    }

    private static String tooLong(String noun, String name) {
        return "the %s has %d characters; the limit is %d"
                .formatted(noun, name.length(), MAX_NAME_LENGTH);
    }
}
