// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import com.fasterxml.jackson.databind.node.JsonNodeType;

import org.apache.avro.Schema;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// Decides how the values of an Avro union are written in JSON, so that the conversion back finds
/// the same branch.
///
/// A value can name its branch with the wrapper `{"branch": value}`. It is *bare*, without the
/// wrapper, if its JSON type identifies the branch. A wrapper is an object, so a record or map is
/// bare only if no value of the union can need a wrapper. Both directions of the conversion use
/// this table, so the branch is never guessed from the contents.
final class UnionJsonForm {

    static final UnionJsonForm EMPTY = new UnionJsonForm(List.of());

    private final Map<JsonNodeType, Integer> bareBranches = new EnumMap<>(JsonNodeType.class);

    UnionJsonForm(List<AvroType> branches) {
        boolean hasOneValueBranch =
                branches.stream().filter(branch -> branch.kind != Schema.Type.NULL).count() == 1;
        boolean needsWrappers = false;
        for (int i = 0; i < branches.size(); i++) {
            AvroType branch = branches.get(i);
            boolean isShared = bareBranches.containsKey(usualJsonType(branch));
            bareBranches.put(usualJsonType(branch), isShared ? -1 : i);
            needsWrappers |= isShared || hasSecondJsonType(branch);
            if (hasOneValueBranch && branch.kind != Schema.Type.NULL) {
                bareBranches.put(JsonNodeType.STRING, i);
                bareBranches.put(JsonNodeType.NUMBER, i);
            }
        }
        if (needsWrappers) {
            bareBranches.remove(JsonNodeType.OBJECT);
        }
    }

    /// Returns the index of the branch that a bare value belongs to, or -1 if there is none.
    int bareBranch(JsonNodeType jsonType) {
        return bareBranches.getOrDefault(jsonType, -1);
    }

    static JsonNodeType usualJsonType(AvroType type) {
        if (type.logicalType != null) {
            return type.logicalType instanceof DecimalType
                    ? JsonNodeType.NUMBER
                    : JsonNodeType.STRING;
        }
        return switch (type.kind) {
            case NULL -> JsonNodeType.NULL;
            case BOOLEAN -> JsonNodeType.BOOLEAN;
            case INT, LONG, FLOAT, DOUBLE -> JsonNodeType.NUMBER;
            case BYTES, STRING, ENUM, FIXED -> JsonNodeType.STRING;
            case ARRAY -> JsonNodeType.ARRAY;
            case RECORD, MAP, UNION -> JsonNodeType.OBJECT;
        };
    }

    /// Returns whether some values have another JSON type, as `"NaN"` has among numbers.
    private static boolean hasSecondJsonType(AvroType type) {
        return type.kind == Schema.Type.FLOAT
                || type.kind == Schema.Type.DOUBLE
                || type.logicalType instanceof DecimalType
                || (type.logicalType instanceof TemporalType temporal && temporal.isTimeOfDay());
    }
}
