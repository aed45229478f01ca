// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import dev.weir.schema.Incompatibility;
import dev.weir.schema.InvalidDataException;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaType;
import dev.weir.schema.WorkBudget;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Helpers that accept JSON with single quotes and unquoted names, and use the default budgets.
final class TestSchemas {

    static final String DRAFT_2020 = "$schema:'https://json-schema.org/draft/2020-12/schema'";

    private static final Pattern STRING_OR_NAME =
            Pattern.compile("['\"]([^'\"]*+)['\"]|([$a-zA-Z]\\w*+)(?=:)");

    private TestSchemas() {}

    static String json(String text) {
        return STRING_OR_NAME.matcher(text).replaceAll("\"$1$2\"");
    }

    static WorkBudget budget() {
        return new WorkBudget(WorkBudget.SCHEMA_STEPS);
    }

    static ByteBuffer payload(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)).asReadOnlyBuffer();
    }

    /// @param references alternating names and texts
    static ParsedSchema parse(String text, String... references) throws InvalidSchemaException {
        var dependencies = new ArrayList<SchemaSource.Dependency>();
        for (int i = 0; i < references.length; i += 2) {
            dependencies.add(new SchemaSource.Dependency(references[i], json(references[i + 1])));
        }
        return JsonSchema.parse(
                new SchemaSource(SchemaType.JSON, json(text), dependencies), budget());
    }

    static void validate(ParsedSchema schema, String document) throws InvalidDataException {
        ByteBuffer payload = payload(json(document));
        schema.validate(payload, WorkBudget.forData(payload.remaining()));
    }

    static boolean isValid(ParsedSchema schema, String document) {
        try {
            validate(schema, document);
            return true;
        } catch (InvalidDataException e) {
            return false;
        }
    }

    static List<Incompatibility> compare(String writer, String reader)
            throws InvalidSchemaException {
        return parse(reader).checkCanRead(parse(writer), budget());
    }

    static String repeated(int count, IntFunction<String> element) {
        return IntStream.range(0, count).mapToObj(element).collect(Collectors.joining(","));
    }
}
