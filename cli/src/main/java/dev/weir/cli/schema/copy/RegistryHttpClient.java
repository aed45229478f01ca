// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema.copy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;

import dev.weir.cli.command.CliErrorHandler;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.common.text.TextEscaper;
import dev.weir.outbound.OutboundConfigException;
import dev.weir.outbound.OutboundHttp;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;

/// Sends GET requests to a registry with Confluent's REST API. It follows no redirects, so that the
/// credentials reach no other server. Thread-safe.
final class RegistryHttpClient {
    private static final int TIMEOUT_MS = 30_000;
    private static final int MAX_RESPONSE_BYTES = 16 << 20;
    private static final int MAX_ATTEMPTS = 6;
    private static final long FIRST_BACKOFF_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int TOO_MANY_REQUESTS = 429;

    private final String url;
    private final String authorization;
    private final @Nullable SSLSocketFactory tls;

    /// A response that a retry would not change.
    record Response(String url, int status, String body) {
        boolean isNotFound() {
            return status == HttpURLConnection.HTTP_NOT_FOUND;
        }

        /// Returns the body, or throws a [CommandFailedException] unless the request has succeeded.
        JsonElement json() {
            if (status == HttpURLConnection.HTTP_OK) {
                return JsonParser.parseString(body);
            }
            var remedy =
                    switch (status) {
                        case HttpURLConnection.HTTP_UNAUTHORIZED,
                                HttpURLConnection.HTTP_FORBIDDEN ->
                                "specify a user who may read all subjects with"
                                        + " --registry-credentials";
                        default -> "check the URL and the registry";
                    };
            throw new CommandFailedException(
                    "%s returned status %d, %s: %s"
                            .formatted(url, status, TextEscaper.quote(body), remedy));
        }
    }

    /// @param authorization the value of that header, or empty
    /// @param tls null for the certificate authorities of [OutboundHttp]
    RegistryHttpClient(String url, String authorization, @Nullable SSLSocketFactory tls) {
        this.url = url.replaceFirst("/$", "");
        this.authorization = authorization;
        this.tls = tls;
    }

    /// Sends a request, and repeats it for a few seconds after temporary failures.
    ///
    /// @throws CommandFailedException if the registry does not respond
    Response get(String path) {
        for (int attempt = 1; ; attempt++) {
            try {
                var response = send(url + path);
                boolean isTemporary =
                        response.status == TOO_MANY_REQUESTS
                                || (response.status >= HttpURLConnection.HTTP_INTERNAL_ERROR
                                        && response.status
                                                != HttpURLConnection.HTTP_NOT_IMPLEMENTED);
                if (!isTemporary || attempt == MAX_ATTEMPTS) {
                    return response;
                }
            } catch (OutboundConfigException e) {
                throw new CommandFailedException(
                        "cannot read %s: %s".formatted(url + path, e.getMessage()), e);
            } catch (IOException e) {
                if (attempt == MAX_ATTEMPTS) {
                    throw new CommandFailedException(
                            "cannot read %s: %s: check the URL, HTTPS_PROXY and NO_PROXY, and for TLS, WEIR_CA_BUNDLE or --registry-tls-dir"
                                    .formatted(url + path, CliErrorHandler.describe(e)),
                            e);
                }
            }
            LockSupport.parkNanos(FIRST_BACKOFF_NS << attempt);
        }
    }

    private Response send(String target) throws IOException {
        var connection = OutboundHttp.shared().open(URI.create(target).toURL());
        if (tls != null && connection instanceof HttpsURLConnection secure) {
            secure.setSSLSocketFactory(tls);
        }
        connection.setInstanceFollowRedirects(false);
        connection.setConnectTimeout(TIMEOUT_MS);
        connection.setReadTimeout(TIMEOUT_MS);
        connection.setRequestProperty(
                "Accept", "application/vnd.schemaregistry.v1+json, application/json");
        // Without this header, Confluent's registry can omit newer members such as the GUID.
        connection.setRequestProperty("Confluent-Accept-Unknown-Properties", "true");
        if (!authorization.isEmpty()) {
            connection.setRequestProperty("Authorization", authorization);
        }
        int status = connection.getResponseCode();
        try (var in =
                status < HttpURLConnection.HTTP_BAD_REQUEST
                        ? connection.getInputStream()
                        : connection.getErrorStream()) {
            var body = in == null ? new byte[0] : in.readNBytes(MAX_RESPONSE_BYTES + 1);
            if (body.length > MAX_RESPONSE_BYTES) {
                throw new CommandFailedException(
                        "%s returned more than %d bytes: check the URL"
                                .formatted(target, MAX_RESPONSE_BYTES));
            }
            return new Response(target, status, new String(body, UTF_8));
        }
    }
}
