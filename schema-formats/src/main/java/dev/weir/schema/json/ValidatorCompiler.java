// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.networknt.schema.Error;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaContext;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.SpecificationVersion;
import com.networknt.schema.dialect.Dialect;
import com.networknt.schema.keyword.KeywordType;
import com.networknt.schema.keyword.KeywordValidator;
import com.networknt.schema.path.NodePath;
import com.networknt.schema.regex.RegularExpression;

import dev.weir.schema.WorkBudget;

import java.math.BigDecimal;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Creates the checks for one subschema from the networknt library's keyword validators, and spends
/// the cost of each before it runs. Not thread-safe.
///
/// The library never sees a reference, because its loader recurses along them and reads the class
/// path. Its validators for `enum`, `const`, `uniqueItems`, `multipleOf`, `pattern` and
/// `propertyNames` are replaced, because their work cannot be bounded or they log their input.
final class ValidatorCompiler {

    private static final Dialect DIALECT =
            Dialect.builder(SpecificationVersion.DRAFT_2020_12.getDialectId())
                    .specificationVersion(SpecificationVersion.DRAFT_2020_12)
                    .build();
    private static final int VALIDATOR_STEPS = 32;

    /// Gives the library the existing validator when it asks for a subschema.
    private static final class LinkingContext extends SchemaContext {
        final IdentityHashMap<JsonNode, Schema> validators = new IdentityHashMap<>();

        LinkingContext(SchemaRegistryConfig config) {
            super(DIALECT, SchemaRegistry.builder().schemaRegistryConfig(config).build());
        }

        @Override
        public Schema newSchema(SchemaLocation location, JsonNode json, Schema parent) {
            return requireNonNull(validators.get(json));
        }
    }

    private final Subschema schema;
    private final SubschemaValidator validator;
    private final WorkBudget budget;

    /// The keywords as the library's constructors read them.
    private final ObjectNode keywords;

    private ValidatorCompiler(Subschema schema, WorkBudget budget) {
        this.schema = schema;
        this.validator = validatorOf(schema);
        this.keywords = (ObjectNode) validator.getSchemaNode();
        this.budget = budget;
    }

    /// Sets the validator of every subschema of a graph.
    static void compile(List<Subschema> subschemas, WorkBudget budget) {
        var patterns = new HashMap<String, RegularExpression>();
        var context =
                new LinkingContext(
                        SchemaRegistryConfig.builder()
                                .regularExpressionFactory(
                                        source -> requireNonNull(patterns.get(source)))
                                .build());
        for (Subschema schema : subschemas) {
            budget.spend(
                    VALIDATOR_STEPS
                            + 12
                                    * (schema.values == null || !schema.hasOnlyTypesAndValues()
                                            ? schema.sizeSteps
                                            : 1));
            var validator = new SubschemaValidator(schema, context);
            schema.validator = validator;
            context.validators.put(validator.getSchemaNode(), validator);
            for (EcmaPattern pattern : schema.propertyPatterns) {
                patterns.put(
                        pattern.source(), name -> pattern.isFoundIn(name, Evaluation.BUDGET.get()));
            }
        }
        for (Subschema schema : subschemas) {
            var compiler = new ValidatorCompiler(schema, budget);
            compiler.addLibraryAssertions();
            compiler.addOwnAssertions();
            schema.children.forEach(compiler::putChildren);
            schema.children.keySet().forEach(compiler::addApplicator);
            // The library would print the keywords into every error of `not` and `contains`.
            compiler.keywords.removeAll();
        }
    }

    private void addLibraryAssertions() {
        schema.bounds.forEach(
                (bound, limit) -> {
                    keywords.set(bound.keyword, DecimalNode.valueOf(limit));
                    var check =
                            library(
                                    KeywordType.fromValue(bound.keyword),
                                    bound.types == TypeMasks.NUMBER
                                            ? 3 + JsonValues.steps(limit)
                                            : 1);
                    validator.add(
                            bound.types,
                            (evaluation, value, location) -> {
                                evaluation.budget.spend(
                                        value.isTextual()
                                                ? JsonValues.steps(value.textValue())
                                                : 0);
                                check.run(evaluation, value, location);
                            });
                });
        if (!schema.required.isEmpty()) {
            schema.required.forEach(keywords.putArray("required")::add);
            validator.add(TypeMasks.OBJECT, library(KeywordType.REQUIRED, steps(schema.required)));
        }
        if (!schema.dependentRequired.isEmpty()) {
            ObjectNode json = keywords.putObject("dependentRequired");
            schema.dependentRequired.forEach(
                    (name, others) -> others.forEach(json.putArray(name)::add));
            addForEachProperty(
                    library(
                            KeywordType.DEPENDENT_REQUIRED,
                            schema.dependentRequired.values().stream()
                                    .mapToLong(ValidatorCompiler::steps)
                                    .sum()));
        }
    }

