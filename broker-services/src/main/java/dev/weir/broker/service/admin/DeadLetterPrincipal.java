// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.metadata.image.ClusterImage;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Stores and reads the identity with which a share group's dead letters are copied.
///
/// A node copies dead letters in the background, without a client's request. If it used its own
/// permissions, anyone who may configure a group could write to any topic. The caller that changes
/// a dead-letter setting is therefore stored with the change, as `user:NAME@HOST` or
/// `super:NAME@HOST`, and every copy is authorized as that caller. Stateless.
public final class DeadLetterPrincipal {

    private static final String KEY = GroupConfigKeys.DEAD_LETTER_PRINCIPAL.name();
    private static final String TOPIC_KEY = GroupConfigKeys.DEAD_LETTER_TOPIC.name();
    private static final List<String> DEAD_LETTER_KEYS =
            List.of(KEY, TOPIC_KEY, GroupConfigKeys.DEAD_LETTER_COPY_RECORD.name());
    private static final Pattern FORMAT = Pattern.compile("(user|super):(.+)@([^@]*)");

    private DeadLetterPrincipal() {}

    /// Returns the context for a stored value, or empty if the value is malformed.
    public static Optional<RequestContext> parse(String text) {
        var parts = FORMAT.matcher(text);
        if (!parts.matches()) {
            return Optional.empty();
        }
        Principal principal =
                parts.group(1).equals("user")
                        ? new Principal.User(parts.group(2))
                        : new Principal.SuperUser(parts.group(2));
        var host = parts.group(3);
        try {
            var address =
                    host.isEmpty()
                            ? RequestContext.NO_ADDRESS
                            : new InetSocketAddress(InetAddress.ofLiteral(host), 0);
            return Optional.of(
                    RequestContext.ofConnection(
                            principal, "internal", address, RequestContext.Source.THIS_NODE));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }

    /// Returns `changes` together with the change of the principal that they imply. Only a super
    /// user may supply another principal, which a restore from a backup needs.
    ///
    /// @throws ApiException `ACL_DENIED` without `WRITE` on the dead-letter topic, or
    ///   `INVALID_CONFIG` for a malformed principal
    static SortedMap<String, Optional<String>> addTo(
            SortedMap<String, Optional<String>> changes,
            ConfigScope group,
            ClusterImage image,
            AccessControl access,
            RequestContext caller) {
        if (Collections.disjoint(DEAD_LETTER_KEYS, changes.keySet())) {
            return changes;
        }
        var result = new TreeMap<>(changes);
        var topic =
                changes.getOrDefault(TOPIC_KEY, image.configs().explicitValue(group, TOPIC_KEY))
                        .orElse("");
        if (topic.isEmpty()) {
            result.put(KEY, Optional.empty());
            return result;
        }
        access.requireTopic(caller, Operation.WRITE, topic);
        var principal =
                changes.getOrDefault(KEY, Optional.empty())
                        .filter(text -> !text.isEmpty() && access.isSuperUser(caller))
                        .orElseGet(() -> format(caller));
        if (parse(principal).isEmpty()) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.INVALID_CONFIG,
                            "%s cannot be %s: it must be user:NAME@IP or super:NAME@IP"
                                    .formatted(KEY, MessageSanitizer.quote(principal))));
        }
        result.put(KEY, Optional.of(principal));
        return result;
    }

    private static String format(RequestContext caller) {
        var role = caller.principal() instanceof Principal.User ? "user:" : "super:";
        return role + caller.principal().name() + "@" + caller.host();
    }
}
