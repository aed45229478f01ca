// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.validation;

import java.util.Optional;
import java.util.Set;

/// Validates topic names, using the same rules as Kafka.
public final class TopicNameValidator {

    /// The maximum length of a name. It leaves space for a suffix within a file name of 255
    /// characters.
    public static final int MAX_LENGTH = 249;

    /// The internal topic that stores the audit log.
    public static final String AUDIT_TOPIC = "__weir_audit";

    /// The internal topic that stores the state of the group coordinators.
    public static final String CONSUMER_OFFSETS_TOPIC = "__consumer_offsets";

    /// The internal topic that stores the state of the transaction coordinators.
    public static final String TRANSACTION_STATE_TOPIC = "__transaction_state";

    /// The internal topic that stores the state of the schema registry.
    public static final String SCHEMAS_TOPIC = "__weir_schemas";

    /// Weir's own topics and those that Kafka clients also treat as internal. Other names may start
    /// with `__`, because connectors create such topics.
    private static final Set<String> INTERNAL =
            Set.of(
                    CONSUMER_OFFSETS_TOPIC,
                    TRANSACTION_STATE_TOPIC,
                    "__share_group_state",
                    SCHEMAS_TOPIC,
                    AUDIT_TOPIC);

    private TopicNameValidator() {}

    /// Returns why `name` is not a valid topic name, or empty if it is valid. The message never
    /// repeats an arbitrary name.
    public static Optional<String> validate(String name) {
        if (name.isEmpty()) {
            return Optional.of("the topic name is empty");
        }
        if (name.length() > MAX_LENGTH) {
            return Optional.of(
                    "the topic name has "
                            + name.length()
                            + " characters, but at most "
                            + MAX_LENGTH
                            + " are allowed");
        }
        if (name.equals(".") || name.equals("..")) {
            return Optional.of("the topic name cannot be '" + name + "'");
        }
        for (var i = 0; i < name.length(); i++) {
            if (!isAllowed(name.charAt(i))) {
                return Optional.of(
                        "the topic name has a character other than a-z, A-Z, 0-9, '.', '_' and '-'"
                                + " at position "
                                + i);
            }
        }
        return Optional.empty();
    }

    /// Returns whether `name` is an internal topic, which clients may not create.
    public static boolean isInternal(String name) {
        return INTERNAL.contains(name);
    }

    /// Returns whether `name` is an internal topic that only super users may configure.
    public static boolean isRestricted(String name) {
        return name.equals(AUDIT_TOPIC) || name.equals(SCHEMAS_TOPIC);
    }

    /// Returns the names of all internal topics, in no particular order.
    public static Set<String> internalNames() {
        return INTERNAL;
    }

    private static boolean isAllowed(char c) {
        return (c >= 'a' && c <= 'z')
                || (c >= 'A' && c <= 'Z')
                || (c >= '0' && c <= '9')
                || c == '.'
                || c == '_'
                || c == '-';
    }
}
