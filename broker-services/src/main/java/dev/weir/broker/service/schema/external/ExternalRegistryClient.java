// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.external;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.outbound.OutboundConfigException;
import dev.weir.outbound.OutboundHttp;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.Base64;
import java.util.Optional;
import java.util.Set;

import javax.net.ssl.SSLHandshakeException;

/// Makes the HTTP requests of one lookup in an external schema registry, and limits the total size
/// of their responses.
///
/// The registry's URL is a secret, and clients see the errors, so an error never quotes the URL, a
/// response or an exception's message. Methods block until the registry responds or the virtual
/// thread is interrupted. Not thread-safe.
final class ExternalRegistryClient {

    /// The limit on all responses of one lookup together.
    private static final int MAX_BYTES = 4 << 20;

    private static final Set<Integer> NOT_FOUND = Set.of(HttpURLConnection.HTTP_NOT_FOUND);
    private static final Set<Integer> NOT_FOUND_OR_FORBIDDEN =
            Set.of(HttpURLConnection.HTTP_NOT_FOUND, HttpURLConnection.HTTP_FORBIDDEN);

    private record Response(int status, String body) {
        boolean lacksErrorCode() {
            return status == HttpURLConnection.HTTP_NOT_FOUND && !body.contains("\"error_code\"");
        }

        Optional<JsonElement> json() {
            return status == HttpURLConnection.HTTP_OK
                    ? Optional.of(JsonParser.parseString(body))
                    : Optional.empty();
        }
    }

    private final URI url;
    private int remainingBytes = MAX_BYTES;

    ExternalRegistryClient(URI url) {
        this.url = url;
    }

    /// Returns a resource, or empty if the registry reports that it does not exist. A proxy can
    /// also respond with 404 while the registry is down, so the response must have an error code.
    Optional<JsonElement> get(String path) {
        return confirmed(send(path, NOT_FOUND));
    }

    /// Like [#get], but also empty if the node's user may not read the resource.
    Optional<JsonElement> getIfPermitted(String path) {
        return confirmed(send(path, NOT_FOUND_OR_FORBIDDEN));
    }

    private static Optional<JsonElement> confirmed(Response response) {
        if (response.lacksErrorCode()) {
            throw unavailable("returned HTTP status 404 without an error code");
        }
        return response.json();
    }

    /// Like [#get], for a path that older registries do not have. After a 404 without an error
    /// code, another request shows whether the registry or a proxy has responded.
    Optional<JsonElement> getIfSupported(String path) {
        var response = send(path, NOT_FOUND);
        if (response.lacksErrorCode()) {
            var _ = get("schemas/ids/" + Integer.MAX_VALUE);
        }
        return response.json();
    }

    private Response send(String path, Set<Integer> emptyStatuses) {
        try {
            var connection = open(path);
            try {
                return read(connection, emptyStatuses);
            } catch (IOException | ApiException e) {
                connection.disconnect();
                throw e;
            }
        } catch (IOException e) {
            throw unavailable(
                    "cannot be reached (" + e.getClass().getSimpleName() + suspect(e) + ")");
        }
    }

    /// Clients see the error, so it names the node's variables without their values.
    private static String suspect(IOException failure) {
        return switch (failure) {
            case OutboundConfigException _ ->
                    ": the node's HTTPS_PROXY, HTTP_PROXY or WEIR_CA_BUNDLE is invalid";
            case SSLHandshakeException _ ->
                    ": a private certificate authority must be in the node's WEIR_CA_BUNDLE";
            default -> "";
        };
    }

    private HttpURLConnection open(String path) throws IOException {
        var authority = url.getHost() + (url.getPort() < 0 ? "" : ":" + url.getPort());
        var base = url.getScheme() + "://" + authority + url.getRawPath().replaceFirst("/+$", "");
        var connection = OutboundHttp.shared().open(URI.create(base + "/" + path).toURL());
        // A redirect would send the password to another server.
        connection.setInstanceFollowRedirects(false);
        connection.setRequestProperty("Accept", "application/json, */*;q=0.1");
        var user = url.getUserInfo();
        if (user != null) {
            var encoded = Base64.getEncoder().encodeToString(user.getBytes(UTF_8));
            connection.setRequestProperty("Authorization", "Basic " + encoded);
        }
        return connection;
    }

    private Response read(HttpURLConnection connection, Set<Integer> emptyStatuses)
            throws IOException {
        int status = connection.getResponseCode();
        boolean isFound = status == HttpURLConnection.HTTP_OK;
        if (!isFound && !emptyStatuses.contains(status)) {
            throw unavailable("returned HTTP status " + status);
        }
        try (var in = isFound ? connection.getInputStream() : connection.getErrorStream()) {
            var bytes = in == null ? new byte[0] : in.readNBytes(remainingBytes + 1);
            if (bytes.length > remainingBytes) {
                throw unusable("has more than " + MAX_BYTES + " bytes with its references");
            }
            remainingBytes -= bytes.length;
            return new Response(status, new String(bytes, UTF_8));
        }
    }

    static ApiException unavailable(String problem) {
        return new ApiException(
                ApiError.of(
                        ErrorReason.SCHEMA_REGISTRY_UNAVAILABLE,
                        "the external schema registry "
                                + problem
                                + "; check it and schema.registry.url"));
    }

    static ApiException unusable(String problem) {
        return SchemaError.INVALID_SCHEMA.toException(
                "the schema in the external registry " + problem);
    }
}
