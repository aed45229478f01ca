// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.error;

import dev.weir.metadata.common.TopicNameValidator;

import java.util.UUID;

/// Words refusals that are about whole topics.
public final class TopicErrors {

    private TopicErrors() {}

    /// Refuses a name that no topic can have.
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
                                            + " characters) is not 1 to 249 of a-z A-Z 0-9 . _ -,"
                                            + " or is . or ..")
                            .withViolation(
                                    "topic.name", "1 to 249 of a-z A-Z 0-9 . _ -, not . or .."));
        }
    }

    /// There is no topic of this name.
    public static ApiError unknown(String name) {
        return ApiError.of(
                ErrorReason.UNKNOWN_TOPIC_OR_PARTITION,
                "there is no topic "
                        + MessageSanitizer.quote(name)
                        + "; 'weir topic list' shows those there are, 'weir topic create NAME'"
                        + " makes one");
    }

    /// There is no topic of this id, or the caller may not know of it.
    public static ApiError unknown(UUID id) {
        return ApiError.of(
                ErrorReason.UNKNOWN_TOPIC_ID,
                "there is no topic with id " + id + " that you may use; ask for it by name");
    }

    /// The topic was there when the request came.
    public static ApiError deleted(String name) {
        return ApiError.of(
                ErrorReason.UNKNOWN_TOPIC_OR_PARTITION,
                "topic "
                        + MessageSanitizer.quote(name)
                        + " was deleted just now; if there is a new one of this name, ask again");
    }

    /// The topic is one that only Weir changes.
    public static ApiError internal(String name) {
        return ApiError.of(
                ErrorReason.ACL_DENIED,
                "topic " + MessageSanitizer.quote(name) + " is Weir's own; it may be read");
    }
}
