// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema.copy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonPrimitive;

import dev.weir.api.v1.SchemaCompatibility;
import dev.weir.api.v1.SchemaDefinition;
import dev.weir.api.v1.SchemaMode;
import dev.weir.api.v1.SchemaSettings;
import dev.weir.api.v1.SchemaType;
import dev.weir.api.v1.SchemaVersion;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.common.text.TextEscaper;

import java.net.HttpURLConnection;
import java.net.URLEncoder;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/// Exports another schema registry through Confluent's REST API, without changing it. Thread-safe.
public final class SourceRegistry {
    private static final Set<Integer> ABSENT_STATUSES =
            Set.of(
                    HttpURLConnection.HTTP_NOT_FOUND,
                    HttpURLConnection.HTTP_BAD_METHOD,
                    HttpURLConnection.HTTP_NOT_IMPLEMENTED);

    private static final String NOT_RETURNED =
            " is not copied, because the source lists it but does not return it";

    /// The number of consecutive unused ids at which a search by id ends.
    private static final int MAX_ID_GAP = 1_000;

    /// The number of schemas of the largest size that fit into one response.
    private static final int PAGE_SCHEMAS = 12;

    private final RegistryHttpClient http;

    SourceRegistry(RegistryHttpClient http) {
        this.http = http;
    }

    /// Reads all versions and settings of the default context.
    ///
    /// @param warnings receives the subjects and settings that Weir does not support
    /// @throws CommandFailedException if the registry cannot be read
    public RegistryExport export(Consumer<String> warnings) {
        return export(warnings, warnings);
    }

    /// Like [#export(Consumer)], but reports separately the schemas that the export lacks.
    ///
    /// @param omitted receives a line for each subject or version that is left out
    public RegistryExport export(Consumer<String> warnings, Consumer<String> omitted) {
        try {
            return read(warnings, omitted);
        } catch (JsonParseException
                | IllegalStateException
                | IllegalArgumentException
                | UnsupportedOperationException e) {
            // Gson reports a value of an unexpected type with any of these exceptions.
            throw new CommandFailedException(
                    "the source registry sent an unexpected response, %s: specify the URL that its clients have as schema.registry.url"
                            .formatted(TextEscaper.quote(String.valueOf(e.getMessage()))),
                    e);
        }
    }

    private RegistryExport read(Consumer<String> warnings, Consumer<String> omitted) {
        var listed = new LinkedHashSet<String>();
        http.get("/subjects?deleted=true")
                .json()
                .getAsJsonArray()
                .forEach(each -> listed.add(each.getAsString()));
        var subjects = new LinkedHashSet<>(listed);
        subjects.addAll(aliases(warnings));
        var versions = new VersionCollector();
        var unreturned = new LinkedHashSet<VersionKey>();
        var settings = new HashMap<String, SchemaSettings>();
        // A registry is often made read-only for a migration, and its subjects may then report that
        // mode.
        boolean copiesModes = !mode("").startsWith("READONLY");
        var global = config("", warnings).clearAlias();
        for (var subject : subjects) {
            if (subject.startsWith(":.")) {
                omitted.accept(
                        SchemaImporter.scope(subject)
                                + " is not copied, because Weir does not support contexts");
                continue;
            }
            var own = config(subject, warnings);
            if (own.hasAlias() && own.getCompatibility() == global.getCompatibility()) {
                // Registries report the inherited level for every subject that has any setting.
                own.clearCompatibility();
            }
            if (!own.hasAlias()) {
                readSubject(subject, versions, unreturned, omitted);
            } else if (listed.contains(subject)) {
                readHiddenVersions(subject, versions);
            }
            if (copiesModes && mode(subject).equals("READONLY")) {
                own.setMode(SchemaMode.SCHEMA_MODE_READONLY);
            }
            settings.put(subject, own.build());
        }
        searchById(unreturned, versions);
        unreturned.forEach(
                key -> omitted.accept(key + NOT_RETURNED + "; its records may not be decodable"));

        if (global.getCompatibility() == SchemaCompatibility.SCHEMA_COMPATIBILITY_BACKWARD) {
            global.clearCompatibility();
        }
        settings.put("", global.build());
        return new RegistryExport(
                versions.inDependencyOrder(key -> version(key, numbers(key.subject(), ""))),
                settings,
                0);
    }

