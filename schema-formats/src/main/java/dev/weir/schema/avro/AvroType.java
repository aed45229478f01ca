// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/// One type of an Avro schema, with direct links to the types that it contains.
///
/// The links can form cycles and chains of any length, so a recursive walk must limit its depth.
/// Only [TypeParser] assigns the fields. One class covers all kinds, so that validation needs no
/// virtual calls, and so that a type can be referred to before its definition is known.
final class AvroType {

    enum Kind {
        NULL,
        BOOLEAN,
        INT,
        LONG,
        FLOAT,
        DOUBLE,
        BYTES,
        STRING,
        RECORD,
        ENUM,
        FIXED,
        ARRAY,
        MAP,
        UNION;

        private static final Map<String, Kind> BY_KEYWORD =
                Arrays.stream(values())
                        .collect(Collectors.toMap(kind -> kind.keyword, kind -> kind));

        final String keyword = name().toLowerCase(Locale.ROOT);

        static @Nullable Kind of(String keyword) {
            return BY_KEYWORD.get(keyword);
        }

        boolean isPrimitive() {
            return compareTo(STRING) <= 0;
        }

        boolean isNamed() {
            return this == RECORD || this == ENUM || this == FIXED;
        }
    }

    /// A field of a record.
    ///
    /// @param defaultValue the default as the schema gives it, which may not match the type
    record Field(
            String name, AvroType type, @Nullable JsonNode defaultValue, List<String> aliases) {}

    Kind kind;
    AvroName name = AvroName.NONE;
    List<AvroName> aliases = List.of();

    /// The types of a record's fields, a union's branches, or the one item type of an array or map.
    AvroType[] children = {};

    List<Field> fields = List.of();
    List<String> symbols = List.of();
    @Nullable String defaultSymbol;

    /// The position of each field, symbol or union branch by its name.
    Map<String, Integer> indexes = Map.of();

    int fixedBytes;
    @Nullable LogicalType logicalType;
    UnionJsonForm unionForm = UnionJsonForm.EMPTY;

    AvroType(Kind kind) {
        this.kind = kind;
    }

    /// Returns the name that identifies this type in a union: its full name, or its kind.
    String label() {
        return kind.isNamed() ? name.full() : kind.keyword;
    }

    /// Returns the start of a field path in messages about a schema with this root type.
    String rootPath() {
        return kind.isNamed() ? name.simple() : "value";
    }

    /// Returns the position of a field, symbol or union branch, or -1 if there is none.
    int indexOf(String member) {
        return indexes.getOrDefault(member, -1);
    }
}
