// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonPrimitive;

import dev.weir.broker.service.schema.model.RegisteredSchema;
import dev.weir.broker.service.schema.model.SchemaDetails;
import dev.weir.broker.service.schema.model.SchemaOption;
import dev.weir.broker.service.schema.model.SubjectSummary;
import dev.weir.schema.SchemaType;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Handles the paths below `/schemas`, which find a schema without its subject.
final class SchemaHandlers {

    private SchemaHandlers() {}

    static CompletableFuture<Void> get(RestCall call) {
        return schema(call)
                .thenCompose(
                        schema ->
                                call.respond(
                                        call.textOf(schema),
                                        text -> SchemaJson.ofSchema(schema, text)));
    }

    static CompletableFuture<Void> getText(RestCall call) {
        return call.respondWithText(schema(call).thenCompose(call::textOf), text -> text);
    }

    static CompletableFuture<Void> listIds(RestCall call) {
        return call.respondWithText(
                schema(call), schema -> "[{\"context\":\".\",\"id\":" + schema.id() + "}]");
    }

    private static CompletableFuture<RegisteredSchema> schema(RestCall call) {
        return call.service().schema(call.caller(), call.target().schemaKey());
    }

    static CompletableFuture<Void> listSubjects(RestCall call) {
        return listUsages(
                call,
                usages ->
                        usages.map(SchemaDetails.Usage::subject)
                                .distinct()
                                .map(JsonPrimitive::new));
    }

    static CompletableFuture<Void> listVersions(RestCall call) {
        return listUsages(
                call,
                usages ->
                        usages.map(
                                usage ->
                                        SchemaJson.ofSubjectVersion(
                                                usage.subject(), usage.version())));
    }

    private static CompletableFuture<Void> listUsages(
            RestCall call, Function<Stream<SchemaDetails.Usage>, Stream<JsonElement>> toItems) {
        Predicate<SchemaDetails.Usage> isListed =
                usage -> call.includesDeleted() || !usage.isDeleted();
        return call.respondWithList(
                call.service().details(call.caller(), call.target().schemaKey()),
                details -> toItems.apply(details.usages().stream().filter(isListed)));
    }

    static CompletableFuture<Void> listTypes(RestCall call) {
        var types = new JsonArray();
        Stream.of(SchemaType.values()).forEach(type -> types.add(type.name()));
        return call.respond(types.toString());
    }

    static CompletableFuture<Void> list(RestCall call) {
        return call.target().flag("aliases")
                ? aliasesByTarget(call).thenCompose(aliases -> listWith(call, aliases))
                : listWith(call, Map.of());
    }

    private static CompletableFuture<Map<String, JsonArray>> aliasesByTarget(RestCall call) {
        var aliases = new HashMap<String, JsonArray>();
        RestCall.Pages<SubjectSummary> pages =
                last ->
                        call.service()
                                .subjects(
                                        call.caller(),
                                        call.target().subjectPrefix(),
                                        true,
                                        last.map(SubjectSummary::subject).orElse(""),
                                        /* allowsStale= */ false);
        Predicate<List<SubjectSummary>> collect =
                page -> {
                    for (var each : page) {
                        var target = each.settings().option(SchemaOption.ALIAS);
                        if (!target.isEmpty()) {
                            aliases.computeIfAbsent(call.retain(target), _ -> new JsonArray())
                                    .add(call.retain(each.subject()));
                        }
                    }
                    return true;
                };
        return call.scan(pages, collect).thenApply(_ -> aliases);
    }

    private static CompletableFuture<Void> listWith(RestCall call, Map<String, JsonArray> aliases) {
        return call.respondWithPages(
                call.versions(
                        call.target().subjectPrefix(),
                        /* isExact= */ false,
                        /* omitsContent= */ false),
                _ -> true,
                version -> {
                    var json = SchemaJson.ofVersion(version, version.schema().definition().text());
                    Optional.ofNullable(aliases.get(version.subject()))
                            .ifPresent(names -> json.add("aliases", names));
                    return json;
                });
    }
}
