// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema.copy;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;

import dev.weir.outbound.OutboundHttp;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;

@Isolated("changes the proxy of the process")
class RegistryProxyTest {

    @Test
    void readsSourceRegistryThroughProxy() throws IOException {
        var proxy =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        proxy.createContext(
                "/",
                exchange -> {
                    try (exchange) {
                        exchange.sendResponseHeaders(200, 0);
                        exchange.getResponseBody()
                                .write(exchange.getRequestURI().toString().getBytes(UTF_8));
                    }
                });
        proxy.start();
        try {
            OutboundHttp.configure(
                    Map.of("HTTP_PROXY", "127.0.0.1:" + proxy.getAddress().getPort()));

            var response =
                    new RegistryHttpClient("http://registry.test", "", null).get("/subjects");

            assertThat(response.body()).isEqualTo("http://registry.test/subjects");
        } finally {
            OutboundHttp.configure(System.getenv());
            proxy.stop(0);
        }
    }
}
