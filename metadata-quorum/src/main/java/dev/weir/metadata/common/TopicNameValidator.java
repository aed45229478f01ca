// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.common;

import java.util.Optional;
import java.util.Set;

/// The rules that topic names keep (Kafka's).
public final class TopicNameValidator {

    /// Longest name, in characters; leaves room for a suffix in a file name of 255.
    public static final int MAX_LENGTH = 249;

    /// Those that Kafka's clients know as the brokers' own too. Other names may begin with `__`:
    /// connectors make such topics.
    private static final Set<String> INTERNAL =
            Set.of("__consumer_offsets", "__transaction_state", "__share_group_state");

    private TopicNameValidator() {}

    /// Why `name` is no topic name.
    ///
    /// @return one sentence without the name in full; empty if the name is fine
    public static Optional<String> validate(String name) {
        if (name.isEmpty()) {
            return Optional.of("a topic name is empty");
        }
        if (name.length() > MAX_LENGTH) {
            return Optional.of(
                    "a topic name has " + name.length() + " characters, at most " + MAX_LENGTH);
        }
        if (name.equals(".") || name.equals("..")) {
            return Optional.of("a topic name is '" + name + "'");
        }
        for (var i = 0; i < name.length(); i++) {
            if (!isAllowed(name.charAt(i))) {
                return Optional.of(
                        "a topic name has a character other than a-z, A-Z, 0-9, '.', '_' and '-'"
                                + " at position "
                                + i);
            }
        }
        return Optional.empty();
    }

    /// Whether `name` belongs to Weir itself; such topics are not created by clients.
    public static boolean isInternal(String name) {
        return INTERNAL.contains(name);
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
