// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import org.apache.avro.Schema;

import java.util.List;

/// Gives uniform access to the parts of Apache Avro's types, whose getters throw for other kinds.
final class SchemaTypes {

    private SchemaTypes() {}

    static boolean isNamed(Schema type) {
        return switch (type.getType()) {
            case RECORD, ENUM, FIXED -> true;
            default -> false;
        };
    }

    static List<Schema.Field> fields(Schema type) {
        return type.getType() == Schema.Type.RECORD ? type.getFields() : List.of();
    }

    static List<Schema> children(Schema type) {
        return switch (type.getType()) {
            case RECORD -> type.getFields().stream().map(Schema.Field::schema).toList();
            case ARRAY -> List.of(type.getElementType());
            case MAP -> List.of(type.getValueType());
            case UNION -> type.getTypes();
            default -> List.of();
        };
    }
}
