// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;

import dev.weir.testkit.FreePorts;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/// Drives a headless Chromium or Firefox through the W3C WebDriver protocol. The few calls that the
/// tests need are implemented here to avoid a library with many dependencies. Not thread-safe.
final class HeadlessBrowser implements AutoCloseable {

    /// WebDriver's code for the Escape key.
    static final String ESCAPE = "\uE00C";

    private static final String CHROMIUM_OPTIONS =
            """
            {"goog:loggingPrefs": {"browser": "ALL"},
             "goog:chromeOptions": {"args": [
               "--headless=new", "--no-sandbox", "--disable-dev-shm-usage", "--disable-gpu",
               "--disable-background-networking", "--disable-component-update", "--no-proxy-server",
               "--host-resolver-rules=MAP *.example 127.0.0.1"]}}
            """;

    /// Every host name resolves to the loopback address, so that Firefox's own services stay local.
    private static final String FIREFOX_OPTIONS =
            """
            {"webSocketUrl": true,
             "moz:firefoxOptions": {"args": ["-headless"], "prefs": {
               "network.proxy.type": 0, "network.dns.forceResolve": "127.0.0.1",
               "network.trr.mode": 5}}}
            """;

    /// The browsers that can be driven.
    enum Kind {
        CHROMIUM,
        FIREFOX
    }

    private final HttpClient http = HttpClient.newHttpClient();
    private final Process driver;
    private final String session;

    /// Is null for Chromium, whose driver has its own commands for the viewport and the log.
    private final @Nullable BidiConnection bidi;

    private HeadlessBrowser(Kind kind, Process driver, int port) {
        this.driver = driver;
        var always = new JsonObject();
        always.add("alwaysMatch", capabilities(kind));
        var request = new JsonObject();
        request.add("capabilities", always);
        var base = "http://127.0.0.1:" + port + "/session";
        var created = call("POST", base, request).getAsJsonObject();
        this.session = base + "/" + created.get("sessionId").getAsString();
        this.bidi =
                kind == Kind.FIREFOX
                        ? new BidiConnection(
                                http,
                                created.getAsJsonObject("capabilities")
                                        .get("webSocketUrl")
                                        .getAsString(),
                                call("GET", session + "/window", null).getAsString())
                        : null;
        resize(1280, 800);
    }

    private static JsonObject capabilities(Kind kind) {
        var capabilities =
                JsonParser.parseString(kind == Kind.FIREFOX ? FIREFOX_OPTIONS : CHROMIUM_OPTIONS)
                        .getAsJsonObject();
        if (kind == Kind.FIREFOX) {
            capabilities
                    .getAsJsonObject("moz:firefoxOptions")
                    .addProperty("binary", TestTools.find("firefox"));
        }
        // Each secure cluster has a new certificate authority.
        capabilities.addProperty("acceptInsecureCerts", true);
        // axe-core can take longer than the default of 30 s on a busy machine.
        var timeouts = new JsonObject();
        timeouts.addProperty("script", 100_000);
        capabilities.add("timeouts", timeouts);
        return capabilities;
    }

    /// Starts the browser that the system property `browser` names, or Chromium.
    static HeadlessBrowser start() {
        var name = System.getProperty("browser", "chromium");
        return start(Kind.valueOf(name.toUpperCase(Locale.ROOT)));
    }

