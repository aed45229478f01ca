// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;

import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;

/// Schemas for the pages that show what a record holds. A page loads nothing from elsewhere, so the
/// node asks the registry: one that speaks Confluent's API, as most do.
///
/// **Threading:** any; a call waits for the registry.
final class SchemaRegistry {

    private static final int TIMEOUT_MS = 5_000;
    private static final int ANSWER_BYTES_MAX = 2 << 20;

    /// Schemas that one schema needs, with all that those need.
    private static final int REFERENCES_MAX = 100;

    private static final int KEPT_MAX = 200;

    private final @Nullable URI address;

    /// By their numbers, the longest unused first. A registry never changes one.
    private final Map<String, Answer> kept = new LinkedHashMap<>(16, 0.75f, true);

    /// @param address with the name and password for it, if it wants them; null: there is none
    SchemaRegistry(@Nullable URI address) {
        this.address = address;
    }

    /// One schema: `{"type":"AVRO","schema":"..","references":["..",..]}`, the references being all
    /// schemas that it needs.
    ///
    /// @param id as the registry numbers it
    Answer find(String id) {
        if (address == null) {
            return Answer.error(
                    Status.Code.FAILED_PRECONDITION,
                    "",
                    "the setting schema.registry.url of this node would tell what is in it");
        }
        synchronized (kept) {
            var known = kept.get(id);
            if (known != null) {
                return known;
            }
        }
        try {
            var answer = Answer.json(whole(address, id).toString());
            keep(id, answer);
            return answer;
        } catch (FileNotFoundException _) {
            return Answer.error(
                    Status.Code.NOT_FOUND, "", address.getHost() + " has no schema " + id);
        } catch (IOException | RuntimeException e) {
            return Answer.error(
                    Status.Code.UNAVAILABLE,
                    "",
                    "no schema from " + address.getHost() + ": " + e.getMessage());
        }
    }

    private void keep(String id, Answer answer) {
        synchronized (kept) {
            kept.put(id, answer);
            if (kept.size() > KEPT_MAX) {
                kept.remove(kept.keySet().iterator().next());
            }
        }
    }

    private static JsonObject whole(URI address, String id) throws IOException {
        var first = ask(address, "schemas/ids/" + id);
        var references = new JsonArray();
        var seen = new HashSet<String>();
        var open = new ArrayDeque<JsonObject>();
        for (var each = first; each != null; each = open.poll()) {
            for (var needed : referencesOf(each)) {
                var place = place(needed.getAsJsonObject());
                if (seen.add(place) && seen.size() <= REFERENCES_MAX) {
                    var schema = ask(address, place);
                    references.add(schema.get("schema"));
                    open.add(schema);
                }
            }
        }
        var whole = new JsonObject();
        var type = first.get("schemaType");
        whole.addProperty("type", type == null ? "AVRO" : type.getAsString());
        whole.add("schema", first.get("schema"));
        whole.add("references", references);
        return whole;
    }

    private static JsonArray referencesOf(JsonObject schema) {
        var references = schema.get("references");
        return references == null || references.isJsonNull()
                ? new JsonArray()
                : references.getAsJsonArray();
    }

    private static String place(JsonObject reference) {
        var subject =
                URLEncoder.encode(reference.get("subject").getAsString(), StandardCharsets.UTF_8);
        int version = reference.get("version").getAsInt();
        return "subjects/" + subject.replace("+", "%20") + "/versions/" + version;
    }

    /// @throws FileNotFoundException the registry has none there
    private static JsonObject ask(URI address, String what) throws IOException {
        var path = address.getPath().replaceFirst("/+$", "") + "/" + what;
        var place = URI.create(address.getScheme() + "://" + authority(address) + path).toURL();
        var connection = (HttpURLConnection) place.openConnection();
        // Another place would be sent the password.
        connection.setInstanceFollowRedirects(false);
        connection.setConnectTimeout(TIMEOUT_MS);
        connection.setReadTimeout(TIMEOUT_MS);
        connection.setRequestProperty("Accept", "application/json, */*;q=0.1");
        var user = address.getUserInfo();
        if (user != null) {
            var encoded = Base64.getEncoder().encodeToString(user.getBytes(StandardCharsets.UTF_8));
            connection.setRequestProperty("Authorization", "Basic " + encoded);
        }
        int status = connection.getResponseCode();
        if (status == HttpURLConnection.HTTP_NOT_FOUND) {
            throw new FileNotFoundException(what);
        }
        if (status != HttpURLConnection.HTTP_OK) {
            throw new IOException("it answers with " + status);
        }
        try (var in = connection.getInputStream()) {
            var bytes = in.readNBytes(ANSWER_BYTES_MAX + 1);
            if (bytes.length > ANSWER_BYTES_MAX) {
                throw new IOException("the schema has more than " + ANSWER_BYTES_MAX + " bytes");
            }
            return JsonParser.parseString(new String(bytes, StandardCharsets.UTF_8))
                    .getAsJsonObject();
        }
    }

    private static String authority(URI address) {
        int port = address.getPort();
        return address.getHost() + (port < 0 ? "" : ":" + port);
    }
}
