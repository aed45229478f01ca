// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.broker.service.schema.model.SchemaService;
import dev.weir.broker.service.schema.model.SchemaVersion;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// Handles the paths below `/compatibility`, which test a schema without registering it.
final class CompatibilityHandlers {

    private static final Set<SchemaError> ABSENT =
            Set.of(SchemaError.SUBJECT_NOT_FOUND, SchemaError.VERSION_NOT_FOUND);

    private CompatibilityHandlers() {}

    static CompletableFuture<Void> checkSubject(RestCall call) {
        return call.respond(check(call, SchemaVersion.ALL), conflicts -> toJson(call, conflicts));
    }

    /// Treats any valid schema as compatible with the latest version of a subject that has none.
    /// Build plugins make that check before the first registration.
    static CompletableFuture<Void> checkVersion(RestCall call) {
        int version = call.target().version(4);
        var result =
                check(call, version)
                        .exceptionallyCompose(
                                failure -> {
                                    if (!isAbsent(failure)) {
                                        return CompletableFuture.failedFuture(failure);
                                    } else if (version == SchemaVersion.LATEST) {
                                        return check(call, SchemaVersion.ALL);
                                    }
                                    throw SchemaError.VERSION_NOT_FOUND.toException(
                                            "Version " + version + " not found");
                                });
        return call.respond(result, conflicts -> toJson(call, conflicts));
    }

    private static boolean isAbsent(Throwable failure) {
        return Failures.unwrap(failure) instanceof ApiException rejected
                && SchemaError.of(rejected.error()).filter(ABSENT::contains).isPresent();
    }

    private static CompletableFuture<List<SchemaService.Conflict>> check(
            RestCall call, int version) {
        var definition = SchemaJson.definition(call.body());
        return call.service()
                .checkCompatibility(call.caller(), call.target().subject(2), definition, version)
                .thenApply(SchemaService.Conflict::preventingRegistration);
    }

    private static JsonObject toJson(RestCall call, List<SchemaService.Conflict> conflicts) {
        var json = new JsonObject();
        json.addProperty("is_compatible", conflicts.isEmpty());
        if (!conflicts.isEmpty() || call.target().flag("verbose")) {
            var messages = new JsonArray();
            conflicts.forEach(conflict -> messages.add(describe(conflict)));
            json.add("messages", messages);
        }
        return json;
    }

    private static String describe(SchemaService.Conflict conflict) {
        var found = conflict.incompatibility();
        return "version %s, %s: %s: %s %s"
                .formatted(
                        conflict.version(),
                        found.path(),
                        found.rule(),
                        found.description(),
                        found.advice());
    }
}
