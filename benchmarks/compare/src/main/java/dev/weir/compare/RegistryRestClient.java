// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;

/// Calls Confluent's schema registry API. Like Confluent's Java client, it uses
/// [HttpURLConnection], which keeps up to five idle connections open. Thread-safe.
record RegistryRestClient(String baseUrl) {

    private static final int TIMEOUT_MS = 60_000;

    /// Returns a client of the first node of a plaintext Weir cluster.
    static RegistryRestClient of(WeirSystemUnderTest weir) {
        return new RegistryRestClient("http://" + weir.bootstrap().split(",", -1)[0]);
    }

    /// Registers an Avro schema, and returns its id.
    int register(String subject, String schema) {
        var body = JsonNodeFactory.instance.objectNode().put("schema", schema).toString();
        return WeirSystemUnderTest.parse(call("/subjects/" + subject + "/versions", body))
                .get("id")
                .asInt();
    }

    /// Returns the response to a lookup by id.
    String lookUp(int id) {
        return call("/schemas/ids/" + id, "");
    }

    boolean isReady() {
        try {
            return call("/subjects", "").startsWith("[");
        } catch (ComparisonException _) {
            return false;
        }
    }

    /// Sends a POST request, or a GET request if `body` is empty.
    private String call(String path, String body) {
        try {
            var connection =
                    (HttpURLConnection)
                            URI.create(baseUrl + path).toURL().openConnection(Proxy.NO_PROXY);
            connection.setReadTimeout(TIMEOUT_MS);
            if (!body.isEmpty()) {
                connection.setDoOutput(true);
                connection.setRequestProperty(
                        "Content-Type", "application/vnd.schemaregistry.v1+json");
                connection.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
            }
            try (var response = connection.getInputStream()) {
                return new String(response.readAllBytes(), StandardCharsets.UTF_8);
            }
        } catch (IOException e) {
            throw new ComparisonException("the request for " + baseUrl + path + " failed: " + e, e);
        }
    }
}
