// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.networknt.schema.Schema;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.text.BoundedJson;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Finds the target of a `$ref` in a schema, in its registered references, or in the meta-schemas
/// that the networknt library bundles. A URI is only a name here, and is never opened. Not
/// thread-safe.
final class ReferenceResolver {

    /// The name under which `$recursiveAnchor` counts as a dynamic anchor.
    static final String RECURSIVE_ANCHOR = "";

    /// Longer URIs are compared as they are, because resolving them can take quadratic time.
    private static final int MAX_RESOLVED_CHARS = 2_048;

    private static final Pattern META_SCHEMA =
            Pattern.compile(
                    "https?://json-schema\\.org(/draft(?:-0[467]|/2019-09|/2020-12)"
                            + "/(?:schema|meta/[a-z-]{1,20}))");
    private static final Pattern INDEX = Pattern.compile("0|[1-9][0-9]{0,8}");
    private static final Set<String> DATA_KEYWORDS = Set.of("const", "enum", "default", "examples");
    private static final Set<String> MAP_KEYWORDS =
            Set.of(
                    "properties",
                    "patternProperties",
                    "dependencies",
                    "dependentSchemas",
                    "definitions",
                    "$defs");

    /// A document, or a part of one with its own `$id`. Fragments are relative to it.
    static final class Resource {
        final String uri;
        final JsonNode json;
        final Draft draft;
        final Map<String, JsonNode> anchors = new HashMap<>();
        final Map<String, JsonNode> dynamicAnchors = new HashMap<>();

        private Resource(String uri, JsonNode json, Draft draft) {
            this.uri = uri;
            this.json = json;
            this.draft = draft;
        }
    }

    /// A schema object and the innermost resource that contains it.
    record Target(JsonNode json, Resource resource) {}

    private final WorkBudget budget;
    private final Map<String, Resource> byReferenceName = new HashMap<>();
    private final Map<String, Resource> byUri = new HashMap<>();
    private final IdentityHashMap<JsonNode, Resource> byJson = new IdentityHashMap<>();
    private final Resource root;

    ReferenceResolver(SchemaSource source, WorkBudget budget) throws InvalidSchemaException {
        this.budget = budget;
        this.root = addDocument("registry:/", source.text(), Draft.V7);
        for (var dependency : source.dependencies()) {
            String name = withoutFragment(dependency.name());
            try {
                byReferenceName.put(
                        name,
                        addDocument(resolveUri(root.uri, name), dependency.text(), root.draft));
            } catch (InvalidSchemaException e) {
                throw new InvalidSchemaException(
                        "the reference \"" + name + "\": " + e.getMessage());
            }
        }
    }

    Target root() {
        return new Target(root.json, root);
    }

    Target child(Target parent, JsonNode json) {
        return new Target(json, byJson.getOrDefault(json, parent.resource()));
    }

    /// Returns the target of a reference that occurs in `base`, or null if there is none.
    @Nullable Target resolve(Resource base, String reference) throws InvalidSchemaException {
        budget.spend(8L + reference.length() / 2);
        String name = withoutFragment(reference);
        Resource resource = name.isEmpty() ? base : findResource(base, name);
        if (resource == null) {
            return null;
        }
        String fragment = fragment(reference);
        if (!fragment.startsWith("/")) {
            JsonNode json = fragment.isEmpty() ? resource.json : resource.anchors.get(fragment);
            return json == null ? null : new Target(json, resource);
        }
        var target = new Target(resource.json, resource);
        for (String segment : fragment.substring(1).split("/", -1)) {
            JsonNode json =
                    target.json().isArray() && INDEX.matcher(segment).matches()
                            ? target.json().get(Integer.parseInt(segment))
                            : target.json().get(segment.replace("~1", "/").replace("~0", "~"));
            if (json == null) {
                return null;
            }
            target = child(target, json);
        }
        return target;
    }

