// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.SchemaLimits;

/// Reports a value that does not conform to its type.
///
/// Each enclosing value adds its part of the field path while the exception propagates, so that
/// valid data pays nothing for the path.
final class ValueException extends Exception {

    private final StringBuilder path = new StringBuilder();

    ValueException(String reason) {
        super(reason, null, false, false);
    }

    /// Creates the exception for JSON that has the wrong type or is out of range.
    static ValueException expected(String expected, JsonNode found) {
        String text =
                switch (found.getNodeType()) {
                    case OBJECT -> "an object";
                    case ARRAY -> "an array";
                    case STRING -> "\"" + SchemaLimits.abbreviate(found.textValue()) + "\"";
                    default -> found.asText();
                };
        return new ValueException("expected " + expected + ", but found " + text);
    }

    ValueException inField(String name) {
        path.insert(0, "." + SchemaLimits.abbreviate(name));
        return this;
    }

    ValueException inItem(long index) {
        path.insert(0, "[" + index + "]");
        return this;
    }

    InvalidDataException toInvalidData(AvroType root) {
        return new InvalidDataException(root.rootPath() + path + ": " + getMessage());
    }
}
