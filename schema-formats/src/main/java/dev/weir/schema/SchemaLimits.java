// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema;

/// The limits that all formats share.
public final class SchemaLimits {

    /// The deepest nesting of types in a schema, and of values in data.
    public static final int MAX_DEPTH = 100;

    /// The most incompatibilities that one comparison reports.
    public static final int MAX_INCOMPATIBILITIES = 20;

    private static final int MAX_MESSAGE_CHARS = 600;

    private SchemaLimits() {}

    /// Removes the middle of a long message. Its end stays, because it often gives the reason.
    public static String abbreviate(String message) {
        if (message.length() <= MAX_MESSAGE_CHARS) {
            return message;
        }
        int keptChars = MAX_MESSAGE_CHARS / 2;
        return message.substring(0, keptChars)
                + " ... "
                + message.substring(message.length() - keptChars);
    }
}
