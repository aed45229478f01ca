// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import com.fasterxml.jackson.databind.node.TextNode;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/// The compatibility rules for the properties of an object.
///
/// A content model is *open* if undeclared properties can have any value, *closed* if they are
/// forbidden, and *partially open* if they must match a schema.
///
/// @param violations receives the results
record ObjectRules(
        CompatibilityChecker checker,
        Subschema reader,
        ValueSet writer,
        List<Violation> violations) {

    private static final Subschema ANY_STRING = Subschema.ofTypes(TypeMasks.STRING);

    void check() {
        checkRequired();
        boolean constrainsUndeclared =
                reader.has(Applicator.ADDITIONAL_PROPERTIES)
                        || reader.has(Applicator.PATTERN_PROPERTIES);
        var names = new LinkedHashSet<>(reader.named(Applicator.PROPERTIES).keySet());
        if (constrainsUndeclared) {
            for (Subschema member : writer.members) {
                checker.budget.spend(member.sizeSteps);
                names.addAll(member.named(Applicator.PROPERTIES).keySet());
            }
            checkUndeclared();
        }
        names.forEach(this::checkProperty);
        checkDependencies();
        if (reader.has(Applicator.PROPERTY_NAMES)
                && !acceptsNames(reader.single(Applicator.PROPERTY_NAMES))) {
            violations.add(Violation.stricter(reader, "propertyNames", "PROPERTY_NAMES_NARROWED"));
        }
    }

    private void checkRequired() {
        for (String name : reader.required) {
            if (!writer.requires(name)) {
                violations.add(
                        new Violation(
                                pointer(name),
                                writer.forbids(name)
                                        ? "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL"
                                        : "REQUIRED_ATTRIBUTE_ADDED",
                                () ->
                                        "The reader's schema requires the property \""
                                                + name
                                                + "\", but the writer's schema does not.",
                                "Remove the property from \"required\" in the reader's schema. A"
                                        + " default is not enough, because most validators do not"
                                        + " insert it."));
            }
        }
    }

    private void checkProperty(String name) {
        List<Subschema> written = writer.property(name);
        for (Subschema read : reader.property(name, checker.budget)) {
            List<Violation> found = checker.checkChild(read, written);
            if (found.isEmpty()) {
                continue;
            }
            if (!reader.named(Applicator.PROPERTIES).containsKey(name)) {
                violations.add(removed(name, read.types == 0));
            } else if (writer.anyMember(
                    member -> member.named(Applicator.PROPERTIES).containsKey(name))) {
                violations.addAll(found);
            } else {
                violations.add(added(name, written.isEmpty()));
            }
        }
    }

    private Violation removed(String name, boolean isClosed) {
        return new Violation(
                pointer(name),
                isClosed
                        ? "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL"
                        : "PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
                () ->
                        "Only the writer's schema declares the property \""
                                + name
                                + "\", and the reader's schema does not accept it as an additional"
                                + " property.",
                "Declare it as an optional property in the reader's schema, or allow it with"
                        + " additionalProperties.");
    }

    private Violation added(String name, boolean isOpen) {
        return new Violation(
                pointer(name),
                isOpen
                        ? "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL"
                        : "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
                () ->
                        "Only the reader's schema declares the property \""
                                + name
                                + "\". The writer's schema allows it as an additional property,"
                                + " with values that the reader's schema rejects.",
                "Let the property accept those values, for example with the schema {}. To add typed"
                    + " properties, set \"additionalProperties\": false from the first version on,"
                    + " or use the level FORWARD.");
    }

    /// Checks the properties that neither schema declares by name.
    private void checkUndeclared() {
        for (EcmaPattern pattern : reader.propertyPatterns) {
            Subschema read = reader.patternProperty(pattern);
            if (!holdsForWriter(
                    member ->
                            member.named(Applicator.PATTERN_PROPERTIES)
                                            .containsKey(pattern.source())
                                    ? accepts(read, member.patternProperty(pattern))
                                    : acceptsUndeclared(read, member, pattern::mayOverlap))) {
                violations.add(
                        Violation.stricter(
                                reader, "patternProperties", "PATTERN_PROPERTIES_NARROWED"));
            }
        }
        Subschema read = reader.single(Applicator.ADDITIONAL_PROPERTIES);
        Predicate<EcmaPattern> isRemoved =
                pattern ->
                        !reader.named(Applicator.PATTERN_PROPERTIES).containsKey(pattern.source());
        if (!holdsForWriter(member -> acceptsUndeclared(read, member, isRemoved))) {
            violations.add(
                    Violation.stricter(
                            reader,
                            "additionalProperties",
                            read.types == 0
                                    ? "ADDITIONAL_PROPERTIES_REMOVED"
                                    : "ADDITIONAL_PROPERTIES_NARROWED"));
            List<Subschema> written =
                    writer.collect(member -> member.all(Applicator.ADDITIONAL_PROPERTIES));
            if (read.types != 0 && !written.isEmpty()) {
                violations.addAll(checker.checkChild(read, written));
            }
        }
    }

    private boolean holdsForWriter(Predicate<Subschema> condition) {
        return writer.members.isEmpty()
                ? condition.test(Subschema.ANY)
                : writer.anyMember(condition);
    }

    private boolean acceptsUndeclared(
            Subschema read, Subschema member, Predicate<EcmaPattern> isRelevant) {
        checker.budget.spend(member.propertyPatterns.size());
        return accepts(read, member.single(Applicator.ADDITIONAL_PROPERTIES))
                && member.propertyPatterns.stream()
                        .filter(isRelevant)
                        .allMatch(pattern -> accepts(read, member.patternProperty(pattern)));
    }

    private boolean accepts(Subschema read, Subschema written) {
        return checker.checkChild(read, List.of(written)).isEmpty();
    }

    private boolean acceptsNames(Subschema read) {
        var written =
                new ArrayList<>(writer.collect(member -> member.all(Applicator.PROPERTY_NAMES)));
        written.add(ANY_STRING);
        return checker.checkChild(read, written).isEmpty()
                || writer.anyMember(member -> isClosedWithNames(member, read));
    }

    private boolean isClosedWithNames(Subschema member, Subschema names) {
        return member.single(Applicator.ADDITIONAL_PROPERTIES).types == 0
                && member.propertyPatterns.isEmpty()
                && member.named(Applicator.PROPERTIES).keySet().stream()
                        .allMatch(
                                name ->
                                        Evaluation.accepts(
                                                names, TextNode.valueOf(name), checker.budget));
    }

    private void checkDependencies() {
        reader.dependentRequired.forEach(
                (name, others) -> {
                    if (!writer.forbids(name)
                            && !others.stream().allMatch(other -> implies(name, other))) {
                        boolean existed =
                                writer.anyMember(
                                        member -> member.dependentRequired.containsKey(name));
                        violations.add(
                                dependency(
                                        name,
                                        existed
                                                ? "DEPENDENCY_ARRAY_EXTENDED"
                                                : "DEPENDENCY_ARRAY_ADDED"));
                    }
                });
        for (var dependency : reader.named(Applicator.DEPENDENT_SCHEMAS).entrySet()) {
            String name = dependency.getKey();
            if (writer.forbids(name)) {
                continue;
            }
            List<Subschema> written =
                    writer.collect(
                            member ->
                                    List.of(
                                            member.named(Applicator.DEPENDENT_SCHEMAS)
                                                    .getOrDefault(name, Subschema.ANY)));
            ValueSet objects = writer.withTypes(TypeMasks.OBJECT);
            for (Subschema schema : written) {
                objects = objects.and(schema);
            }
            List<Violation> found = checker.check(dependency.getValue(), objects);
            violations.addAll(
                    !found.isEmpty() && written.isEmpty()
                            ? List.of(dependency(name, "DEPENDENCY_SCHEMA_ADDED"))
                            : found);
        }
    }

    /// Returns true only if the writer's objects with the property `name` also have `other`.
    private boolean implies(String name, String other) {
        checker.budget.spend(JsonValues.steps(name) * writer.members.size());
        return writer.requires(other)
                || writer.anyMember(
                        member ->
                                member.dependentRequired
                                        .getOrDefault(name, Set.of())
                                        .contains(other));
    }

    private Violation dependency(String name, String rule) {
        return new Violation(
                pointer(name),
                rule,
                () ->
                        "The property \""
                                + name
                                + "\" has a dependency in the reader's schema that the writer's"
                                + " schema does not guarantee.",
                "Remove the dependency from the reader's schema.");
    }

    private Pointer pointer(String name) {
        return reader.pointer.append("properties").append(name);
    }
}
