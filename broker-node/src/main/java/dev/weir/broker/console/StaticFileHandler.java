// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpExchange;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/// Serves the console's static files from the classpath. Each file is cached on first use.
final class StaticFileHandler {

    private static final String INDEX_FILE = "index.html";
    private static final String LOGIN_FILE = "login.html";

    /// The login page and its assets, which are served without credentials.
    static final Set<String> LOGIN_FILES =
            Set.of(LOGIN_FILE, "login.js", "console.css", "mark.svg");

    private static final Pattern NAME = Pattern.compile("/([a-z0-9-]+\\.([a-z]+))?");

    private static final Map<String, String> CONTENT_TYPES =
            Map.of(
                    "html", "text/html; charset=utf-8",
                    "css", "text/css; charset=utf-8",
                    "js", "text/javascript; charset=utf-8",
                    "svg", "image/svg+xml",
                    "txt", "text/plain; charset=utf-8");

    private final Map<String, StaticFile> cache = new ConcurrentHashMap<>();

    /// A cached file.
    ///
    /// @param etag a hash of the content, so it is the same on all nodes of one version
    private record StaticFile(ConsoleResponse response, String etag) {}

    /// Returns whether `path` names one of [#LOGIN_FILES].
    static boolean isPublic(String path) {
        return path.startsWith("/") && LOGIN_FILES.contains(path.substring(1));
    }

    /// Returns whether `path` names the console's page, as opposed to one of its assets.
    static boolean isIndex(String path) {
        return path.equals("/") || path.equals("/" + INDEX_FILE);
    }

    /// Serves the login page, whatever the request's path.
    void serveLogin(HttpExchange exchange) throws IOException {
        serve(exchange, "/" + LOGIN_FILE);
    }

    void serve(HttpExchange exchange, String path) throws IOException {
        var staticFile = find(path);
        if (staticFile == null) {
            ConsoleResponse.text(404, "page not found").send(exchange);
            return;
        }
        // Pages change with the node's version, so browsers must revalidate them. The ETag makes
        // that cheap.
        exchange.getResponseHeaders().set("Cache-Control", "no-cache");
        exchange.getResponseHeaders().set("ETag", staticFile.etag);
        if (staticFile.etag.equals(exchange.getRequestHeaders().getFirst("If-None-Match"))) {
            exchange.sendResponseHeaders(304, -1);
            return;
        }
        staticFile.response.send(exchange);
    }

    private @Nullable StaticFile find(String path) throws IOException {
        var name = NAME.matcher(path);
        if (!name.matches()) {
            return null;
        }
        var file = name.group(1) == null ? INDEX_FILE : name.group(1);
        var cached = cache.get(file);
        var type = CONTENT_TYPES.get(file.substring(file.lastIndexOf('.') + 1));
        if (cached != null || type == null) {
            return cached;
        }
        var bytes = ConsoleAssets.read(file);
        if (bytes == null) {
            return null;
        }
        var staticFile =
                new StaticFile(
                        new ConsoleResponse(200, type, ByteString.copyFrom(bytes)), etag(bytes));
        cache.put(file, staticFile);
        return staticFile;
    }

    private static String etag(byte[] bytes) {
        try {
            var digest = MessageDigest.getInstance("SHA-256").digest(bytes);
            return '"' + HexFormat.of().formatHex(digest, 0, 12) + '"';
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available in this JVM", e);
        }
    }
}
