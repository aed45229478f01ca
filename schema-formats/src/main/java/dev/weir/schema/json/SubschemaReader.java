// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import com.fasterxml.jackson.databind.JsonNode;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.WorkBudget;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/// Builds the graph of the subschemas that a schema uses. Not thread-safe.
///
/// The reader works through a queue, so a chain of references of any length needs no stack. The
/// target of a `$dynamicRef` depends on the resources that lead to it. A schema object is therefore
/// read once for each set of dynamic anchors, and the graph has only fixed references.
final class SubschemaReader {

    private static final int SUBSCHEMA_STEPS = 48;

    /// The outermost dynamic anchor of each name, and the subschemas that were read with them.
    private static final class Scope {
        final Map<String, ReferenceResolver.Target> anchors = new HashMap<>();
        final Map<ReferenceResolver.Resource, Scope> inner = new HashMap<>();
        final IdentityHashMap<JsonNode, Subschema> subschemas = new IdentityHashMap<>();
    }

    private record Task(Subschema schema, ReferenceResolver.Target target, Scope scope) {}

    private final ReferenceResolver resolver;
    private final WorkBudget budget;
    private final AssertionReader assertions;
    private final DraftInference inference;
    private final ArrayDeque<Task> tasks = new ArrayDeque<>();

    private SubschemaReader(
            ReferenceResolver resolver, DraftInference inference, WorkBudget budget) {
        this.inference = inference;
        this.resolver = resolver;
        this.budget = budget;
        this.assertions = new AssertionReader(budget);
    }

    /// Returns all subschemas that can be reached from the root, which is the first.
    ///
    /// @param inference is shown each of them
    static List<Subschema> read(
            ReferenceResolver resolver, DraftInference inference, WorkBudget budget)
            throws InvalidSchemaException {
        var reader = new SubschemaReader(resolver, inference, budget);
        var _ = reader.subschema(resolver.root(), Pointer.ROOT, new Scope());
        var subschemas = new ArrayList<Subschema>();
        while (!reader.tasks.isEmpty()) {
            Task task = reader.tasks.remove();
            reader.readKeywords(task);
            budget.spend(8 * task.schema().sizeSteps + 32L * task.schema().children.size());
            subschemas.add(task.schema());
        }
        return subschemas;
    }

    private Subschema subschema(ReferenceResolver.Target target, Pointer pointer, Scope outer)
            throws InvalidSchemaException {
        JsonNode json = target.json();
        AssertionReader.expect(
                json.isObject() || json.isBoolean(), pointer, "an object or a boolean", json);
        Scope scope =
                outer.inner.computeIfAbsent(target.resource(), resource -> enter(outer, resource));
        // All occurrences of a boolean are one object in the tree, but each has its own pointer.
        Subschema schema = json.isBoolean() ? null : scope.subschemas.get(json);
        if (schema == null) {
            budget.spend(SUBSCHEMA_STEPS);
            schema = new Subschema(pointer);
            scope.subschemas.put(json, schema);
            tasks.add(new Task(schema, target, scope));
        }
        return schema;
    }

    private Scope enter(Scope outer, ReferenceResolver.Resource resource) {
        resource.dynamicAnchors.keySet().forEach(name -> budget.spend(10 + JsonValues.steps(name)));
        if (outer.anchors.keySet().containsAll(resource.dynamicAnchors.keySet())) {
            return outer;
        }
        budget.spend(80 + 8L * outer.anchors.size());
        var scope = new Scope();
        resource.dynamicAnchors.forEach(
                (name, json) ->
                        scope.anchors.put(name, new ReferenceResolver.Target(json, resource)));
        scope.anchors.putAll(outer.anchors);
        return scope;
    }

    private void readKeywords(Task task) throws InvalidSchemaException {
        JsonNode json = task.target().json();
        Draft draft = task.target().resource().draft;
        if (json.isBoolean()) {
            task.schema().types = json.booleanValue() ? TypeMasks.ALL : 0;
            return;
        }
        inference.inspect(json, task.target().resource().json, draft);
        readReference(task, "$ref");
        if (draft.isOnlyReference(json)) {
            return;
        }
        if (draft.isAtLeast(Draft.V2019)) {
            readReference(task, draft == Draft.V2019 ? "$recursiveRef" : "$dynamicRef");
        } else {
            readChildren(task, "dependencies", Applicator.DEPENDENT_SCHEMAS);
        }
        assertions.read(json, draft, task.schema());
        for (Applicator applicator : Applicator.values()) {
            if (applicator == Applicator.ITEMS
                    && draft != Draft.V2020
                    && json.path("items").isArray()) {
                readChildren(task, "items", Applicator.PREFIX_ITEMS);
                readChildren(task, "additionalItems", Applicator.ITEMS);
            } else if (draft.isAtLeast(applicator.since)) {
                readChildren(task, applicator.keyword, applicator);
            }
        }
    }

    private void readChildren(Task task, String keyword, Applicator applicator)
            throws InvalidSchemaException {
        JsonNode json = task.target().json().get(keyword);
        if (json == null) {
            return;
        }
        Subschema schema = task.schema();
        Pointer pointer = schema.pointer.append(keyword);
        switch (applicator.form) {
            case SINGLE -> schema.add(applicator, child(task, json, pointer));
            case LIST -> {
                AssertionReader.expect(json.isArray(), pointer, "an array of schemas", json);
                for (int i = 0; i < json.size(); i++) {
                    schema.add(
                            applicator,
                            child(task, json.get(i), pointer.append(Integer.toString(i))));
                }
                if (json.isEmpty()
                        && (applicator == Applicator.ANY_OF || applicator == Applicator.ONE_OF)) {
                    schema.types = 0;
                }
            }
            case MAP -> {
                AssertionReader.expect(json.isObject(), pointer, "an object", json);
                for (var entry : json.properties()) {
                    if (!keyword.equals("dependencies") || !entry.getValue().isArray()) {
                        schema.put(
                                applicator,
                                entry.getKey(),
                                child(task, entry.getValue(), pointer.append(entry.getKey())));
                    }
                }
            }
        }
    }

    private Subschema child(Task task, JsonNode json, Pointer pointer)
            throws InvalidSchemaException {
        return subschema(resolver.child(task.target(), json), pointer, task.scope());
    }

    private void readReference(Task task, String keyword) throws InvalidSchemaException {
        JsonNode json = task.target().json().get(keyword);
        if (json == null) {
            return;
        }
        Pointer pointer = task.schema().pointer.append(keyword);
        AssertionReader.expect(json.isTextual(), pointer, "a string", json);
        String reference = json.textValue();
        var target = resolver.resolve(task.target().resource(), reference);
        if (target == null) {
            throw new InvalidSchemaException(
                    pointer
                            + ": cannot resolve \""
                            + reference
                            + "\"; define it in the schema, or register it and add a reference of"
                            + " that name, because URLs and files are never opened");
        }
        String anchor = ReferenceResolver.fragment(reference);
        if (!keyword.equals("$ref") && target.resource().dynamicAnchors.containsKey(anchor)) {
            target = task.scope().anchors.getOrDefault(anchor, target);
        }
        var location = new Pointer(null, reference.contains("#") ? reference : reference + "#");
        task.schema().add(Applicator.ALL_OF, subschema(target, location, task.scope()));
    }
}
