// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.core;

import com.google.common.hash.Hashing;

import dev.weir.api.v1.SchemaDefinition;
import dev.weir.api.v1.SchemaType;
import dev.weir.api.v1.SchemaVersion;
import dev.weir.cli.schema.SchemaText;
import dev.weir.schema.Incompatibility;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.parser.SchemaParser;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Queue;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/// The versions that a schema registry has, together with those that a plan adds. It parses and
/// compares schemas with the code that nodes use, so that a plan can check a schema against
/// versions and references that are not registered yet. Not thread-safe.
final class PlannedRegistry {
    private final Map<String, Subject> subjects = new HashMap<>();
    private final Map<Integer, SchemaDefinition> byId = new HashMap<>();

    private final class Subject {
        private final NavigableMap<Integer, SchemaVersion> byNumber = new TreeMap<>();
        private final Index byText = new Index(PlannedRegistry::withoutLayout);
        private final Index byMeaning = new Index(PlannedRegistry.this::normalized);
    }

    /// Finds version numbers by a fingerprint, which is computed only when a search needs it.
    private static final class Index {
        private final Function<SchemaDefinition, String> toText;
        private final Queue<SchemaVersion> pending = new ArrayDeque<>();
        private final Map<String, SortedSet<Integer>> numbers = new HashMap<>();

        Index(Function<SchemaDefinition, String> toText) {
            this.toText = toText;
        }

        SortedSet<Integer> find(SchemaDefinition definition) {
            while (!pending.isEmpty()) {
                var version = pending.remove();
                numbers.computeIfAbsent(fingerprint(version.getDefinition()), _ -> new TreeSet<>())
                        .add(version.getVersion());
            }
            return numbers.isEmpty()
                    ? Collections.emptySortedSet()
                    : numbers.getOrDefault(fingerprint(definition), Collections.emptySortedSet());
        }

        String fingerprint(SchemaDefinition definition) {
            return PlannedRegistry.fingerprint(definition, toText.apply(definition));
        }
    }

    PlannedRegistry(List<SchemaVersion> stored) {
        stored.forEach(this::put);
    }

    /// Adds a version, or replaces the soft-deleted one with its number and schema.
    void put(SchemaVersion version) {
        var subject = subject(version.getSubject());
        subject.byNumber.put(version.getVersion(), version);
        subject.byText.pending.add(version);
        subject.byMeaning.pending.add(version);
        if (version.getId() != 0) {
            byId.put(version.getId(), version.getDefinition());
        }
    }

    /// Returns a subject's versions by number, including the soft-deleted ones.
    NavigableMap<Integer, SchemaVersion> versions(String name) {
        return subject(name).byNumber;
    }

    /// Returns the versions that have a schema, in ascending order. As in a lookup, differences
    /// without a meaning are ignored. So are metadata and rules, which a version may inherit.
    List<SchemaVersion> find(String name, SchemaDefinition definition) {
        var subject = subject(name);
        var numbers = subject.byText.find(definition);
        return (numbers.isEmpty() ? subject.byMeaning.find(definition) : numbers)
                .stream().map(subject.byNumber::get).toList();
    }

    /// Returns whether an id is free or belongs to this schema.
    boolean mayHaveId(SchemaDefinition definition, int id) {
        var other = byId.get(id);
        return other == null
                || fingerprint(other, withoutLayout(other))
                        .equals(fingerprint(definition, withoutLayout(definition)));
    }

    /// Returns why a registry would refuse a schema as a new version, or empty if it is valid.
    Optional<String> validate(SchemaDefinition definition) {
        try {
            var _ = SchemaParser.parseNew(source(definition), budget());
            return Optional.empty();
        } catch (InvalidSchemaException e) {
            return Optional.of("the schema is invalid: " + e.getMessage());
        } catch (WorkBudget.ExceededException _) {
            return Optional.of("the schema is too complex: split it into schemas with references");
        }
    }

    /// Returns the first reason why a valid schema cannot follow `earlier`, if there is one.
    ///
    /// @param level one of [SubjectSettings#LEVELS], other than `NONE`
    Optional<String> findIncompatibility(
            SchemaDefinition next, SchemaDefinition earlier, String level) {
        if (next.getType() != earlier.getType()) {
            return Optional.of("The type of the schema changes.");
        }
        try {
            var added = parse(next);
            var old = parse(earlier);
            var found = new ArrayList<Incompatibility>();
            if (!level.startsWith("FORWARD")) {
                found.addAll(added.checkCanRead(old, budget()));
            }
            if (!level.startsWith("BACKWARD")) {
                found.addAll(old.checkCanRead(added, budget()));
            }
            return found.stream()
                    .filter(Incompatibility::preventsRegistration)
                    .findFirst()
                    .map(each -> each.path() + ": " + each.description() + " " + each.advice());
        } catch (InvalidSchemaException | WorkBudget.ExceededException _) {
            return Optional.of("That version cannot be parsed, or is too complex to compare.");
        }
    }

    private Subject subject(String name) {
        return subjects.computeIfAbsent(name, _ -> new Subject());
    }

    private static String fingerprint(SchemaDefinition definition, String text) {
        var references =
                definition.getReferencesList().stream()
                        .map(
                                each ->
                                        each.getName()
                                                + "\0"
                                                + each.getSubject()
                                                + "\0"
                                                + each.getVersion())
                        .distinct()
                        .sorted()
                        .toList();
        return Hashing.sha256()
                .hashUnencodedChars(definition.getType() + "\0" + references + "\0" + text)
                .toString();
    }

    private static String withoutLayout(SchemaDefinition definition) {
        return definition.getType() == SchemaType.SCHEMA_TYPE_PROTOBUF
                ? definition.getText().replace("\r\n", "\n").strip()
                : SchemaParser.withoutLayout(definition.getText(), budget());
    }

    private String normalized(SchemaDefinition definition) {
        try {
            return parse(definition).normalizedText();
        } catch (InvalidSchemaException | WorkBudget.ExceededException _) {
            return definition.getText();
        }
    }

    /// Parses a schema as the registry stores it, which adds the draft that a JSON schema implies.
    private ParsedSchema parse(SchemaDefinition definition) throws InvalidSchemaException {
        var source = source(definition);
        var parsed = SchemaParser.parse(source, budget());
        var withDraft = parsed.textWithInferredDraft();
        return withDraft.isEmpty()
                ? parsed
                : SchemaParser.parse(source.withText(withDraft.get()), budget());
    }

    private SchemaSource source(SchemaDefinition definition) {
        return SchemaSource.load(
                dev.weir.schema.SchemaType.valueOf(SchemaText.name(definition.getType())),
                definition.getText(),
                references(definition),
                this::dependency);
    }

    private Optional<SchemaSource.Dependency> dependency(SchemaSource.Reference reference) {
        return Optional.ofNullable(versions(reference.subject()).get(reference.version()))
                .map(SchemaVersion::getDefinition)
                .map(
                        found ->
                                new SchemaSource.Dependency(
                                        reference, found.getText(), references(found)));
    }

    private static List<SchemaSource.Reference> references(SchemaDefinition definition) {
        return definition.getReferencesList().stream()
                .map(
                        to ->
                                new SchemaSource.Reference(
                                        to.getName(), to.getSubject(), to.getVersion()))
                .toList();
    }

    private static WorkBudget budget() {
        return new WorkBudget(WorkBudget.SCHEMA_STEPS);
    }
}
