// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;

import dev.weir.broker.service.schema.model.ContractValues;
import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.broker.service.schema.model.SchemaRegistration;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.broker.service.schema.model.SubjectSummary;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/// Handles the paths below `/subjects`, which register, read and delete the versions of a subject.
final class SubjectHandlers {

    private SubjectHandlers() {}

    static CompletableFuture<Void> list(RestCall call) {
        var prefix = call.target().subjectPrefix();
        boolean isDeletedOnly = call.target().flag("deletedOnly");
        RestCall.Pages<SubjectSummary> pages =
                last ->
                        call.service()
                                .subjects(
                                        call.caller(),
                                        prefix,
                                        call.includesDeleted(),
                                        last.map(SubjectSummary::subject).orElse(""),
                                        /* allowsStale= */ false);
        return call.respondWithPages(
                pages,
                subject ->
                        subject.versions().isEmpty()
                                ? !subject.deletedVersions().isEmpty()
                                : !isDeletedOnly,
                subject -> new JsonPrimitive(subject.subject()));
    }

    static CompletableFuture<Void> listVersions(RestCall call) {
        boolean isDeletedOnly = call.target().flag("deletedOnly");
        return call.respondWithPages(
                call.versions(subject(call), /* isExact= */ true, /* omitsContent= */ true),
                version -> version.isDeleted() || !isDeletedOnly,
                version -> new JsonPrimitive(version.version()));
    }

    /// Omits the schema from the response unless the client needs it. Many of Confluent's 7.x
    /// serializers would parse it again for every record.
    static CompletableFuture<Void> register(RestCall call) {
        var given = SchemaJson.registeredDefinition(call.body());
        var registration =
                new SchemaRegistration(
                        subject(call),
                        given,
                        call.target().flag("normalize"),
                        SchemaJson.origin(call.body()));
        boolean requestsText =
                given.text().isBlank() || !call.target().parameter("format").isEmpty();
        return call.service()
                .register(call.caller(), registration)
                .thenCompose(
                        version ->
                                call.respond(
                                        call.textOf(version.schema()),
                                        text ->
                                                requestsText || hasOtherContract(version, given)
                                                        ? SchemaJson.ofVersion(version, text)
                                                        : SchemaJson.ofIdentifiers(version)));
    }

    private static boolean hasOtherContract(SchemaVersion version, SchemaDefinition given) {
        return !ContractValues.of(given)
                .selects(ContractValues.of(version.schema().definition()), version.version());
    }

    static CompletableFuture<Void> lookup(RestCall call) {
        var definition = SchemaJson.definition(call.body());
        boolean normalize = call.target().flag("normalize");
        return respond(
                call,
                call.service()
                        .lookup(
                                call.caller(),
                                subject(call),
                                definition,
                                normalize,
                                call.includesDeleted()));
    }

    static CompletableFuture<Void> getVersion(RestCall call) {
        return respond(call, read(call, version(call)));
    }

    static CompletableFuture<Void> getText(RestCall call) {
        return call.respondWithText(
                read(call, version(call)).thenCompose(version -> call.textOf(version.schema())),
                text -> text);
    }

    /// Finds the latest version whose metadata has the properties in the parameters `key` and
    /// `value`, for the serializers' setting `use.latest.with.metadata`.
    static CompletableFuture<Void> findByMetadata(RestCall call) {
        var keys = call.target().parameters("key");
        var values = call.target().parameters("value");
        if (keys.size() != values.size()) {
            throw new RestException(400, "Each parameter key needs a parameter value");
        }
        var latest = new AtomicInteger();
        var scan =
                call.scan(
                        call.versions(
                                subject(call), /* isExact= */ true, /* omitsContent= */ false),
                        page -> {
                            page.stream()
                                    .filter(version -> hasProperties(version, keys, values))
                                    .forEachOrdered(version -> latest.set(version.version()));
                            return true;
                        });
        return scan.thenCompose(
                _ -> {
                    if (latest.get() == 0) {
                        throw SchemaError.SCHEMA_NOT_FOUND.toException(
                                "No version of the subject has this metadata");
                    }
                    return respond(call, read(call, latest.get()));
                });
    }

    private static boolean hasProperties(
            SchemaVersion version, List<String> keys, List<String> values) {
        var metadata = SchemaJson.metadata(version.schema().definition());
        return metadata.isPresent()
                && metadata.get().get("properties") instanceof JsonObject properties
                && IntStream.range(0, keys.size())
                        .allMatch(
                                i ->
                                        new JsonPrimitive(values.get(i))
                                                .equals(properties.get(keys.get(i))));
    }

    static CompletableFuture<Void> listReferrers(RestCall call) {
        return call.respondWithList(
                call.service().referrers(call.caller(), subject(call), version(call)),
                ids -> ids.stream().map(JsonPrimitive::new));
    }

    static CompletableFuture<Void> delete(RestCall call) {
        return call.respondWithList(
                remove(call, SchemaVersion.ALL),
                versions -> versions.stream().map(JsonPrimitive::new));
    }

    static CompletableFuture<Void> deleteVersion(RestCall call) {
        return call.respond(
                remove(call, version(call)), versions -> new JsonPrimitive(versions.getFirst()));
    }

    private static CompletableFuture<List<Integer>> remove(RestCall call, int version) {
        return call.service()
                .delete(call.caller(), subject(call), version, call.target().flag("permanent"));
    }

    private static CompletableFuture<SchemaVersion> read(RestCall call, int version) {
        return call.service()
                .version(call.caller(), subject(call), version, call.includesDeleted());
    }

    private static CompletableFuture<Void> respond(
            RestCall call, CompletableFuture<SchemaVersion> result) {
        return result.thenCompose(
                version ->
                        call.respond(
                                call.textOf(version.schema()),
                                text -> SchemaJson.ofVersion(version, text)));
    }

    private static String subject(RestCall call) {
        return call.target().subject(1);
    }

    private static int version(RestCall call) {
        return call.target().version(3);
    }
}
