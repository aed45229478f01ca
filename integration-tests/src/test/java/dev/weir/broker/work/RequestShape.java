// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.work;

/// The kinds of large request that [RequestWorkTest] generates. For example, it can fill a list in
/// the request, such as the topic names, with keys that are all different (`DISTINCT`), all the
/// same (`EQUAL`), or different but with the same hash code (`COLLIDING`).
enum RequestShape {
    /// Sequential names and numbers, as in an ordinary large request.
    DISTINCT,
    /// The existing topic or partition, repeated.
    EQUAL,
    /// Different keys with one hash code.
    COLLIDING,
    /// A long name in front of a list, which applies to all of its elements.
    LONG_NAMES,
    /// Record batches or messages that compress well.
    COMPRESSED,
    /// Fields that the schema does not have.
    UNKNOWN_FIELDS,
    /// A whole protobuf message, repeated, so that the parser merges its fields.
    MERGED;

    /// The name of the topic that exists.
    static final String TOPIC = "work";

    private static final int COLLIDING_BITS = 14;

    /// Returns the name of a list's element. Colliding names differ for up to 16,384 elements.
    String text(int index) {
        return switch (this) {
            case EQUAL, COMPRESSED -> TOPIC;
            case COLLIDING -> {
                var text = new StringBuilder();
                for (int bit = 0; bit < COLLIDING_BITS; bit++) {
                    text.append((index >> bit & 1) == 0 ? "Aa" : "BB");
                }
                yield text.toString();
            }
            default -> "name-" + index;
        };
    }

    /// Returns the number of a list's element. Colliding numbers share a bucket of a `HashMap`.
    int number(int index) {
        return switch (this) {
            case EQUAL, COMPRESSED -> 0;
            case COLLIDING -> index << 16 | index;
            default -> index;
        };
    }
}
