// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema;

import com.google.gson.GsonBuilder;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;

import dev.weir.api.v1.GetSchemaSettingsResponse;
import dev.weir.api.v1.SchemaDefinition;
import dev.weir.api.v1.SchemaType;
import dev.weir.common.text.TextEscaper;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Formats schemas and their settings for a terminal or a file.
public final class SchemaText {
    private SchemaText() {}

    /// Returns the name of a type, level or mode without its prefix; empty if it is unspecified.
    public static String name(Enum<?> value) {
        return value.name().replaceFirst("^SCHEMA_[A-Z]+_(UNSPECIFIED)?", "");
    }

    /// Returns the ending of a file name that shows a schema's type. The ending `.json` is not
    /// enough, because Avro schemas often have it too.
    public static String fileEnding(SchemaType type) {
        return switch (type) {
            case SCHEMA_TYPE_PROTOBUF -> ".proto";
            case SCHEMA_TYPE_JSON -> ".schema.json";
            default -> ".avsc";
        };
    }

    /// Returns the type whose [#fileEnding] a name has.
    public static Optional<SchemaType> typeOfFile(String name) {
        return Stream.of(
                        SchemaType.SCHEMA_TYPE_AVRO,
                        SchemaType.SCHEMA_TYPE_PROTOBUF,
                        SchemaType.SCHEMA_TYPE_JSON)
                .filter(type -> name.endsWith(fileEnding(type)))
                .findFirst();
    }

    /// Returns the lines of a schema, with JSON indented and control characters escaped.
    static List<String> lines(SchemaDefinition definition) {
        return indented(definition)
                .replace("\t", "    ")
                .lines()
                .map(TextEscaper::controls)
                .toList();
    }

    /// Returns the text of a schema, with JSON indented.
    public static String indented(SchemaDefinition definition) {
        return definition.getType() == SchemaType.SCHEMA_TYPE_PROTOBUF
                ? definition.getText()
                : indented(definition.getText());
    }

    private static String indented(String json) {
        try {
            return new GsonBuilder()
                    .setPrettyPrinting()
                    .serializeNulls()
                    .disableHtmlEscaping()
                    .create()
                    .toJson(JsonParser.parseString(json));
        } catch (JsonParseException _) {
            // An imported schema need not be valid.
            return json;
        }
    }

    /// Returns one line for each part of a definition other than its text.
    static List<String> attributes(SchemaDefinition definition) {
        var lines = new ArrayList<String>();
        lines.add("type: " + name(definition.getType()));
        for (var each : definition.getReferencesList()) {
            lines.add(
                    "reference: %s=%s:%d"
                            .formatted(each.getName(), each.getSubject(), each.getVersion()));
        }
        if (!definition.getMetadataJson().isEmpty()) {
            lines.add("metadata: " + definition.getMetadataJson());
        }
        if (!definition.getRuleSetJson().isEmpty()) {
            lines.add("rule set: " + definition.getRuleSetJson());
        }
        return lines.stream().map(TextEscaper::controls).toList();
    }

    static void print(PrintWriter out, GetSchemaSettingsResponse settings) {
        var own = settings.getOwn();
        var effective = settings.getEffective();
        out.println(
                "compatibility: "
                        + name(effective.getCompatibility())
                        + origin(own.getCompatibility() == effective.getCompatibility()));
        out.println(
                "mode: "
                        + name(effective.getMode())
                        + origin(own.getMode() == effective.getMode()));
        out.println("normalize: " + effective.getNormalize() + origin(own.hasNormalize()));
        printIfSet(out, "alias", effective.getAlias(), own.hasAlias());
        printIfSet(
                out,
                "compatibility group",
                effective.getCompatibilityGroup(),
                own.hasCompatibilityGroup());
        printIfSet(
                out,
                "default metadata",
                effective.getDefaultMetadataJson(),
                own.hasDefaultMetadataJson());
        printIfSet(
                out,
                "override metadata",
                effective.getOverrideMetadataJson(),
                own.hasOverrideMetadataJson());
        printIfSet(
                out,
                "default rule set",
                effective.getDefaultRuleSetJson(),
                own.hasDefaultRuleSetJson());
        printIfSet(
                out,
                "override rule set",
                effective.getOverrideRuleSetJson(),
                own.hasOverrideRuleSetJson());
    }

    private static void printIfSet(PrintWriter out, String label, String value, boolean isOwn) {
        if (!value.isEmpty()) {
            out.println(label + ": " + TextEscaper.controls(value) + origin(isOwn));
        }
    }

    private static String origin(boolean isOwn) {
        return isOwn ? "" : " (default)";
    }
}