    /// Starts a browser and its driver.
    static HeadlessBrowser start(Kind kind) {
        int port = FreePorts.next();
        var command =
                switch (kind) {
                    case CHROMIUM -> List.of(TestTools.find("chromedriver"), "--port=" + port);
                    case FIREFOX ->
                            List.of(
                                    TestTools.find("geckodriver"),
                                    "--port=" + port,
                                    "--websocket-port=" + FreePorts.next());
                };
        Process driver;
        try {
            driver =
                    new ProcessBuilder(command)
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        try {
            awaitCluster("the browser's driver responds").until(() -> isDriverReady(port));
            return new HeadlessBrowser(kind, driver, port);
        } catch (RuntimeException | AssertionError e) {
            driver.descendants().forEach(ProcessHandle::destroyForcibly);
            driver.destroyForcibly();
            throw e;
        }
    }

    private static boolean isDriverReady(int port) {
        try {
            URI.create("http://127.0.0.1:" + port + "/status").toURL().openStream().close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    void open(String address) {
        var request = new JsonObject();
        request.addProperty("url", address);
        call("POST", session + "/url", request);
    }

    /// Presses the browser's Back button.
    void back() {
        run("history.back()");
    }

    /// Clicks with the mouse at a point of the viewport, `count` times in quick succession.
    void click(int x, int y, int count) {
        var move = "{'type': 'pointerMove', 'x': %d, 'y': %d}".formatted(x, y);
        // The page can render between two clicks, as it does for a person.
        var click =
                """
                , {'type': 'pointerDown', 'button': 0}, {'type': 'pointerUp', 'button': 0},
                {'type': 'pause', 'duration': 100}\
                """;
        perform("pointer", JsonParser.parseString("[" + move + click.repeat(count) + "]"));
    }

    /// Presses a key for each character, in the element that has the focus.
    void type(String text) {
        var actions = new JsonArray();
        for (int character : text.codePoints().toArray()) {
            for (var type : List.of("keyDown", "keyUp")) {
                var action = new JsonObject();
                action.addProperty("type", type);
                action.addProperty("value", Character.toString(character));
                actions.add(action);
            }
        }
        perform("key", actions);
    }

    private void perform(String device, JsonElement actions) {
        var request = "{'actions': [{'type': '%s', 'id': '%1$s', 'actions': %s}]}";
        call(
                "POST",
                session + "/actions",
                JsonParser.parseString(request.formatted(device, actions)).getAsJsonObject());
        // Otherwise a later click at the same point could continue a double click.
        call("DELETE", session + "/actions", null);
    }

    /// Sets the size of the viewport, in pixels.
    void resize(int width, int height) {
        if (bidi != null) {
            bidi.setViewport(width, height);
            return;
        }
        var parameters = new JsonObject();
        parameters.addProperty("width", width);
        parameters.addProperty("height", height);
        parameters.addProperty("deviceScaleFactor", 1);
        parameters.addProperty("mobile", false);
        var request = new JsonObject();
        request.addProperty("cmd", "Emulation.setDeviceMetricsOverride");
        request.add("params", parameters);
        call("POST", session + "/goog/cdp/execute", request);
    }

    /// Runs `script` as the body of a function and returns its result as text.
    String run(String script, String... arguments) {
        return text(script(session + "/execute/sync", script, arguments));
    }

    /// Runs an asynchronous script and returns, as text, the value that it passes to the callback
    /// in its last argument.
    String runAsync(String script, String... arguments) {
        return text(script(session + "/execute/async", script, arguments));
    }

    private JsonElement script(String address, String script, String... arguments) {
        var request = new JsonObject();
        request.addProperty("script", script);
        var values = new JsonArray();
        List.of(arguments).forEach(values::add);
        request.add("args", values);
        return call("POST", address, request);
    }

    private static String text(JsonElement value) {
        return value.isJsonPrimitive() ? value.getAsString() : value.toString();
    }

    /// Returns the messages that the browser has logged since the previous call.
    List<String> log() {
        if (bidi != null) {
            return bidi.takeLog();
        }
        var request = new JsonObject();
        request.addProperty("type", "browser");
        var lines = new ArrayList<String>();
        call("POST", session + "/se/log", request)
                .getAsJsonArray()
                .forEach(line -> lines.add(line.getAsJsonObject().get("message").getAsString()));
        return lines;
    }

    void screenshot(Path file) {
        var encodedImage = call("GET", session + "/screenshot", null).getAsString();
        try {
            Files.createDirectories(file.getParent());
            Files.write(file, Base64.getDecoder().decode(encodedImage));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private JsonElement call(String method, String address, @Nullable JsonObject body) {
        var content =
                body == null
                        ? HttpRequest.BodyPublishers.noBody()
                        : HttpRequest.BodyPublishers.ofString(body.toString());
        try {
            var response =
                    http.send(
                            HttpRequest.newBuilder(URI.create(address))
                                    .timeout(Duration.ofMinutes(2))
                                    .method(method, content)
                                    .build(),
                            HttpResponse.BodyHandlers.ofString());
            if (response.statusCode() != 200) {
                throw new AssertionError(response.body());
            }
            return JsonParser.parseString(response.body()).getAsJsonObject().get("value");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    @Override
    public void close() {
        try {
            call("DELETE", session, null);
            driver.destroy();
            driver.waitFor(10, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            driver.destroyForcibly();
            http.shutdownNow();
        }
    }
}
