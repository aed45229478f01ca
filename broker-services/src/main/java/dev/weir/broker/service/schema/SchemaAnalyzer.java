// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.service.schema.model.CompatibilityLevel;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.broker.service.schema.model.SchemaMemoryPermit;
import dev.weir.broker.service.schema.model.SchemaService.Conflict;
import dev.weir.broker.service.schema.state.CompatibilityScope;
import dev.weir.broker.service.schema.state.SchemaSizes;
import dev.weir.schema.Incompatibility;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.parser.SchemaParser;

import java.util.ArrayList;
import java.util.List;

/// Parses and compares schemas within a fixed amount of work, and reports the results in the
/// registry's terms. A call can take a second, so it belongs on the registry's thread pool.
///
/// An ordinary registration may change the text of a JSON schema, because only the text records
/// which JSON Schema draft applies. If the schema needs draft 2020-12 but does not declare it, the
/// coordinator adds a `$schema` keyword that names that draft. An import stores the text as given.
final class SchemaAnalyzer {

    private static final int MAX_PATH_CHARS = 120;
    private static final int MIN_DESCRIPTION_CHARS = 80;

    /// gRPC sends an error in trailers of at most 8 KiB, in Base64, and with its message twice.
    private static final int MAX_ERROR_BYTES = 5_000;

    private interface Parser {
        ParsedSchema parse(SchemaSource source, WorkBudget budget) throws InvalidSchemaException;
    }

    private SchemaAnalyzer() {}

    /// @throws ApiException `INVALID_SCHEMA`, the error of [ParseCapacity#exceeded], or the
    ///   permit's retriable error
    static ParsedSchema parse(
            SchemaSource source, ParseCapacity capacity, SchemaMemoryPermit permit) {
        return run(SchemaParser::parse, source, capacity, permit);
    }

    /// Checks that a schema may become a new version. Beyond [#parse], this refuses conflicting
    /// references, which stored schemas can have.
    static void requireValidAsNew(
            SchemaSource source, ParseCapacity capacity, SchemaMemoryPermit permit) {
        var _ = run(SchemaParser::parseNew, source, capacity, permit);
    }

    private static ParsedSchema run(
            Parser parser, SchemaSource source, ParseCapacity capacity, SchemaMemoryPermit permit) {
        try {
            return parser.parse(source, permit.attach(new WorkBudget(capacity.steps())));
        } catch (InvalidSchemaException e) {
            throw SchemaError.INVALID_SCHEMA.toException("Invalid schema: " + e.getMessage());
        } catch (WorkBudget.ExceededException _) {
            throw capacity.exceeded("parse");
        }
    }

    /// Like [#parse], but returns an [UnparsableSchema] instead of refusing the schema. It still
    /// fails with a retriable error if memory is short.
    static ParsedSchema parseStored(SchemaSource source, SchemaMemoryPermit permit) {
        try {
            return SchemaParser.parse(source, budget(permit));
        } catch (InvalidSchemaException | WorkBudget.ExceededException _) {
            return unparsable(source, permit);
        }
    }

    /// Returns the substitute for a schema that [#parse] has refused.
    static ParsedSchema unparsable(SchemaSource source, SchemaMemoryPermit permit) {
        return new UnparsableSchema(
                source.type(), SchemaParser.withoutLayout(source.text(), budget(permit)));
    }

    private static WorkBudget budget(SchemaMemoryPermit permit) {
        return permit.attach(new WorkBudget(WorkBudget.SCHEMA_STEPS));
    }

