// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaSource;

import org.jspecify.annotations.Nullable;

import java.lang.ref.SoftReference;
import java.util.function.Supplier;

/// Holds a parsed schema in a soft reference, and parses it again if the JVM has needed the memory.
///
/// A parsed schema can be a hundred times as large as its text. The cache therefore keeps only the
/// text of a schema whose parsed form would evict most other entries.
///
/// Thread-safe.
final class SoftParsedSchema implements Supplier<ParsedSchema> {
    private final SchemaSource source;
    private volatile @Nullable SoftReference<ParsedSchema> reference;

    SoftParsedSchema(SchemaSource source) {
        this.source = source;
    }

    /// Returns the schema, or null if it would have to be parsed.
    @Nullable ParsedSchema peek() {
        var current = reference;
        return current == null ? null : current.get();
    }

    @Override
    public ParsedSchema get() {
        var schema = peek();
        return schema == null ? parseOnce() : schema;
    }

    private synchronized ParsedSchema parseOnce() {
        var schema = peek();
        if (schema == null) {
            schema = SchemaAnalyzer.parseStored(source);
            reference = new SoftReference<>(schema);
        }
        return schema;
    }
}