    private @Nullable Resource findResource(Resource base, String name)
            throws InvalidSchemaException {
        String uri = resolveUri(base.uri, name);
        Resource known =
                byReferenceName.containsKey(name) ? byReferenceName.get(name) : byUri.get(uri);
        Matcher metaSchema = META_SCHEMA.matcher(uri);
        if (known != null || !metaSchema.matches()) {
            return known;
        }
        try (InputStream in = Schema.class.getResourceAsStream(metaSchema.group(1))) {
            return in == null
                    ? null
                    : addDocument(
                            uri, new String(in.readAllBytes(), StandardCharsets.UTF_8), Draft.V7);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Resource addDocument(String uri, String text, Draft fallback)
            throws InvalidSchemaException {
        JsonNode json =
                BoundedJson.readSchema(text, budget, BoundedJson.Leniency.DUPLICATE_PROPERTIES);
        Draft draft = Draft.of(json, fallback);
        Resource resource =
                addResource(resolveUri(uri, withoutFragment(id(json, draft))), json, draft);
        byUri.putIfAbsent(uri, resource);
        indexContents(json, resource);
        return resource;
    }

    private Resource addResource(String uri, JsonNode json, Draft draft) {
        budget.spend(32);
        var resource = new Resource(uri, json, draft);
        byUri.putIfAbsent(uri, resource);
        byJson.put(json, resource);
        if (draft == Draft.V2019 && json.path("$recursiveAnchor").booleanValue()) {
            resource.dynamicAnchors.put(RECURSIVE_ANCHOR, json);
        }
        return resource;
    }

    private void index(JsonNode json, Resource parent) {
        if (json.isArray()) {
            for (JsonNode item : json) {
                index(item, parent);
            }
        } else if (json.isObject()) {
            String id = withoutFragment(id(json, parent.draft));
            boolean isResource = !id.isEmpty() && !parent.draft.isOnlyReference(json);
            indexContents(
                    json,
                    isResource
                            ? addResource(
                                    resolveUri(parent.uri, id), json, Draft.of(json, parent.draft))
                            : parent);
        }
    }

    private void indexContents(JsonNode json, Resource resource) {
        String dynamicAnchor = json.path("$dynamicAnchor").asText();
        for (String anchor :
                List.of(
                        fragment(id(json, resource.draft)),
                        json.path("$anchor").asText(),
                        dynamicAnchor)) {
            if (!anchor.isEmpty()) {
                resource.anchors.putIfAbsent(anchor, json);
            }
        }
        if (!dynamicAnchor.isEmpty()) {
            resource.dynamicAnchors.putIfAbsent(dynamicAnchor, json);
        }
        for (var keyword : json.properties()) {
            if (MAP_KEYWORDS.contains(keyword.getKey())) {
                for (JsonNode child : keyword.getValue()) {
                    index(child, resource);
                }
            } else if (!DATA_KEYWORDS.contains(keyword.getKey())) {
                index(keyword.getValue(), resource);
            }
        }
    }

    private String resolveUri(String base, String reference) {
        long chars = (long) base.length() + reference.length();
        budget.spend(8 + chars / 2 + Math.min(chars, MAX_RESOLVED_CHARS) * chars / 1_024);
        if (reference.isEmpty()) {
            return base;
        }
        try {
            return chars > MAX_RESOLVED_CHARS
                    ? reference
                    : new URI(base).resolve(new URI(reference)).toString();
        } catch (URISyntaxException e) {
            // The name of a registered reference can be any string.
            return reference;
        }
    }

    private static String id(JsonNode json, Draft draft) {
        return json.path(draft == Draft.V4 ? "id" : "$id").asText("");
    }

    private static String withoutFragment(String uri) {
        int hash = uri.indexOf('#');
        return hash < 0 ? uri : uri.substring(0, hash);
    }

    /// Returns the decoded text after `#`, which is empty if there is none.
    static String fragment(String uri) {
        int hash = uri.indexOf('#');
        String fragment = hash < 0 ? "" : uri.substring(hash + 1);
        try {
            return URLDecoder.decode(fragment.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            // Some generators do not encode a percent sign.
            return fragment;
        }
    }
}
