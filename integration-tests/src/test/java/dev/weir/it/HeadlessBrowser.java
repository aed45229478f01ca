// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;

import dev.weir.testkit.FreePorts;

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
import java.util.concurrent.TimeUnit;

/// Drives a headless Chromium through the W3C WebDriver protocol. The few calls that the tests need
/// are implemented here to avoid a library with many dependencies. Not thread-safe.
final class HeadlessBrowser implements AutoCloseable {

    private final HttpClient http = HttpClient.newHttpClient();
    private final Process driver;
    private final String session;

    private HeadlessBrowser(Process driver, int port) {
        this.driver = driver;
        var options = new JsonObject();
        var arguments = new JsonArray();
        List.of(
                        "--headless=new",
                        "--no-sandbox",
                        "--disable-dev-shm-usage",
                        "--disable-gpu",
                        "--disable-background-networking",
                        "--disable-component-update",
                        "--no-proxy-server",
                        "--host-resolver-rules=MAP *.example 127.0.0.1")
                .forEach(arguments::add);
        options.add("args", arguments);
        var logs = new JsonObject();
        logs.addProperty("browser", "ALL");
        var capabilities = new JsonObject();
        capabilities.add("goog:chromeOptions", options);
        capabilities.add("goog:loggingPrefs", logs);
        // Each secure cluster has a new certificate authority.
        capabilities.addProperty("acceptInsecureCerts", true);
        // axe-core can take longer than the default of 30 s on a busy machine.
        var timeouts = new JsonObject();
        timeouts.addProperty("script", 100_000);
        capabilities.add("timeouts", timeouts);
        var always = new JsonObject();
        always.add("alwaysMatch", capabilities);
        var request = new JsonObject();
        request.add("capabilities", always);
        var base = "http://127.0.0.1:" + port + "/session";
        var created = call("POST", base, request).getAsJsonObject();
        this.session = base + "/" + created.get("sessionId").getAsString();
        resize(1280, 800);
    }

    /// Starts `chromedriver` and a browser.
    static HeadlessBrowser start() {
        int port = FreePorts.next();
        try {
            var driver =
                    new ProcessBuilder(TestTools.find("chromedriver"), "--port=" + port)
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .start();
            awaitCluster("chromedriver responds").until(() -> isDriverReady(port));
            return new HeadlessBrowser(driver, port);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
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

    void resize(int width, int height) {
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

    private JsonElement call(String method, String address, JsonObject body) {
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
            http.close();
        }
    }
}
