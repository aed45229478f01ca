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
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Finds the target of a `$ref` in a schema, in its registered references, or in the meta-schemas
/// that the networknt library bundles. A URI is only a name here, and is never opened. Not
/// thread-safe.
///
/// Each document is its own scope: a `$ref` means what it meant when its document was registered,
/// even if another document uses the same name or `$id` for something else.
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

        private final Document document;

        private Resource(String uri, JsonNode json, Draft draft, Document document) {
            this.document = document;
            this.uri = uri;
            this.json = json;
            this.draft = draft;
        }
    }

    /// A schema object and the innermost resource that contains it.
    record Target(JsonNode json, Resource resource) {}

    /// A registered reference of a document.
    ///
    /// @param uri the name, resolved against the document's URI
    private record Link(String uri, Resource target) {}

    /// A resource that a document can name.
    ///
    /// @param distance the number of references between the two
    /// @param rival a different resource with the same name and distance
    private record Match(Resource resource, int distance, @Nullable Resource rival) {}

    /// The resources of a document and of all that it refers to. The nearest one has each key.
    private record Scope(Map<String, Match> byUri, Map<String, Match> byName) {}

    /// The text of one registered version, or a meta-schema.
    private static final class Document {
        final String description;
        final String text;
        final Map<String, Resource> resourcesByUri = new HashMap<>();
        final Map<String, Link> linksByName = new LinkedHashMap<>();

        Document(String description, String text) {
            this.description = description;
            this.text = text;
        }
    }

    private final WorkBudget budget;
    private final Map<Document, Scope> scopes = new HashMap<>();
    private final Map<String, Resource> metaSchemas = new HashMap<>();
    private final IdentityHashMap<JsonNode, Resource> byJson = new IdentityHashMap<>();
    private final Resource root;

    ReferenceResolver(SchemaSource source, WorkBudget budget) throws InvalidSchemaException {
        this.budget = budget;
        this.root = addDocument("registry:/", new Document("this schema", source.text()), Draft.V7);
        addReferences(source);
    }

    private void addReferences(SchemaSource source) throws InvalidSchemaException {
        record Referrer(Resource resource, List<SchemaSource.Reference> references) {}
        var loaded = new IdentityHashMap<SchemaSource.Dependency, Resource>();
        var pending = new ArrayDeque<>(List.of(new Referrer(root, source.references())));
        while (!pending.isEmpty()) {
            Referrer referrer = pending.remove();
            for (var reference : referrer.references()) {
                var dependency = source.find(reference).orElse(null);
                if (dependency == null) {
                    continue;
                }
                String name = withoutFragment(reference.name());
                String uri = resolveUri(referrer.resource().uri, name);
                Resource target = loaded.get(dependency);
                if (target == null) {
                    target = addDependency(uri, dependency);
                    loaded.put(dependency, target);
                    pending.add(new Referrer(target, dependency.references()));
                }
                referrer.resource().document.linksByName.putIfAbsent(name, new Link(uri, target));
            }
        }
    }

    private Resource addDependency(String uri, SchemaSource.Dependency dependency)
            throws InvalidSchemaException {
        try {
            return addDocument(
                    uri, new Document(dependency.origin().target(), dependency.text()), root.draft);
        } catch (InvalidSchemaException e) {
            throw new InvalidSchemaException(
                    "the reference \"" + dependency.name() + "\": " + e.getMessage());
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
        Resource known = findFrom(base.document, name, uri);
        if (known == null) {
            // An imported schema can rely on the references of the schema that uses it.
            known = findFrom(root.document, name, uri);
        }
        return known == null ? findMetaSchema(uri) : known;
    }

    private @Nullable Resource findFrom(Document document, String name, String uri)
            throws InvalidSchemaException {
        Link link = document.linksByName.get(name);
        if (link != null) {
            return link.target();
        }
        Scope scope = scopes.computeIfAbsent(document, this::createScope);
        Match match = scope.byUri().getOrDefault(uri, scope.byName().get(name));
        if (match == null) {
            return null;
        }
        Resource rival = match.rival();
        if (rival != null && match.distance() > 1) {
            throw new InvalidSchemaException(
                    "\"%s\" can be in %s or in %s; add a reference with that name"
                            .formatted(
                                    name,
                                    match.resource().document.description,
                                    rival.document.description));
        }
        return match.resource();
    }

    private Scope createScope(Document start) {
        var scope = new Scope(new HashMap<>(), new HashMap<>());
        start.resourcesByUri.forEach((uri, resource) -> offer(scope.byUri(), uri, resource, 0));
        var visited = new HashSet<>(List.of(start));
        List<Document> referrers = List.of(start);
        for (int distance = 1; !referrers.isEmpty(); distance++) {
            var next = new ArrayList<Document>();
            for (Document referrer : referrers) {
                for (var link : referrer.linksByName.entrySet()) {
                    Resource target = link.getValue().target();
                    offer(scope.byName(), link.getKey(), target, distance);
                    offer(scope.byUri(), link.getValue().uri(), target, distance);
                    if (visited.add(target.document)) {
                        next.add(target.document);
                        for (var each : target.document.resourcesByUri.entrySet()) {
                            offer(scope.byUri(), each.getKey(), each.getValue(), distance);
                        }
                    }
                }
            }
            referrers = next;
        }
        return scope;
    }

    private void offer(Map<String, Match> matches, String key, Resource resource, int distance) {
        budget.spend(8);
        Match first = matches.putIfAbsent(key, new Match(resource, distance, null));
        if (first != null && first.distance() == distance) {
            budget.spend(resource.document.text.length() / 1_024);
            if (!first.resource().document.text.equals(resource.document.text)) {
                matches.put(key, new Match(first.resource(), distance, resource));
            }
        }
    }

    private @Nullable Resource findMetaSchema(String uri) throws InvalidSchemaException {
        Resource known = metaSchemas.get(uri);
        Matcher metaSchema = META_SCHEMA.matcher(uri);
        if (known != null || !metaSchema.matches()) {
            return known;
        }
        try (InputStream in = Schema.class.getResourceAsStream(metaSchema.group(1))) {
            if (in == null) {
                return null;
            }
            String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
            Resource resource = addDocument(uri, new Document(uri, text), Draft.V7);
            metaSchemas.put(uri, resource);
            metaSchemas.putIfAbsent(resource.uri, resource);
            return resource;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Resource addDocument(String uri, Document document, Draft fallback)
            throws InvalidSchemaException {
        JsonNode json =
                BoundedJson.readSchema(
                        document.text, budget, BoundedJson.Leniency.DUPLICATE_PROPERTIES);
        Draft draft = Draft.of(json, fallback);
        Resource resource =
                addResource(
                        resolveUri(uri, withoutFragment(id(json, draft))), json, draft, document);
        indexContents(json, resource);
        return resource;
    }

    private Resource addResource(String uri, JsonNode json, Draft draft, Document document) {
        budget.spend(32);
        var resource = new Resource(uri, json, draft, document);
        document.resourcesByUri.putIfAbsent(uri, resource);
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
                                    resolveUri(parent.uri, id),
                                    json,
                                    Draft.of(json, parent.draft),
                                    parent.document)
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
