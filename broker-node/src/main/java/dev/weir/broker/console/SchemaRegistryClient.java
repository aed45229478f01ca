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

/// Fetches and caches schemas from a Confluent-compatible schema registry, so that the console can
/// decode records. The node acts as a proxy because console pages may not load from other origins.
///
/// Thread-safe. Calls block until the registry responds.
final class SchemaRegistryClient {

    private static final int TIMEOUT_MS = 5_000;
    private static final int MAX_RESPONSE_BYTES = 2 << 20;

    /// The maximum number of schemas that one schema may reference, directly or indirectly.
    private static final int MAX_REFERENCES = 100;

    private static final int MAX_CACHED_SCHEMAS = 200;

    private final @Nullable URI address;

    /// An LRU cache by schema id. Registered schemas are immutable, so entries never expire.
    private final Map<String, ConsoleResponse> cache = new LinkedHashMap<>(16, 0.75f, true);

    /// Creates a client.
    ///
    /// @param address the registry's URL, with a user name and password if required; null if no
    ///   registry is configured
    SchemaRegistryClient(@Nullable URI address) {
        this.address = address;
    }

    /// Returns the schema with the registry id `id`, as
    /// `{"type":"AVRO","schema":"..","references":["..",..]}`. The references include indirect
    /// ones.
    ConsoleResponse find(String id) {
        if (address == null) {
            return ConsoleResponse.error(
                    Status.Code.FAILED_PRECONDITION,
                    "",
                    "no schema registry is configured; set schema.registry.url on this node");
        }
        synchronized (cache) {
            var cached = cache.get(id);
            if (cached != null) {
                return cached;
            }
        }
        try {
            var response = ConsoleResponse.json(fetchWithReferences(address, id).toString());
            addToCache(id, response);
            return response;
        } catch (FileNotFoundException _) {
            return ConsoleResponse.error(
                    Status.Code.NOT_FOUND,
                    "",
                    "the schema registry at " + address.getHost() + " has no schema " + id);
        } catch (IOException | RuntimeException e) {
            return ConsoleResponse.error(
                    Status.Code.UNAVAILABLE,
                    "",
                    "cannot fetch the schema from " + address.getHost() + ": " + e.getMessage());
        }
    }

    private void addToCache(String id, ConsoleResponse response) {
        synchronized (cache) {
            cache.put(id, response);
            if (cache.size() > MAX_CACHED_SCHEMAS) {
                cache.remove(cache.keySet().iterator().next());
            }
        }
    }

    private static JsonObject fetchWithReferences(URI address, String id) throws IOException {
        var root = get(address, "schemas/ids/" + id);
        var references = new JsonArray();
        var seen = new HashSet<String>();
        var pending = new ArrayDeque<JsonObject>();
        for (var each = root; each != null; each = pending.poll()) {
            for (var reference : referencesOf(each)) {
                var path = referencePath(reference.getAsJsonObject());
                if (seen.add(path) && seen.size() <= MAX_REFERENCES) {
                    var schema = get(address, path);
                    references.add(schema.get("schema"));
                    pending.add(schema);
                }
            }
        }
        var result = new JsonObject();
        var type = root.get("schemaType");
        result.addProperty("type", type == null ? "AVRO" : type.getAsString());
        result.add("schema", root.get("schema"));
        result.add("references", references);
        return result;
    }

    private static JsonArray referencesOf(JsonObject schema) {
        var references = schema.get("references");
        return references == null || references.isJsonNull()
                ? new JsonArray()
                : references.getAsJsonArray();
    }

    private static String referencePath(JsonObject reference) {
        var subject =
                URLEncoder.encode(reference.get("subject").getAsString(), StandardCharsets.UTF_8);
        int version = reference.get("version").getAsInt();
        return "subjects/" + subject.replace("+", "%20") + "/versions/" + version;
    }

    /// Fetches a JSON resource from the registry.
    ///
    /// @throws FileNotFoundException if the registry responds with 404
    private static JsonObject get(URI address, String resource) throws IOException {
        var path = address.getPath().replaceFirst("/+$", "") + "/" + resource;
        var url = URI.create(address.getScheme() + "://" + authority(address) + path).toURL();
        var connection = (HttpURLConnection) url.openConnection();
        // A redirect would send the password to another server.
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
            throw new FileNotFoundException(resource);
        }
        if (status != HttpURLConnection.HTTP_OK) {
            throw new IOException("the registry returned HTTP status " + status);
        }
        try (var in = connection.getInputStream()) {
            var bytes = in.readNBytes(MAX_RESPONSE_BYTES + 1);
            if (bytes.length > MAX_RESPONSE_BYTES) {
                throw new IOException("the schema has more than " + MAX_RESPONSE_BYTES + " bytes");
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
