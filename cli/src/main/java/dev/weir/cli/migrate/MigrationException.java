// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.common.ExpectedFailure;

import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

import java.nio.file.NoSuchFileException;

/// Thrown when a migration step fails, for example because the source cluster is unavailable,
/// rejects a request or differs from the target. The message is one line.
public final class MigrationException extends RuntimeException implements ExpectedFailure {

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

    /// Reports that the records in Weir are not those of the source topic.
    static MigrationException notACopy(String evidence) {
        return fatal(
                evidence
                        + ", so the source topic was created again or has lost records, or another"
                        + " client has written to it in Weir; delete the topic in Weir, or skip it"
                        + " with --exclude");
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

    /// Converts an error of the source.
    ///
    /// @param operation completes "Kafka rejected the request" in the message
    static MigrationException rejected(String operation, Throwable error) {
        var kind =
                switch (error) {
                    case UnknownTopicOrPartitionException _, UnknownTopicIdException _ ->
                            Kind.TOPIC_MISSING;
                    case CorruptRecordException _ -> Kind.FATAL;
                    case RetriableException _ -> Kind.RETRIABLE;
                    default -> Kind.FATAL;
                };
        return new MigrationException(
                kind,
                "Kafka rejected the request %s: %s".formatted(operation, describe(error)),
                error);
    }

    /// Joins the distinct messages of `failure` and its causes into one line.
    static String describe(Throwable failure) {
        var text = new StringBuilder();
        for (var each = failure; each != null; each = each.getCause()) {
            var message =
                    each instanceof NoSuchFileException
                            ? "there is no such file"
                            : each.getMessage();
            // An exception without a message of its own repeats the class and message of its cause.
            if (message != null
                    && text.indexOf(message) < 0
                    && !message.equals(String.valueOf(each.getCause()))) {
                text.append(text.isEmpty() ? "" : ": ").append(message);
            }
        }
        return text.toString().strip().replaceAll("\\s+", " ");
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
