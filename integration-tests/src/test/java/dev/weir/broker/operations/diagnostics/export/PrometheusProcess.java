// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.export;

import static dev.weir.testkit.Await.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import dev.weir.it.TestTools;
import dev.weir.testkit.FreePorts;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Runs a Prometheus server on the loopback interface, and queries it.
final class PrometheusProcess implements AutoCloseable {

    private final String address = "127.0.0.1:" + FreePorts.next();
    private final HttpClient http = HttpClient.newHttpClient();
    private final Process process;

    /// Starts the server with the file `prometheus.yml` in `directory`, and waits until it
    /// responds.
    PrometheusProcess(Path directory) throws IOException {
        process =
                new ProcessBuilder(
                                TestTools.find("prometheus"),
                                "--config.file=" + directory.resolve("prometheus.yml"),
                                "--storage.tsdb.path=" + directory.resolve("data"),
                                "--web.listen-address=" + address)
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve("prometheus.log").toFile())
                        .start();
        try {
            await("Prometheus")
                    .failFast("Prometheus has exited", () -> !process.isAlive())
                    .ignoreExceptions()
                    .until(() -> !query("vector(1)").isEmpty());
        } catch (RuntimeException e) {
            close();
            throw new AssertionError(Files.readString(directory.resolve("prometheus.log")), e);
        }
    }

    /// Returns the series of an instant query, each with its `metric` and `value`.
    List<JsonNode> query(String expression) throws IOException, InterruptedException {
        var uri =
                URI.create(
                        "http://"
                                + address
                                + "/api/v1/query?query="
                                + URLEncoder.encode(expression, StandardCharsets.UTF_8));
        var response =
                http.send(
                        HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) {
            throw new IOException(expression + " failed: " + response.body());
        }
        var series = new ArrayList<JsonNode>();
        new ObjectMapper().readTree(response.body()).at("/data/result").forEach(series::add);
        return series;
    }

    /// Returns the values of a query by one label, which must be unique.
    Map<String, Double> valuesBy(String label, String expression)
            throws IOException, InterruptedException {
        return query(expression).stream()
                .collect(
                        Collectors.toMap(
                                each -> each.get("metric").path(label).asText(),
                                each -> Double.valueOf(each.at("/value/1").asText())));
    }

    @Override
    public void close() {
        http.close();
        process.destroyForcibly().onExit().join();
    }
}
