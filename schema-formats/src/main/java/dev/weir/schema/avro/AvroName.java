// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import dev.weir.schema.avro.AvroType.Kind;

/// The name of a record, enum or fixed type.
///
/// @param namespace empty if the type has none
/// @param full the namespace and the simple name, joined by a dot
record AvroName(String namespace, String simple, String full) {

    static final AvroName NONE = new AvroName("", "", "");

    /// Resolves a name. A name with a dot includes its own namespace.
    static AvroName of(String name, String enclosingNamespace) {
        int dot = name.lastIndexOf('.');
        String namespace = dot < 0 ? enclosingNamespace : name.substring(0, dot);
        String simple = name.substring(dot + 1);
        return new AvroName(
                namespace, simple, namespace.isEmpty() ? simple : namespace + "." + simple);
    }

    /// Returns the simple name where it is sufficient, and otherwise the full name.
    String relativeTo(String enclosingNamespace) {
        return namespace.equals(enclosingNamespace) && Kind.of(simple) == null ? simple : full;
    }
}
