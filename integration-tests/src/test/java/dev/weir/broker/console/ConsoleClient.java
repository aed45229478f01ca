// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.tls.ReloadingTls;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/// An HTTP client of the console that sends a fixed set of headers. Immutable. To avoid escaping,
/// tests may use single quotes in a JSON request body. The client replaces them with double quotes
/// before it sends the body.
public record ConsoleClient(HttpClient http, String base, Map<String, String> headers) {

    /// Returns a client that trusts the profile's authority, and presents its certificate if it has
    /// one.
    public static ConsoleClient of(String base, Path profile) {
        var files = new ReloadingTls(profile, _ -> {});
        try {
            var context = SSLContext.getInstance("TLS");
            context.init(
                    new KeyManager[] {files.keyManager()},
                    new TrustManager[] {files.trustManager()},
                    null);
            var http =
                    HttpClient.newBuilder()
                            .version(HttpClient.Version.HTTP_1_1)
                            .sslContext(context)
                            .build();
            return new ConsoleClient(http, base, Map.of("Content-Type", "application/json"));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    ConsoleClient with(String header, String value) {
        var all = new HashMap<>(headers);
        all.put(header, value);
        return new ConsoleClient(http, base, all);
    }

    public ConsoleClient asBrowser() {
        return with("User-Agent", "Mozilla/5.0").with("Sec-Fetch-Site", "same-origin");
    }

    /// Returns a browser with the cookie of a new session.
    public ConsoleClient signIn(String json) {
        var response = asBrowser().post("login", json);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        var cookie = response.headers().firstValue("Set-Cookie").orElseThrow();
        return asBrowser().with("Cookie", cookie.replaceFirst(";.*", ""));
    }

    HttpResponse<String> get(String path) {
        return send(request(path), HttpResponse.BodyHandlers.ofString());
    }

    public HttpResponse<String> post(String path, String json) {
        var body = HttpRequest.BodyPublishers.ofString(json.replace('\'', '"'));
        return send(request(path).POST(body), HttpResponse.BodyHandlers.ofString());
    }

    /// Makes a call that must succeed, and returns its response.
    public String call(String method, String json) {
        var response = post("weir.v1." + method, json);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return response.body();
    }

    ServerSentEventReader events(String query) {
        return new ServerSentEventReader(
                send(request("events" + query), HttpResponse.BodyHandlers.ofInputStream()).body());
    }

    private HttpRequest.Builder request(String path) {
        var request =
                HttpRequest.newBuilder(URI.create(base + path)).timeout(Duration.ofSeconds(30));
        headers.forEach(request::header);
        return request;
    }

    private <T> HttpResponse<T> send(
            HttpRequest.Builder request, HttpResponse.BodyHandler<T> body) {
        try {
            return http.send(request.build(), body);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }
}
