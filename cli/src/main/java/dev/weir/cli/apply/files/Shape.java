// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.files;

import dev.weir.cli.apply.core.Location;
import dev.weir.cli.apply.core.Problem;
import dev.weir.common.config.NameSuggester;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// The structure that a part of a cluster file must have. Each kind of shape both checks a node and
/// describes itself as a JSON Schema, so that editors and the parser agree. Immutable.
sealed interface Shape {

    /// Returns the node's value. It is meaningless if anything was added to `problems`.
    Value read(YamlNode node, Location at, List<Problem> problems);

    Map<String, Object> toJsonSchema();

    private static Value refuse(Location at, String message, List<Problem> problems) {
        problems.add(new Problem(at, message));
        return Value.empty(at);
    }

    private static Map<String, YamlNode.Entry> entries(
            YamlNode node, Location at, List<Problem> problems) {
        if (node instanceof YamlNode.Mapping(var entries)) {
            return entries;
        }
        if (!node.isNull()) {
            problems.add(new Problem(at, "expected lines of the form 'KEY: VALUE'"));
        }
        return Map.of();
    }

    /// A single value.
    ///
    /// @param toJsonSchema the values that an editor accepts, with the types that YAML gives them
    /// @param parser returns the canonical text, or throws [IllegalArgumentException] with a
    ///   message for the user
    record Text(Map<String, Object> toJsonSchema, UnaryOperator<String> parser) implements Shape {
        @Override
        public Value read(YamlNode node, Location at, List<Problem> problems) {
            if (!(node instanceof YamlNode.Scalar(var text, var isPlain))) {
                return refuse(at, "expected a single value, not a list or mapping", problems);
            }
            if (isPlain && text.isEmpty()) {
                return refuse(at, "the value is missing: add one, or remove the line", problems);
            }
            try {
                return new Value(at, parser.apply(text), List.of(), Map.of());
            } catch (IllegalArgumentException e) {
                return refuse(at, String.valueOf(e.getMessage()), problems);
            }
        }
    }

    /// A list. A single text stands for a list of one.
    record ListOf(Shape item) implements Shape {
        @Override
        public Value read(YamlNode node, Location at, List<Problem> problems) {
            var items = new ArrayList<Value>();
            if (node instanceof YamlNode.Sequence(var entries)) {
                for (var entry : entries) {
                    var key = at.key() + "[" + items.size() + "]";
                    var itemAt = new Location(at.file(), entry.line(), key);
                    items.add(item.read(entry.node(), itemAt, problems));
                }
            } else if (item instanceof Text && !node.equals(new YamlNode.Scalar("", true))) {
                items.add(item.read(node, at, problems));
            } else if (!node.isNull()) {
                return refuse(at, "expected a list, whose items begin with '- '", problems);
            }
            return new Value(at, "", items, Map.of());
        }

        @Override
        public Map<String, Object> toJsonSchema() {
            Map<String, Object> list =
                    Map.of("type", List.of("array", "null"), "items", item.toJsonSchema());
            return item instanceof Text
                    ? Map.of("anyOf", List.of(list, item.toJsonSchema()))
                    : list;
        }
    }

    /// A mapping whose keys are names that the user chooses.
    record Named(Text name, Shape value) implements Shape {
        @Override
        public Value read(YamlNode node, Location at, List<Problem> problems) {
            var fields = new LinkedHashMap<String, Value>();
            entries(node, at, problems)
                    .forEach(
                            (key, entry) -> {
                                var entryAt = at.child(entry.line(), key);
                                var _ =
                                        name.read(
                                                new YamlNode.Scalar(key, false), entryAt, problems);
                                fields.put(key, value.read(entry.node(), entryAt, problems));
                            });
            return new Value(at, "", List.of(), fields);
        }

        @Override
        public Map<String, Object> toJsonSchema() {
            return Map.of(
                    "type",
                    List.of("object", "null"),
                    "additionalProperties",
                    value.toJsonSchema());
        }
    }

    /// One key of [Fields].
    ///
    /// @param doc the description that editors show
    record Field(String name, Shape shape, String doc) {}

    /// A mapping with known keys.
    ///
    /// @param required the key that must be present, if any
    record Fields(Map<String, Field> fields, Optional<String> required) implements Shape {

        static Fields of(Stream<Field> fields) {
            var byName = new LinkedHashMap<String, Field>();
            fields.forEach(field -> byName.put(field.name(), field));
            return new Fields(byName, Optional.empty());
        }

        static Fields of(Field... fields) {
            return of(Stream.of(fields));
        }

        Fields requiring(String key) {
            return new Fields(fields, Optional.of(key));
        }

        @Override
        public Value read(YamlNode node, Location at, List<Problem> problems) {
            int earlierProblems = problems.size();
            var values = new LinkedHashMap<String, Value>();
            for (var entry : entries(node, at, problems).entrySet()) {
                var key = entry.getKey();
                var entryAt = at.child(entry.getValue().line(), key);
                var field = fields.get(key);
                values.put(
                        key,
                        field == null
                                ? refuse(entryAt, "unknown key: " + remedy(key), problems)
                                : field.shape().read(entry.getValue().node(), entryAt, problems));
            }
            required.filter(key -> !values.containsKey(key) && problems.size() == earlierProblems)
                    .ifPresent(
                            key ->
                                    problems.add(
                                            new Problem(at, "the key '" + key + "' is missing")));
            return new Value(at, "", List.of(), values);
        }

        private String remedy(String key) {
            return NameSuggester.suggest(key, fields.keySet())
                    .map(name -> "did you mean " + name + "?")
                    .orElse(
                            fields.size() > 12
                                    ? "docs/reference/configuration.md lists the keys"
                                    : "the keys here are " + String.join(", ", fields.keySet()));
        }

        @Override
        public Map<String, Object> toJsonSchema() {
            var properties = new TreeMap<String, Object>();
            for (var field : fields.values()) {
                var property = new HashMap<>(field.shape().toJsonSchema());
                property.put("description", field.doc());
                properties.put(field.name(), property);
            }
            var schema = new HashMap<String, Object>();
            schema.put("type", required.isPresent() ? "object" : List.of("object", "null"));
            schema.put("properties", properties);
            schema.put("additionalProperties", false);
            required.ifPresent(key -> schema.put("required", List.of(key)));
            return schema;
        }
    }

    /// A mapping that can also be written as just the value of its required key.
    record Abbreviable(Fields fields) implements Shape {
        @Override
        public Value read(YamlNode node, Location at, List<Problem> problems) {
            var full =
                    node instanceof YamlNode.Scalar
                            ? new YamlNode.Mapping(
                                    Map.of(key(), new YamlNode.Entry(at.line(), node)))
                            : node;
            return fields.read(full, at, problems);
        }

        @Override
        public Map<String, Object> toJsonSchema() {
            var value = Objects.requireNonNull(fields.fields().get(key())).shape();
            return Map.of("anyOf", List.of(value.toJsonSchema(), fields.toJsonSchema()));
        }

        private String key() {
            return fields.required().orElseThrow();
        }
    }
}