    private void addOwnAssertions() {
        if (schema.values != null) {
            addEnum("enum or const", schema.values.keySet());
        }
        BigDecimal divisor = schema.multipleOf;
        if (divisor != null) {
            validator.add(
                    TypeMasks.NUMBER,
                    (evaluation, value, location) -> {
                        if (!JsonValues.isMultiple(
                                value.decimalValue(), divisor, evaluation.budget)) {
                            evaluation.fail(
                                    "multipleOf",
                                    location,
                                    () -> "must be a multiple of " + divisor.toPlainString());
                        }
                    });
        }
        EcmaPattern pattern = schema.pattern;
        if (pattern != null) {
            validator.add(
                    TypeMasks.STRING,
                    (evaluation, value, location) -> {
                        if (!pattern.isFoundIn(value.textValue(), evaluation.budget)) {
                            evaluation.fail(
                                    "pattern",
                                    location,
                                    () -> "does not match the pattern " + pattern.source());
                        }
                    });
        }
        if (schema.uniqueItems) {
            validator.add(
                    TypeMasks.ARRAY,
                    (evaluation, value, location) -> {
                        if (!JsonValues.hasUniqueItems(value, evaluation.budget)) {
                            evaluation.fail(
                                    "uniqueItems", location, () -> "must have unique items");
                        }
                    });
        }
    }

    private void addEnum(String keyword, Set<String> keys) {
        validator.add(
                TypeMasks.ALL,
                (evaluation, value, location) -> {
                    if (!keys.contains(JsonValues.key(value, evaluation.budget))) {
                        evaluation.fail(
                                "enum",
                                location,
                                () -> "is not a value that " + keyword + " allows");
                    }
                });
    }

    private void putChildren(Applicator applicator, Map<String, Subschema> children) {
        children.values().forEach(child -> validatorOf(child).addParent());
        switch (applicator.form) {
            case SINGLE ->
                    keywords.set(
                            applicator.keyword,
                            validatorOf(schema.single(applicator)).getSchemaNode());
            case LIST -> {
                ArrayNode array = keywords.putArray(applicator.keyword);
                children.values().forEach(child -> array.add(validatorOf(child).getSchemaNode()));
            }
            case MAP -> {
                ObjectNode object = keywords.putObject(applicator.keyword);
                children.forEach(
                        (name, child) -> object.set(name, validatorOf(child).getSchemaNode()));
            }
        }
    }

    private void addApplicator(Applicator applicator) {
        switch (applicator) {
            case PROPERTIES -> addProperties();
            case PATTERN_PROPERTIES, ADDITIONAL_PROPERTIES, DEPENDENT_SCHEMAS ->
                    addForEachProperty(library(KeywordType.fromValue(applicator.keyword), 1));
            case UNEVALUATED_PROPERTIES ->
                    addForEachProperty(library(KeywordType.UNEVALUATED_PROPERTIES, 16));
            case PROPERTY_NAMES -> addPropertyNames();
            case PREFIX_ITEMS ->
                    validator.add(TypeMasks.ARRAY, library(KeywordType.PREFIX_ITEMS, 1));
            case ITEMS -> validator.add(TypeMasks.ARRAY, library(KeywordType.ITEMS, 1));
            case UNEVALUATED_ITEMS ->
                    validator.add(TypeMasks.ARRAY, library(KeywordType.UNEVALUATED_ITEMS, 16));
            case CONTAINS -> {
                keywords.put("minContains", schema.minContains)
                        .put("maxContains", schema.maxContains);
                validator.add(TypeMasks.ARRAY, library(KeywordType.CONTAINS, 8));
            }
            case ANY_OF, ONE_OF -> addUnion(applicator);
            case ALL_OF, IF ->
                    validator.add(
                            TypeMasks.ALL, library(KeywordType.fromValue(applicator.keyword), 1));
            case NOT -> validator.add(TypeMasks.ALL, library(KeywordType.NOT, 8));
            case THEN, ELSE -> {
                // The validator of `if` applies them.
            }
        }
    }

    /// The library looks up every declared property. That would exceed the budget of a small record
    /// with a wide schema, so in that case the record's properties are looked up instead.
    private void addProperties() {
        Map<String, Subschema> declared = schema.named(Applicator.PROPERTIES);
        var check = library(KeywordType.PROPERTIES, steps(declared.keySet()) / 2);
        validator.add(
                TypeMasks.OBJECT,
                (evaluation, value, location) -> {
                    if (declared.size() <= 4 * value.size() || evaluation.collectsAnnotations()) {
                        check.run(evaluation, value, location);
                        return;
                    }
                    for (var property : value.properties()) {
                        evaluation.budget.spend(JsonValues.steps(property.getKey()));
                        Subschema child = declared.get(property.getKey());
                        if (child != null) {
                            evaluation.apply(
                                    validatorOf(child),
                                    property.getValue(),
                                    location.append(property.getKey()));
                        }
                    }
                });
    }