    /// Returns the aliases, which the list of subjects omits unless they have versions of their
    /// own.
    private Set<String> aliases(Consumer<String> warnings) {
        var aliases = new TreeSet<String>();
        try {
            forEachSchema(
                    "aliases=true&latestOnly=true&deleted=true",
                    (_, json) -> {
                        if (json.get("aliases") instanceof JsonArray names) {
                            names.forEach(each -> aliases.add(each.getAsString()));
                        }
                    });
        } catch (CommandFailedException e) {
            warnings.accept(
                    "the source does not list its aliases, so set any with 'weir schema config': "
                            + e.getMessage());
        }
        return aliases;
    }

    /// Reads the own versions of an alias. The paths below `/subjects` would return its target's.
    private void readHiddenVersions(String alias, VersionCollector versions) {
        var query = "subjectPrefix=" + segment(alias).substring(1);
        var live = new HashSet<VersionKey>();
        forEachSchema(query, (key, _) -> live.add(key));
        forEachSchema(
                query + "&deleted=true",
                (key, json) -> {
                    if (key.subject().equals(alias)) {
                        versions.add(
                                toVersion(
                                        key,
                                        required(json, "id").getAsInt(),
                                        json,
                                        !live.contains(key)));
                    }
                });
    }

    /// Reads `/schemas` until a page has nothing new, because some registries ignore `offset`.
    private void forEachSchema(String query, BiConsumer<VersionKey, JsonObject> action) {
        var seen = new HashSet<VersionKey>();
        int offset;
        do {
            offset = seen.size();
            var page =
                    http.get("/schemas?" + query + "&limit=" + PAGE_SCHEMAS + "&offset=" + offset);
            if (ABSENT_STATUSES.contains(page.status())) {
                return;
            }
            for (var each : canonical(page.json()).getAsJsonArray()) {
                var json = each.getAsJsonObject();
                var key =
                        new VersionKey(
                                text(json, "subject", ""),
                                Integer.parseInt(text(json, "version", "0")));
                if (seen.add(key)) {
                    action.accept(key, json);
                }
            }
        } while (seen.size() > offset);
    }

    private void readSubject(
            String subject,
            VersionCollector versions,
            Set<VersionKey> unreturned,
            Consumer<String> omitted) {
        // In this order, a version that is registered meanwhile does not appear deleted.
        var all = numbers(subject, "?deleted=true");
        var live = numbers(subject, "");
        all.addAll(live);
        if (all.isEmpty()) {
            omitted.accept(SchemaImporter.scope(subject) + NOT_RETURNED);
        }
        for (int number : all) {
            var key = new VersionKey(subject, number);
            version(key, live).ifPresentOrElse(versions::add, () -> unreturned.add(key));
        }
    }

    /// Finds soft-deleted versions through their ids, and removes them from `wanted`. Apicurio
    /// returns them in no other way, although records can still use them.
    private void searchById(Set<VersionKey> wanted, VersionCollector versions) {
        int lastUsedId = 0;
        for (int id = 1; !wanted.isEmpty() && id - lastUsedId <= MAX_ID_GAP; id++) {
            var path = "/schemas/ids/" + id;
            var usages = http.get(path + "/versions?deleted=true");
            if (usages.status() != HttpURLConnection.HTTP_OK) {
                continue;
            }
            for (var each : usages.json().getAsJsonArray()) {
                lastUsedId = id;
                var usage = each.getAsJsonObject();
                var key =
                        new VersionKey(
                                required(usage, "subject").getAsString(),
                                required(usage, "version").getAsInt());
                if (wanted.remove(key)) {
                    versions.add(
                            toVersion(
                                    key,
                                    id,
                                    canonical(http.get(path).json()).getAsJsonObject(),
                                    true));
                }
            }
        }
    }

    private Set<Integer> numbers(String subject, String query) {
        var response = http.get("/subjects" + segment(subject) + "/versions" + query);
        var numbers = new TreeSet<Integer>();
        if (!response.isNotFound()) {
            response.json().getAsJsonArray().forEach(each -> numbers.add(each.getAsInt()));
        }
        return numbers;
    }

    private Optional<SchemaVersion> version(VersionKey key, Set<Integer> live) {
        var response =
                http.get(
                        "/subjects"
                                + segment(key.subject())
                                + "/versions/"
                                + key.version()
                                + "?deleted=true");
        boolean isLive = live.contains(key.version());
        if (response.isNotFound() && !isLive) {
            return Optional.empty();
        }
        var json = canonical(response.json()).getAsJsonObject();
        return Optional.of(toVersion(key, required(json, "id").getAsInt(), json, !isLive));
    }

