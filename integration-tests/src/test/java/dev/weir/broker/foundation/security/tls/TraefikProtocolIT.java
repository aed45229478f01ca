// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.it.TestTools;
import dev.weir.testkit.FreePorts;

import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// Tests the status that a gRPC stub receives through Traefik, which offers both HTTP versions to
/// an `https` backend and uses HTTP/1 with an `http` backend. The same route serves the registry.
@Tag("proxies")
class TraefikProtocolIT {
    private static final String ROUTES =
            """
            http:
              routers:
                weir: {rule: "PathPrefix(`/`)", service: weir}
              services:
                weir: {loadBalancer: {servers: [{url: "%s"}]}}
            """;

    @TempDir Path directory;

    @ParameterizedTest
    @CsvSource({
        "https, false, client.tls.prefer.http2",
        "http, false, client.tls.prefer.http2",
        "https, true, SERVING"
    })
    void callSucceedsOrNamesTheSetting(String scheme, String prefersHttp2, String expected)
            throws Exception {
        var settings =
                Map.of(
                        "console.enable",
                        "true",
                        "console.address",
                        "127.0.0.1:" + FreePorts.next(),
                        "client.tls.prefer.http2",
                        prefersHttp2);
        try (var node = new TlsNode(directory, settings)) {
            var address = "127.0.0.1:" + FreePorts.next();
            var traefik = startTraefik(address, scheme + "://127.0.0.1:" + node.port());
            var channel = NettyChannelBuilder.forTarget(address).usePlaintext().build();
            try {
                await("the node's response")
                        .untilAsserted(() -> assertThat(call(channel)).contains(expected));
                if (scheme.equals("https")) {
                    assertThat(get("http://" + address + "/subjects"))
                            .startsWith("{\"error_code\":401,");
                }
            } finally {
                channel.shutdownNow();
                traefik.destroyForcibly().waitFor();
            }
        }
    }

    private Process startTraefik(String address, String backend) throws IOException {
        var routes = Files.writeString(directory.resolve("routes.yaml"), ROUTES.formatted(backend));
        return new ProcessBuilder(
                        TestTools.find("traefik"),
                        "--global.checkNewVersion=false",
                        "--entryPoints.grpc.address=" + address,
                        "--serversTransport.insecureSkipVerify=true",
                        "--providers.file.filename=" + routes)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("traefik.log").toFile())
                .start();
    }

    private static String get(String url) throws IOException, InterruptedException {
        try (var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            var request = HttpRequest.newBuilder(URI.create(url)).build();
            return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
        }
    }

    private static String call(Channel channel) {
        try {
            return HealthGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(10, TimeUnit.SECONDS)
                    .check(HealthCheckRequest.getDefaultInstance())
                    .getStatus()
                    .name();
        } catch (StatusRuntimeException e) {
            return String.valueOf(e.getStatus().getDescription());
        }
    }
}
