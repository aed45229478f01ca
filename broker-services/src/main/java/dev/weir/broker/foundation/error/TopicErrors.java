// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.error;

import dev.weir.common.validation.TopicNameValidator;

import java.util.UUID;

/// Creates the [ApiError]s for invalid, unknown, deleted and internal topics.
public final class TopicErrors {

    private TopicErrors() {}

    /// Validates a topic name.
    ///
    /// @throws ApiException `INVALID_TOPIC_NAME`
    public static void requireName(String name) {
        if (TopicNameValidator.validate(name).isPresent()) {
            throw new ApiException(
                    ApiError.of(
                                    ErrorReason.INVALID_TOPIC_NAME,
                                    "topic name "
                                            + MessageSanitizer.quote(name)
                                            + " ("
                                            + name.length()
                                            + " characters) is invalid: it must have 1 to 249"
                                            + " characters from a-z A-Z 0-9 . _ - and must not be ."
                                            + " or ..")
                            .withViolation(
                                    "topic.name",
                                    "1 to 249 characters from a-z A-Z 0-9 . _ -, and not . or .."));
        }
    }

    /// Returns the error for a topic name that does not exist.
    public static ApiError unknown(String name) {
        return ApiError.of(
                ErrorReason.UNKNOWN_TOPIC_OR_PARTITION,
                "there is no topic "
                        + MessageSanitizer.quote(name)
                        + "; list the topics with 'weir topic list', or create it with 'weir topic"
                        + " create NAME'");
    }

    /// Returns the error for a topic ID that does not exist or that the caller is not authorized to
    /// see.
    public static ApiError unknown(UUID id) {
        return ApiError.of(
                ErrorReason.UNKNOWN_TOPIC_ID,
                "there is no topic with id "
                        + id
                        + ", or you are not authorized to access it; look up the topic by name");
    }

    /// Returns the error for a topic that was deleted while the request was being processed.
    public static ApiError deleted(String name) {
        return ApiError.of(
                ErrorReason.UNKNOWN_TOPIC_OR_PARTITION,
                "topic "
                        + MessageSanitizer.quote(name)
                        + " was deleted during the request; retry if it has been re-created");
    }

    /// Returns the error for an attempt to modify an internal topic.
    public static ApiError internal(String name) {
        return ApiError.of(
                ErrorReason.ACL_DENIED,
                "topic " + MessageSanitizer.quote(name) + " is internal and read-only");
    }
}
