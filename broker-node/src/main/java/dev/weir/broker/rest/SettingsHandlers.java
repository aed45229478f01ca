// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import com.google.gson.JsonObject;

import dev.weir.broker.service.schema.model.CompatibilityLevel;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.broker.service.schema.model.SchemaMode;
import dev.weir.broker.service.schema.model.SchemaOption;
import dev.weir.broker.service.schema.model.SchemaSettings;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Handles `/config` and `/mode`, for the registry or for the subject that follows in the path.
final class SettingsHandlers {

    private SettingsHandlers() {}

    static CompletableFuture<Void> getConfig(RestCall call) {
        return call.respond(
                call.service().settings(call.caller(), subject(call), /* allowsStale= */ false),
                settings -> {
                    if (!hasConfig(settings.own()) && !inherits(call)) {
                        throw new RestException(
                                RestException.CONFIG_NOT_SET, notSet(call, "compatibility"));
                    }
                    return configJson(
                            settings.effective(),
                            inherits(call) ? settings.effective() : settings.own());
                });
    }

    static CompletableFuture<Void> setConfig(RestCall call) {
        var body = call.body();
        var level =
                body.constant(
                        "compatibility",
                        CompatibilityLevel.class,
                        RestException.INVALID_COMPATIBILITY,
                        "compatibility level");
        var normalize = body.text("normalize").map(Boolean::valueOf);
        var values =
                new SchemaSettings(
                        level, Optional.empty(), normalize, options(body), extraJson(body));
        return call.respond(
                alter(call, new SchemaSettings.Change(values, false, false, false)),
                _ -> body.members());
    }

    private static Map<SchemaOption, String> options(RequestJson body) {
        var options = new EnumMap<SchemaOption, String>(SchemaOption.class);
        for (var option : SchemaOption.values()) {
            var key = option.key();
            if (body.nullNames().contains(key)) {
                options.put(option, "");
            } else if (body.members().has(key)) {
                options.put(
                        option, option.isJson() ? body.objectText(key) : body.requiredText(key));
            }
        }
        options.computeIfPresent(
                SchemaOption.ALIAS, (_, target) -> RequestTarget.withoutDefaultContext(target));
        return options;
    }

    private static String extraJson(RequestJson body) {
        var extra = body.members().deepCopy();
        for (var option : SchemaOption.values()) {
            extra.remove(option.key());
        }
        List.of("compatibility", "compatibilityLevel", "normalize").forEach(extra::remove);
        return extra.isEmpty() ? "" : extra.toString();
    }

    static CompletableFuture<Void> deleteConfig(RestCall call) {
        return call.respond(
                alter(call, new SchemaSettings.Change(SchemaSettings.EMPTY, true, false, false)),
                previous -> {
                    if (!hasConfig(previous.own()) && !subject(call).isEmpty()) {
                        throw SchemaError.SUBJECT_NOT_FOUND.toException(
                                notSet(call, "compatibility"));
                    }
                    return configJson(previous.effective(), previous.own());
                });
    }

    static CompletableFuture<Void> getMode(RestCall call) {
        return call.respond(
                call.service().settings(call.caller(), subject(call), /* allowsStale= */ false),
                settings -> {
                    var mode = (inherits(call) ? settings.effective() : settings.own()).mode();
                    if (mode.isEmpty()) {
                        throw new RestException(RestException.MODE_NOT_SET, notSet(call, "mode"));
                    }
                    return modeJson(mode.get());
                });
    }

    static CompletableFuture<Void> setMode(RestCall call) {
        var mode =
                call.body()
                        .constant("mode", SchemaMode.class, RestException.INVALID_MODE, "mode")
                        .orElseThrow(
                                () ->
                                        new RestException(
                                                RestException.INVALID_MODE,
                                                "The request body has no mode"));
        var values =
                new SchemaSettings(
                        Optional.empty(), Optional.of(mode), Optional.empty(), Map.of(), "");
        var change = new SchemaSettings.Change(values, false, false, call.target().flag("force"));
        return call.respond(alter(call, change), _ -> modeJson(mode));
    }

    static CompletableFuture<Void> deleteMode(RestCall call) {
        return call.respond(
                alter(call, new SchemaSettings.Change(SchemaSettings.EMPTY, false, true, false)),
                previous -> {
                    var mode =
                            (subject(call).isEmpty() ? previous.effective() : previous.own())
                                    .mode();
                    if (mode.isEmpty()) {
                        throw SchemaError.SUBJECT_NOT_FOUND.toException(notSet(call, "mode"));
                    }
                    return modeJson(mode.get());
                });
    }

    private static CompletableFuture<SchemaSettings.Resolved> alter(
            RestCall call, SchemaSettings.Change change) {
        return call.service().alterSettings(call.caller(), subject(call), change);
    }

    private static String subject(RestCall call) {
        return call.target().subject(1);
    }

    private static boolean inherits(RestCall call) {
        return subject(call).isEmpty() || call.target().flag("defaultToGlobal");
    }

    private static boolean hasConfig(SchemaSettings settings) {
        return settings.compatibility().isPresent()
                || settings.normalize().isPresent()
                || !settings.options().isEmpty()
                || !settings.extraJson().isEmpty();
    }

    private static String notSet(RestCall call, String setting) {
        return "Subject '%s' does not have subject-level %s configured"
                .formatted(subject(call), setting);
    }

    /// @param options provides the values of [SchemaOption]
    private static JsonObject configJson(SchemaSettings settings, SchemaSettings options) {
        var json = SchemaJson.stored(settings.extraJson()).orElseGet(JsonObject::new);
        settings.compatibility()
                .ifPresent(level -> json.addProperty("compatibilityLevel", level.name()));
        settings.normalize().ifPresent(normalize -> json.addProperty("normalize", normalize));
        for (var option : SchemaOption.values()) {
            var value = options.option(option);
            if (option.isJson()) {
                SchemaJson.stored(value).ifPresent(object -> json.add(option.key(), object));
            } else if (!value.isEmpty()) {
                json.addProperty(option.key(), value);
            }
        }
        return json;
    }

    private static JsonObject modeJson(SchemaMode mode) {
        var json = new JsonObject();
        json.addProperty("mode", mode.name());
        return json;
    }
}
