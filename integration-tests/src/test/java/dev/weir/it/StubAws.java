// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import dev.weir.remote.store.InMemoryObjectStore;
import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.ObjectStoreException;
import dev.weir.testkit.FreePorts;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.time.Instant;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Serves an in-memory bucket and `AssumeRoleWithWebIdentity` on the loopback address. A real S3
/// server takes minutes to store 100,000 objects, and knows no credentials of a stub STS. This one
/// checks no signatures. Thread-safe.
final class StubAws implements AutoCloseable {
    /// The prefix of the bucket that [#objects] holds.
    static final String URL = "s3://bucket/tiered";

    private static final String PREFIX = "tiered/";

    final ObjectStore objects = new InMemoryObjectStore();

    private final HttpServer server;
    private volatile String acceptedToken = "";

    StubAws() throws IOException {
        server =
                HttpServer.create(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.next()),
                        0);
        server.createContext("/bucket", this::serveS3);
        server.createContext("/", this::serveSts);
        server.setExecutor(Thread::startVirtualThread);
        server.start();
    }

    int port() {
        return server.getAddress().getPort();
    }

    /// Sets the only web identity token that is exchanged for credentials. The access key, the
    /// secret key and the session token each contain it. The SDK must replace them after three
    /// seconds, which is a minute before they expire.
    void acceptToken(String token) {
        acceptedToken = token;
    }

    private void serveSts(HttpExchange exchange) throws IOException {
        var token =
                parse(new String(exchange.getRequestBody().readAllBytes(), UTF_8))
                        .get("WebIdentityToken");
        if (!acceptedToken.equals(token)) {
            respond(
                    exchange,
                    400,
                    """
                    <ErrorResponse><Error><Code>ExpiredTokenException</Code>
                    <Message>Token %s has expired</Message></Error></ErrorResponse>
                    """
                            .formatted(token));
            return;
        }
        respond(
                exchange,
                200,
                """
                <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
                <AccessKeyId>access-%1$s</AccessKeyId><SecretAccessKey>secret-%1$s</SecretAccessKey>
                <SessionToken>session-%1$s</SessionToken><Expiration>%2$s</Expiration>
                </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
                """
                        .formatted(token, Instant.now().plusSeconds(63)));
    }

    private void serveS3(HttpExchange exchange) throws IOException {
        var uri = exchange.getRequestURI();
        if (uri.getRawQuery() != null) {
            respond(exchange, 200, list(parse(uri.getRawQuery())));
            return;
        }
        var key = uri.getPath().substring(("/bucket/" + PREFIX).length());
        exchange.getResponseHeaders().add("ETag", "unused");
        switch (exchange.getRequestMethod()) {
            case "PUT" -> {
                objects.put(key, exchange.getRequestBody().readAllBytes());
                respond(exchange, 200, "");
            }
            case "DELETE" -> {
                objects.delete(key);
                respond(exchange, 204, "");
            }
            default -> get(exchange, key);
        }
    }

    private void get(HttpExchange exchange, String key) throws IOException {
        try {
            var bytes = objects.get(key, Integer.MAX_VALUE);
            var range = exchange.getRequestHeaders().getFirst("Range");
            if (range == null) {
                respond(exchange, 200, bytes);
                return;
            }
            var bounds = range.split("[=-]", -1);
            int first = Integer.parseInt(bounds[1]);
            int last = Math.min(Integer.parseInt(bounds[2]), bytes.length - 1);
            exchange.getResponseHeaders()
                    .add("Content-Range", "bytes %d-%d/%d".formatted(first, last, bytes.length));
            respond(exchange, 206, Arrays.copyOfRange(bytes, first, last + 1));
        } catch (ObjectStoreException.NotFound _) {
            respond(exchange, 404, "<Error><Code>NoSuchKey</Code></Error>");
        }
    }

    private String list(Map<String, String> query) {
        var listing =
                objects.list(
                        query.get("prefix").substring(PREFIX.length()),
                        Optional.ofNullable(query.get("continuation-token")));
        var content = new StringBuilder(element("IsTruncated", listing.continuation().isPresent()));
        listing.continuation()
                .ifPresent(token -> content.append(element("NextContinuationToken", token)));
        for (var object : listing.objects()) {
            content.append(
                    element(
                            "Contents",
                            element("Key", PREFIX + object.key())
                                    + element("Size", object.sizeBytes())
                                    + element("LastModified", "2020-01-01T00:00:00Z")));
        }
        return element("ListBucketResult", content);
    }

    private static String element(String name, Object content) {
        return "<" + name + ">" + content + "</" + name + ">";
    }

    private static Map<String, String> parse(String form) {
        return Stream.of(form.split("&", -1))
                .map(pair -> pair.split("=", 2))
                .collect(
                        Collectors.toMap(
                                pair -> pair[0], pair -> URLDecoder.decode(pair[1], UTF_8)));
    }

    private static void respond(HttpExchange exchange, int status, String body) throws IOException {
        respond(exchange, status, body.getBytes(UTF_8));
    }

    private static void respond(HttpExchange exchange, int status, byte[] body) throws IOException {
        try (exchange) {
            exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
            if (body.length > 0) {
                exchange.getResponseBody().write(body);
            }
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
