// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import org.jspecify.annotations.Nullable;

/// The cluster that is copied does not answer, or answers with a refusal. The message is one line.
public final class MigrationException extends RuntimeException {

    private static final long serialVersionUID = 1;

    private final Kind kind;

    private enum Kind {
        /// It stays so.
        FATAL,
        /// It may be over soon: a broker stops, a leader moves.
        RETRIABLE,
        /// There is no such topic. A broker that has just started says so too.
        TOPIC_MISSING
    }

    private MigrationException(Kind kind, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    static MigrationException fatal(String message) {
        return new MigrationException(Kind.FATAL, message, null);
    }

    static MigrationException fatal(String message, Throwable cause) {
        return new MigrationException(Kind.FATAL, message, cause);
    }

    static MigrationException retriable(String message) {
        return new MigrationException(Kind.RETRIABLE, message, null);
    }

    static MigrationException retriable(String message, Throwable cause) {
        return new MigrationException(Kind.RETRIABLE, message, cause);
    }

    static MigrationException topicMissing(String message) {
        return new MigrationException(Kind.TOPIC_MISSING, message, null);
    }

    /// Whether asking again, perhaps another broker, may help.
    boolean isRetriable() {
        return kind != Kind.FATAL;
    }

    /// Whether the topic was not there.
    boolean isTopicMissing() {
        return kind == Kind.TOPIC_MISSING;
    }
}
