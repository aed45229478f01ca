// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.error;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// A protocol-independent error response, which a protocol adapter converts into a gRPC status or a
/// Kafka error code.
///
/// @param reason the documented error code
/// @param message a human-readable cause and remedy; escaped to one line and truncated if necessary
/// @param metadata machine-readable details, under documented keys
/// @param violations the invalid fields or, for `RESOURCE_EXHAUSTED`, the exceeded quotas; may be
///   empty
/// @param retryDelay how long to wait before retrying; `null` if a plain retry will not help
public record ApiError(
        ErrorReason reason,
        String message,
        Map<String, String> metadata,
        List<Violation> violations,
        @Nullable Duration retryDelay) {

    /// The retry delay for errors without a more specific one.
    public static final Duration DEFAULT_RETRY_DELAY = Duration.ofMillis(100);

    /// The retry delay while a leader is being elected, which takes a few hundred milliseconds.
    private static final Duration ELECTION_RETRY_DELAY = Duration.ofMillis(20);

    private static final Set<ErrorReason> ELECTION_REASONS =
            EnumSet.of(
                    ErrorReason.NO_LEADER,
                    ErrorReason.NOT_COORDINATOR,
                    ErrorReason.CONCURRENT_TRANSACTIONS,
                    ErrorReason.HIGH_WATERMARK_NOT_READY);

    /// An invalid field or an exceeded quota.
    ///
    /// @param subject the path of the field in the request, or the name of the limit
    /// @param description the constraint that was violated
    public record Violation(String subject, String description) {

        /// Escapes the description to one line.
        public Violation {
            description = MessageSanitizer.message(description);
        }
    }

    /// Copies the collections and escapes the message to one line.
    public ApiError {
        message = MessageSanitizer.message(message);
        metadata = Map.copyOf(metadata);
        violations = List.copyOf(violations);
    }

    /// Returns an error without details. A retriable reason gets its default retry delay.
    public static ApiError of(ErrorReason reason, String message) {
        boolean isRetriable = reason.retry() == ErrorReason.Retry.YES;
        var delay = ELECTION_REASONS.contains(reason) ? ELECTION_RETRY_DELAY : DEFAULT_RETRY_DELAY;
        return new ApiError(reason, message, Map.of(), List.of(), isRetriable ? delay : null);
    }

    /// Returns an `INVALID_REQUEST` error for one field. The message is the field name followed by
    /// `description`.
    public static ApiError badField(String field, String description) {
        return of(ErrorReason.INVALID_REQUEST, field + " " + description)
                .withViolation(field, description);
    }

    /// Returns a copy with an additional metadata entry.
    public ApiError with(String name, Object value) {
        var extended = new TreeMap<>(metadata);
        extended.put(name, value.toString());
        return new ApiError(reason, message, extended, violations, retryDelay);
    }

    /// Returns a copy with an additional violation.
    public ApiError withViolation(String subject, String description) {
        var extended = new java.util.ArrayList<>(violations);
        extended.add(new Violation(subject, description));
        return new ApiError(reason, message, metadata, extended, retryDelay);
    }
}
