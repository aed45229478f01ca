// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;

/// A view of Apache Avro's `Schema` for reading and writing payloads without virtual calls or
/// allocation. It does not change after construction.
///
/// The links can form cycles, so a recursive walk must limit its depth.
final class AvroType {

    final Schema schema;
    final Schema.Type kind;

    /// The types of a record's fields, a union's branches, or the one item type of an array or map.
    final AvroType[] children;

    final List<Schema.Field> fields;
    final List<String> symbols;
    final int fixedBytes;
    final @Nullable LogicalType logicalType;
    final UnionJsonForm unionForm;

    AvroType(Schema root) {
        this(root, new IdentityHashMap<>());
    }

    private AvroType(Schema schema, IdentityHashMap<Schema, AvroType> views) {
        this.schema = schema;
        kind = schema.getType();
        fields = SchemaTypes.fields(schema);
        symbols = kind == Schema.Type.ENUM ? schema.getEnumSymbols() : List.of();
        fixedBytes = kind == Schema.Type.FIXED ? schema.getFixedSize() : 0;
        logicalType = LogicalType.of(schema);
        views.put(schema, this);
        List<Schema> types = SchemaTypes.children(schema);
        children = new AvroType[types.size()];
        for (int i = 0; i < children.length; i++) {
            AvroType known = views.get(types.get(i));
            children[i] = known == null ? new AvroType(types.get(i), views) : known;
        }
        unionForm = schema.isUnion() ? new UnionJsonForm(List.of(children)) : UnionJsonForm.EMPTY;
    }

    /// Returns the name that identifies this type in a union: its full name, or its kind.
    String label() {
        return schema.getFullName();
    }

    /// Returns the start of a field path in messages about a schema with this root type.
    String rootPath() {
        return SchemaTypes.isNamed(schema) ? schema.getName() : "value";
    }

    /// Returns the position of an enum's symbol or a union's branch, or -1 if there is none.
    int indexOf(String member) {
        if (kind == Schema.Type.ENUM) {
            return schema.hasEnumSymbol(member) ? schema.getEnumOrdinal(member) : -1;
        }
        return Objects.requireNonNullElse(schema.getIndexNamed(member), -1);
    }
}