    private static SchemaVersion toVersion(
            VersionKey key, int id, JsonObject json, boolean isDeleted) {
        return SchemaVersion.newBuilder()
                .setSubject(key.subject())
                .setVersion(key.version())
                .setId(id)
                .setGuid(text(json, "guid", "").toLowerCase(Locale.ROOT))
                .setDefinition(definition(json))
                .setDeleted(isDeleted)
                .build();
    }

    private static SchemaDefinition definition(JsonObject json) {
        var definition =
                SchemaDefinition.newBuilder()
                        .setType(
                                SchemaType.valueOf(
                                        "SCHEMA_TYPE_" + text(json, "schemaType", "AVRO")))
                        .setText(required(json, "schema").getAsString())
                        .setMetadataJson(objectText(json, "metadata"))
                        .setRuleSetJson(objectText(json, "ruleSet"));
        if (json.get("references") instanceof JsonArray references) {
            for (var each : references) {
                var reference = each.getAsJsonObject();
                definition
                        .addReferencesBuilder()
                        .setName(required(reference, "name").getAsString())
                        .setSubject(
                                withoutDefaultContext(required(reference, "subject").getAsString()))
                        .setVersion(required(reference, "version").getAsInt());
            }
        }
        return definition.build();
    }

    private SchemaSettings.Builder config(String subject, Consumer<String> warnings) {
        var settings = SchemaSettings.newBuilder();
        for (var member : optionalObject("/config" + segment(subject)).entrySet()) {
            var value = member.getValue();
            if (value.equals(new JsonPrimitive(""))) {
                continue;
            }
            switch (member.getKey()) {
                case "compatibilityLevel", "compatibility" ->
                        settings.setCompatibility(
                                SchemaCompatibility.valueOf(
                                        "SCHEMA_COMPATIBILITY_" + value.getAsString()));
                case "normalize" -> settings.setNormalize(value.getAsBoolean());
                case "alias" -> settings.setAlias(withoutDefaultContext(value.getAsString()));
                case "compatibilityGroup" -> settings.setCompatibilityGroup(value.getAsString());
                case "defaultMetadata" -> settings.setDefaultMetadataJson(value.toString());
                case "overrideMetadata" -> settings.setOverrideMetadataJson(value.toString());
                case "defaultRuleSet" -> settings.setDefaultRuleSetJson(value.toString());
                case "overrideRuleSet" -> settings.setOverrideRuleSetJson(value.toString());
                default ->
                        warnings.accept(
                                "the setting %s of %s is not copied, because Weir does not support it"
                                        .formatted(
                                                TextEscaper.quote(member.getKey()),
                                                SchemaImporter.scope(subject)));
            }
        }
        return settings;
    }

    private String mode(String subject) {
        return text(optionalObject("/mode" + segment(subject)), "mode", "");
    }

    /// Returns an empty object for a setting that is not set, or that the registry does not have.
    private JsonObject optionalObject(String path) {
        var response = http.get(path);
        return ABSENT_STATUSES.contains(response.status())
                ? new JsonObject()
                : canonical(response.json()).getAsJsonObject();
    }

    private static String withoutDefaultContext(String subject) {
        return subject.replaceFirst("^:\\.:", "");
    }

    private static String segment(String subject) {
        return subject.isEmpty() ? "" : "/" + URLEncoder.encode(subject, UTF_8).replace("+", "%20");
    }

    private static JsonElement required(JsonObject json, String name) {
        if (!json.has(name)) {
            throw new JsonParseException("the member " + name + " is missing");
        }
        return json.get(name);
    }

    private static String text(JsonObject json, String name, String fallback) {
        return json.has(name) ? json.get(name).getAsString() : fallback;
    }

    private static String objectText(JsonObject json, String name) {
        return json.get(name) instanceof JsonObject object ? object.toString() : "";
    }

    /// Sorts members and drops those that are null, as a node does with a REST request. Otherwise a
    /// client would not find an imported schema that has `metadata` or a `ruleSet`.
    private static JsonElement canonical(JsonElement value) {
        if (value instanceof JsonArray array) {
            array.asList().replaceAll(SourceRegistry::canonical);
        }
        if (!(value instanceof JsonObject object)) {
            return value;
        }
        var members = new TreeMap<>(object.asMap());
        members.values().removeIf(JsonElement::isJsonNull);
        var sorted = new JsonObject();
        members.forEach((name, member) -> sorted.add(name, canonical(member)));
        return sorted;
    }
}
