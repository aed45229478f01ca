// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import org.jspecify.annotations.Nullable;

/// Thrown when a migration step fails, for example because the source cluster is unavailable,
/// rejects a request or differs from the target. The message is one line.
public final class MigrationException extends RuntimeException {

    private static final long serialVersionUID = 1;

    private final Kind kind;

    private enum Kind {
        /// A permanent failure.
        FATAL,
        /// A transient failure, such as a broker restart or a leader change.
        RETRIABLE,
        /// The topic does not exist. A broker that has just started may report this temporarily.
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

    /// Returns whether a retry, possibly on another broker, may succeed.
    boolean isRetriable() {
        return kind != Kind.FATAL;
    }

    /// Returns whether the source reported that the topic does not exist.
    boolean isTopicMissing() {
        return kind == Kind.TOPIC_MISSING;
    }
}
