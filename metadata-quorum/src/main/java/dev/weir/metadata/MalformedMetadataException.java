// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata;

/// Thrown when serialized metadata is invalid: truncated, in a different format, or with a value
/// out of range. No version of Weir writes such data.
public final class MalformedMetadataException extends MetadataException {

    private static final long serialVersionUID = 1L;

    /// @param message describes what was found and what was expected
    public MalformedMetadataException(String message) {
        super(message);
    }

    /// @param message describes what was found and what was expected
    /// @param cause the parser's exception
    public MalformedMetadataException(String message, Throwable cause) {
        super(message, cause);
    }
}
