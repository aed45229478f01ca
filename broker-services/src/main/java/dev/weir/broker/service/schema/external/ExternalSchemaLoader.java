// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.external;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.schema.model.RegisteredSchema;
import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaLoader;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.broker.service.schema.state.SchemaReferences;
import dev.weir.broker.service.schema.state.SubjectVersion;
import dev.weir.schema.SchemaType;

import java.net.URI;
import java.net.URLEncoder;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Reads schemas from an external registry with Confluent's REST API, for a node that has
/// `schema.registry.url`.
///
/// Each lookup runs on its own virtual thread, with limits on its total time and size. The caller
/// limits the number of lookups. Thread-safe; never blocks, and needs no closing.
public final class ExternalSchemaLoader implements SchemaLoader {

    /// Shorter than the cache's timeout, so that the caller's error names the external registry.
    private static final long TIMEOUT_MS = 4_500;

    private static final Pattern POSSIBLE_ALIAS = Pattern.compile("(?!\\.+$)\\P{Cntrl}{1,512}");

    private final URI url;
    private final long timeoutMs;

    /// @param url the registry's URL, with a user name and password if it requires them
    public ExternalSchemaLoader(URI url) {
        this(url, TIMEOUT_MS);
    }

    ExternalSchemaLoader(URI url, long timeoutMs) {
        this.url = url;
        this.timeoutMs = timeoutMs;
    }

    @Override
    public CompletableFuture<Optional<Loaded>> load(SchemaKey key) {
        return start(http -> idOf(http, key).flatMap(id -> read(http, id)));
    }

    @Override
    public CompletableFuture<Optional<Integer>> findId(String subject, int version) {
        return start(
                http -> http.get(versionPath(subject, version)).map(ExternalSchemaLoader::idIn));
    }

    @Override
    public CompletableFuture<Boolean> hasSeveralVersions(String subject) {
        return start(
                http -> elements(http.get("subjects/" + encode(subject) + "/versions")).size() > 1);
    }

    @Override
    public CompletableFuture<Optional<String>> findAliasTarget(String subject) {
        // The subject can contain any title of a JSON schema. An HTTP error would be retried
        // forever.
        if (!POSSIBLE_ALIAS.matcher(subject).matches()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return start(
                http ->
                        http.getIfPermitted("config/" + encode(subject))
                                .flatMap(config -> member(config, "alias"))
                                .map(JsonElement::getAsString));
    }

    private <T> CompletableFuture<T> start(Function<ExternalRegistryClient, T> lookup) {
        var result = new CompletableFuture<T>();
        var thread =
                Thread.ofVirtual()
                        .name("weir-schema-lookup")
                        .start(
                                () -> {
                                    try {
                                        result.complete(
                                                lookup.apply(new ExternalRegistryClient(url)));
                                    } catch (RuntimeException e) {
                                        result.completeExceptionally(e);
                                    }
                                });
        return result.orTimeout(timeoutMs, TimeUnit.MILLISECONDS)
                .exceptionally(
                        failure -> {
                            if (failure instanceof TimeoutException) {
                                // Closes the socket. A read timeout would not end a response that
                                // arrives slowly.
                                thread.interrupt();
                                throw ExternalRegistryClient.unavailable(
                                        "did not respond within " + timeoutMs + " ms");
                            }
                            throw failure instanceof ApiException known
                                    ? known
                                    : ExternalRegistryClient.unavailable(
                                            "sent a malformed response");
                        });
    }

    private static Optional<Integer> idOf(ExternalRegistryClient http, SchemaKey key) {
        return switch (key) {
            case SchemaKey.Id(int id) -> Optional.of(id);
            case SchemaKey.Guid(var guid) -> idOfGuid(http, "schemas/guids/" + guid);
        };
    }

    private static Optional<Integer> idOfGuid(ExternalRegistryClient http, String path) {
        var schema = http.getIfSupported(path);
        if (schema.isEmpty() || member(schema.get(), "id").isPresent()) {
            return schema.map(ExternalSchemaLoader::idIn);
        }
        return elements(http.get(path + "/ids")).stream()
                .filter(each -> text(each, "context").equals("."))
                .map(ExternalSchemaLoader::idIn)
                .findFirst();
    }

    private static Optional<Loaded> read(ExternalRegistryClient http, int id) {
        var schema = http.get("schemas/ids/" + id).orElse(null);
        if (schema == null) {
            return Optional.empty();
        }
        var definition = definitionOf(schema);
        var requests = new AtomicInteger();
        var source =
                SchemaReferences.source(
                        definition,
                        version -> Optional.of(readReferenced(http, version, requests)));
        var subjects =
                elements(http.get("schemas/ids/" + id + "/versions?deleted=true")).stream()
                        .map(each -> text(each, "subject"))
                        .collect(Collectors.toSet());
        // Older registries have no GUIDs.
        var guid =
                member(schema, "guid")
                        .map(each -> UUID.fromString(each.getAsString()))
                        .orElseGet(() -> UUID.nameUUIDFromBytes(("schema " + id).getBytes(UTF_8)));
        return Optional.of(
                new Loaded(new RegisteredSchema(id, guid, definition), source, subjects, Set.of()));
    }

    private static SchemaDefinition readReferenced(
            ExternalRegistryClient http, SubjectVersion version, AtomicInteger requests) {
        if (requests.incrementAndGet() > SchemaReferences.MAX_COUNT) {
            throw ExternalRegistryClient.unusable(
                    "has more than " + SchemaReferences.MAX_COUNT + " references");
        }
        return http.get(versionPath(version.subject(), version.version()) + "?deleted=true")
                .map(ExternalSchemaLoader::definitionOf)
                .orElseThrow(() -> ExternalRegistryClient.unusable("refers to a missing version"));
    }

    private static SchemaDefinition definitionOf(JsonElement schema) {
        return new SchemaDefinition(
                typeOf(schema), text(schema, "schema"), referencesOf(schema), "", "");
    }

    private static SchemaType typeOf(JsonElement schema) {
        try {
            return SchemaType.valueOf(
                    member(schema, "schemaType").map(JsonElement::getAsString).orElse("AVRO"));
        } catch (IllegalArgumentException _) {
            throw ExternalRegistryClient.unusable("is not of the type AVRO, PROTOBUF or JSON");
        }
    }

    private static List<SchemaDefinition.Reference> referencesOf(JsonElement schema) {
        return elements(member(schema, "references")).stream()
                .map(
                        each ->
                                new SchemaDefinition.Reference(
                                        text(each, "name"),
                                        text(each, "subject"),
                                        Integer.parseInt(text(each, "version"))))
                .toList();
    }

    private static String versionPath(String subject, int version) {
        return "subjects/"
                + encode(subject)
                + "/versions/"
                + (version == SchemaVersion.LATEST ? "latest" : String.valueOf(version));
    }

    private static String encode(String subject) {
        return URLEncoder.encode(subject, UTF_8).replace("+", "%20");
    }

    private static int idIn(JsonElement object) {
        return Integer.parseInt(text(object, "id"));
    }

    private static String text(JsonElement object, String name) {
        return member(object, name).orElseThrow().getAsString();
    }

    private static Optional<JsonElement> member(JsonElement object, String name) {
        return Optional.ofNullable(object.getAsJsonObject().get(name))
                .filter(value -> !value.isJsonNull());
    }

    private static List<JsonElement> elements(Optional<JsonElement> array) {
        return array.map(each -> each.getAsJsonArray().asList()).orElse(List.of());
    }
}
