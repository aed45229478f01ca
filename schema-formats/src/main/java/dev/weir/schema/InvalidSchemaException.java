// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema;

/// Reports a schema that is malformed or unsupported, or that uses a name which neither it nor its
/// references define. The message is meant for the schema's author.
public final class InvalidSchemaException extends Exception {

    /// @param message shortened if it is long, because it may quote the input
    public InvalidSchemaException(String message) {
        super(SchemaLimits.abbreviate(message), null, false, false);
    }
}