    /// Returns the reasons why `next` cannot follow `earlier`, which is the given version.
    ///
    /// Both are parsed again for each comparison, so a waiting request holds only text.
    static List<Conflict> compare(
            SchemaSource next,
            SchemaSource earlier,
            int version,
            CompatibilityScope scope,
            SchemaMemoryPermit permit) {
        if (next.type() != earlier.type()) {
            return incomparable(
                    version,
                    "SCHEMA_TYPE_CHANGED",
                    "The type changes from " + earlier.type() + " to " + next.type() + ".");
        }
        ParsedSchema old;
        try {
            old = parseAsMeant(earlier, permit);
        } catch (ApiException e) {
            if (e.error().reason() != ErrorReason.INVALID_SCHEMA) {
                throw e;
            }
            return incomparable(
                    version, "EARLIER_VERSION_INVALID", "That version cannot be parsed.");
        }
        permit.keep(old.memoryBytes());
        var added = parseAsMeant(next, permit);
        permit.keep(added.memoryBytes());
        var conflicts = new ArrayList<Conflict>();
        if (scope.isBackward()) {
            conflicts.addAll(
                    check(added, old, version, "The new schema is the reader's. ", budget(permit)));
        }
        if (scope.isForward()) {
            conflicts.addAll(
                    check(old, added, version, "The new schema is the writer's. ", budget(permit)));
        }
        return conflicts;
    }

    /// Parses a schema by the draft that it was written for, even if it is stored without that
    /// draft. Otherwise its unchanged constraints would count as new in its successor.
    private static ParsedSchema parseAsMeant(SchemaSource source, SchemaMemoryPermit permit) {
        var parsed = parse(source, ParseCapacity.FULL, permit);
        var text = parsed.textWithInferredDraft().orElse(null);
        if (text == null) {
            return parsed;
        }
        try {
            return SchemaParser.parse(source.withText(text), budget(permit));
        } catch (InvalidSchemaException | WorkBudget.ExceededException _) {
            // The first result is not kept, because the permit covers only one at a time.
            return parse(source, ParseCapacity.FULL, permit);
        }
    }

    private static List<Conflict> check(
            ParsedSchema reader,
            ParsedSchema writer,
            int version,
            String roles,
            WorkBudget budget) {
        try {
            return reader.checkCanRead(writer, budget).stream()
                    .map(
                            each ->
                                    new Incompatibility(
                                            each.path(),
                                            each.rule(),
                                            roles + each.description(),
                                            each.advice()))
                    .map(each -> new Conflict(version, each))
                    .toList();
        } catch (WorkBudget.ExceededException _) {
            throw ParseCapacity.FULL.exceeded("compare with version " + version);
        }
    }

    private static List<Conflict> incomparable(int version, String rule, String description) {
        return List.of(
                new Conflict(
                        version,
                        new Incompatibility(
                                "/",
                                rule,
                                description,
                                "Use another subject, or set the compatibility level to NONE.")));
    }

    /// Returns the error of a refused registration. Its message has the first conflict, and its
    /// violations have as many as fit.
    static ApiException incompatible(CompatibilityLevel level, List<Conflict> conflicts) {
        var error = SchemaError.INCOMPATIBLE_SCHEMA.toError(describe(level, conflicts.getFirst()));
        long bytes = 4 * SchemaSizes.utf8Bytes(error.message());
        for (var conflict : conflicts) {
            var path = shorten(conflict.incompatibility().path(), MAX_PATH_CHARS);
            var extended = error.withViolation(path, describe(level, conflict));
            bytes += SchemaSizes.utf8Bytes(path + extended.violations().getLast().description());
            if (bytes > MAX_ERROR_BYTES) {
                break;
            }
            error = extended;
        }
        return new ApiException(error);
    }

    /// Shortens the description if the advice would otherwise be truncated.
    private static String describe(CompatibilityLevel level, Conflict conflict) {
        var cause = conflict.incompatibility();
        var start =
                "Schema is incompatible with version %d (%s) at %s: %s. "
                        .formatted(
                                conflict.version(),
                                level,
                                shorten(cause.path(), MAX_PATH_CHARS),
                                cause.rule());
        int freeChars =
                MessageSanitizer.MAX_MESSAGE_CHARS - start.length() - cause.advice().length() - 1;
        return start
                + shorten(cause.description(), Math.max(MIN_DESCRIPTION_CHARS, freeChars))
                + " "
                + cause.advice();
    }

    private static String shorten(String text, int maxChars) {
        int half = (maxChars - 3) / 2;
        return text.length() <= maxChars
                ? text
                : text.substring(0, half) + "..." + text.substring(text.length() - half);
    }
}
