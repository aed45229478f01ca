// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema;

/// Reports data that does not conform to its schema. The message names the field and the reason.
public final class InvalidDataException extends Exception {

    /// @param message shortened if it is long, because it may quote the input
    public InvalidDataException(String message) {
        super(SchemaLimits.abbreviate(message), null, false, false);
    }
}