    private void addPropertyNames() {
        SubschemaValidator names = validatorOf(schema.single(Applicator.PROPERTY_NAMES));
        validator.add(
                TypeMasks.OBJECT,
                (evaluation, value, location) -> {
                    for (var property : value.properties()) {
                        NodePath child = location.append(property.getKey());
                        evaluation.apply(names, TextNode.valueOf(property.getKey()), child);
                        if (evaluation.hasFailed()) {
                            Error cause = evaluation.getErrors().removeFirst();
                            evaluation.fail(
                                    "propertyNames",
                                    child,
                                    () -> "invalid property name: " + cause.getMessage());
                            return;
                        }
                    }
                });
    }

    private void addUnion(Applicator union) {
        Set<String> constants = distinctConstants(schema.all(union));
        if (!constants.isEmpty()) {
            addEnum(union.keyword, constants);
            return;
        }
        var check = library(KeywordType.fromValue(union.keyword), 1);
        var discriminator = Discriminator.find(schema.all(union)).orElse(null);
        validator.add(
                TypeMasks.ALL,
                (evaluation, value, location) -> {
                    if (discriminator != null && value.has(discriminator.property())) {
                        applySelected(union, discriminator, evaluation, value, location);
                        return;
                    }
                    check.run(evaluation, value, location);
                    if (evaluation.hasFailed()) {
                        keepOneError(union, evaluation, location);
                    }
                });
    }

    private static void applySelected(
            Applicator union,
            Discriminator discriminator,
            Evaluation evaluation,
            JsonNode value,
            NodePath location) {
        evaluation.budget.spend(JsonValues.steps(discriminator.property()));
        String key = JsonValues.key(value.get(discriminator.property()), evaluation.budget);
        Subschema selected = discriminator.alternatives().get(key);
        if (selected == null) {
            evaluation.fail(
                    union.keyword,
                    location.append(discriminator.property()),
                    () -> "matches no alternative of " + union.keyword);
        } else {
            evaluation.apply(validatorOf(selected), value, location);
        }
    }

    /// Returns the keys of the values if every alternative is another constant, and otherwise an
    /// empty set. Such a union is the usual way to document each value of a long enum.
    private Set<String> distinctConstants(Collection<Subschema> alternatives) {
        var keys = new HashSet<String>();
        for (Subschema alternative : alternatives) {
            if (alternative.values == null || !alternative.hasOnlyTypesAndValues()) {
                return Set.of();
            }
            budget.spend(6 * alternative.sizeSteps);
            for (var value : alternative.values.entrySet()) {
                if ((TypeMasks.of(value.getValue()) & alternative.types) == 0
                        || !keys.add(value.getKey())) {
                    return Set.of();
                }
            }
        }
        return keys;
    }

    /// Keeps the error of the only alternative with the value's type, or else reports the union.
    private static void keepOneError(Applicator union, Evaluation evaluation, NodePath location) {
        List<Error> errors = evaluation.getErrors();
        boolean isAmbiguous =
                union == Applicator.ONE_OF
                        && "oneOf.indexes".equals(errors.removeFirst().getMessageKey());
        errors.removeIf(
                error ->
                        error.getKeyword().equals("type")
                                && error.getInstanceLocation().equals(location));
        if (isAmbiguous || errors.size() != 1) {
            errors.clear();
            evaluation.fail(
                    union.keyword,
                    location,
                    () ->
                            "matches "
                                    + (isAmbiguous ? "more than one" : "no")
                                    + " alternative of "
                                    + union.keyword);
        }
    }

    private void addForEachProperty(SubschemaValidator.Check check) {
        validator.add(
                TypeMasks.OBJECT,
                (evaluation, value, location) -> {
                    for (var property : value.properties()) {
                        evaluation.budget.spend(JsonValues.steps(property.getKey()));
                    }
                    check.run(evaluation, value, location);
                });
    }

    /// Returns the library's check for a keyword, which costs `steps` without its subschemas.
    private SubschemaValidator.Check library(KeywordType keyword, long steps) {
        budget.spend(VALIDATOR_STEPS);
        KeywordValidator check =
                keyword.newValidator(
                        SubschemaValidator.LOCATION,
                        keywords.get(keyword.getValue()),
                        validator,
                        validator.getSchemaContext());
        return (evaluation, value, location) -> {
            evaluation.budget.spend(steps);
            check.validate(evaluation, value, value, location);
        };
    }

    private static long steps(Set<String> names) {
        return names.stream().mapToLong(JsonValues::steps).sum();
    }

    private static SubschemaValidator validatorOf(Subschema schema) {
        return requireNonNull(schema.validator);
    }
}
