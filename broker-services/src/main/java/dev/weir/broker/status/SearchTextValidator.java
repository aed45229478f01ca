// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.status;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;

import java.util.Locale;

/// Validates the text by which topics, groups or metadata changes are searched. Stateless.
final class SearchTextValidator {

    /// The maximum length in UTF-16 code units, which no name exceeds. There is a limit because
    /// lower-casing some letters takes quadratic time.
    private static final int MAX_LENGTH = 1_024;

    private SearchTextValidator() {}

    /// Returns `text` in lower case.
    ///
    /// @throws ApiException `INVALID_REQUEST` for `field` if the text is too long
    static String lowerCase(String field, String text) {
        if (text.length() > MAX_LENGTH) {
            throw new ApiException(
                    ApiError.badField(
                            field,
                            "has " + text.length() + " characters; the limit is " + MAX_LENGTH));
        }
        return text.toLowerCase(Locale.ROOT);
    }
}
