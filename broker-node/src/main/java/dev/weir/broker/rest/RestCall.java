// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import com.google.gson.JsonElement;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.model.RegisteredSchema;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaResolver;
import dev.weir.broker.service.schema.model.SchemaService;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.broker.service.schema.model.VersionQuery;
import dev.weir.schema.SchemaType;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// An authenticated and parsed request, with methods that write its response. The results of its
/// methods complete when the response has been written to `response`.
///
/// @param turns runs a step on the event loop, within the caller's share of its time; the service's
///   own threads must not build responses
record RestCall(
        SchemaService service,
        SchemaResolver resolver,
        RequestContext caller,
        RequestTarget target,
        RequestJson body,
        ResponseBody response,
        Executor turns) {

    /// A list that the service returns in pages.
    interface Pages<T> {
        /// Reads the page that follows an item, or the first page.
        CompletableFuture<SchemaService.Page<T>> after(Optional<T> last);
    }

    CompletableFuture<Void> respond(String text) {
        response.append(text);
        return CompletableFuture.completedFuture(null);
    }

    <T> CompletableFuture<Void> respond(
            CompletableFuture<T> result, Function<T, JsonElement> toJson) {
        return respondWithText(result, value -> toJson.apply(value).toString());
    }

    <T> CompletableFuture<Void> respondWithText(
            CompletableFuture<T> result, Function<T, String> toText) {
        return result.thenApply(response::reserve)
                .thenAcceptAsync(value -> response.append(toText.apply(value)), turns);
    }

    <T> CompletableFuture<Void> respondWithList(
            CompletableFuture<T> result, Function<T, Stream<JsonElement>> toItems) {
        return result.thenApply(response::reserve)
                .thenAcceptAsync(
                        value -> {
                            var list = new ListResponse(response, target);
                            var _ = list.add(toItems.apply(value));
                            list.end();
                        },
                        turns);
    }

    <T> CompletableFuture<Void> respondWithPages(
            Pages<T> pages, Predicate<T> filter, Function<T, JsonElement> toJson) {
        var list = new ListResponse(response, target);
        return scan(pages, items -> list.add(items.stream().filter(filter).map(toJson)))
                .thenRun(list::end);
    }

    /// See [ResponseBody#retain].
    String retain(String text) {
        return response.retain(text);
    }

    /// Passes each page to `visitor`, until it returns false.
    <T> CompletableFuture<Void> scan(Pages<T> pages, Predicate<List<T>> visitor) {
        return scanAfter(Optional.empty(), pages, visitor);
    }

    private <T> CompletableFuture<Void> scanAfter(
            Optional<T> last, Pages<T> pages, Predicate<List<T>> visitor) {
        return pages.after(last)
                .thenApply(response::reserve)
                .thenComposeAsync(
                        page ->
                                visitor.test(page.items()) && page.hasMore()
                                        ? scanAfter(
                                                Optional.of(page.items().getLast()), pages, visitor)
                                        : CompletableFuture.<Void>completedFuture(null),
                        turns);
    }

    /// Returns the versions that match the parameters `deleted`, `deletedOnly` and `latestOnly`.
    Pages<SchemaVersion> versions(String subject, boolean isExact, boolean omitsContent) {
        return last ->
                service.versions(
                        caller,
                        new VersionQuery(
                                subject,
                                isExact,
                                includesDeleted(),
                                target.flag("latestOnly"),
                                omitsContent,
                                last.map(SchemaVersion::subject).orElse(""),
                                last.map(SchemaVersion::version).orElse(0),
                                /* allowsStale= */ false));
    }

    boolean includesDeleted() {
        return target.flag("deleted") || target.flag("deletedOnly");
    }

    /// Returns a schema's text in the form that the parameter `format` selects.
    ///
    /// @param schema a result of the service, which has thus authorized the caller
    CompletableFuture<String> textOf(RegisteredSchema schema) {
        var definition = response.reserve(schema).definition();
        if (definition.type() != SchemaType.PROTOBUF
                || !target.parameter("format").equalsIgnoreCase("serialized")) {
            return CompletableFuture.completedFuture(definition.text());
        }
        var key = new SchemaKey.Id(schema.id());
        var cached = Optional.ofNullable(resolver.cached(key));
        var resolved =
                cached.isPresent()
                        ? CompletableFuture.completedFuture(cached)
                        : resolver.load(caller, key);
        return resolved.thenApplyAsync(
                found -> {
                    try (var permit = resolver.workMemory().open(caller)) {
                        return permit.use(found.orElseThrow(RestCall::justDeleted))
                                .serializedText();
                    }
                },
                resolver.executor(caller));
    }

    private static ApiException justDeleted() {
        return SchemaError.SCHEMA_NOT_FOUND.toException("The schema has just been deleted");
    }
}
