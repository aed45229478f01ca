// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import static dev.weir.broker.rest.RestClient.schema;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;

import io.netty.handler.codec.http2.DefaultHttp2Headers;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.function.Supplier;
import java.util.stream.Stream;

/// Tests the schema registry's REST API on a plaintext HTTP/2 connection that also carries gRPC.
class RestHttp2Test {

    @SharedCluster private static TestNode node;
    private Http2RestClient client;

    @BeforeEach
    void connect() {
        client = new Http2RestClient(node.node().port());
    }

    @AfterEach
    void disconnect() {
        client.close();
    }

    @Test
    void stalledAndResetStreamsDoNotAffectOtherRequestsOrGrpc() {
        var doc = "x".repeat(200_000);
        var body = schema("AVRO", "{'type':'fixed','name':'F','size':1,'doc':'" + doc + "'}");
        assertThat(client.call("POST", "/subjects/h2/versions", body)).startsWith("200 ");
        assertThat(client.call("POST", "/subjects/h2", body)).startsWith("200 ").contains(doc);
        var upload = client.start("POST", "/subjects/h2-reset/versions").send(body, false);
        var download = client.start("GET", "/subjects/h2/versions/1").stopReading().send("", true);
        await("the window is full").until(() -> download.transcript().length() > 65_535);

        assertServesBothProtocols();
        upload.reset();
        download.reset();

        assertServesBothProtocols();
        assertThat(client.call("GET", "/subjects/h2-reset/versions", "")).startsWith("404 ");
    }

    @Test
    void bodyIsReadAfterContinueAndCanEndWithTrailers() {
        var call = client.start("PUT", "/config/h2-trailers", "expect", "100-continue");
        await("the interim response").until(() -> call.transcript().equals("100 "));

        call.send("{'compatibility':'NONE'}", false)
                .sendHeaders(new DefaultHttp2Headers().set("a", "b"), true);

        assertThat(call.result()).startsWith("100 200 ").contains("NONE");
    }

    /// The guide's configuration of HAProxy marks a node as down unless the status is 400 to 499.
    @Test
    void healthCheckOfAProxyIsRejected() {
        assertThat(client.call("GET", "/", "")).contains("Content-Type is missing");
    }

    @Test
    void invalidRequestsKeepTheirConnection() {
        assertThat(client.call("PUT", "/config/h2", " ".repeat(3 << 20))).startsWith("413 {");
        assertThat(client.call("HEAD", "/exporters", "")).isEqualTo("404 ");
        assertThat(client.call("GET", "/other", "")).contains("Content-Type is missing");
        assertThat(client.call("GET", "/contexts", "", "a-bin", ",".repeat(300)))
                .isEqualTo("PROTOCOL_ERROR");

        assertServesBothProtocols();
    }

    @Test
    void browserIsRestrictedToKnownAuthorities() {
        assertThat(client.call("GET", "/contexts", "", "user-agent", "Mozilla/5.0"))
                .startsWith("200 ");
        assertThat(
                        client.call(
                                "GET",
                                "/contexts",
                                "",
                                "user-agent",
                                "Mozilla/5.0",
                                ":authority",
                                "evil"))
                .startsWith("403 ");
    }

    @Test
    void rejectedRequestsOfUnknownUsersDoNotAccumulate() {
        Supplier<Http2RestClient.Call> rejected =
                () ->
                        client.start(
                                "PUT",
                                "/config",
                                "user-agent",
                                "Mozilla/5.0",
                                ":authority",
                                "evil");
        var first = rejected.get();
        await("the rejection").until(() -> first.transcript().startsWith("403 {"));
        assertServesBothProtocols();
        var calls = Stream.generate(rejected).limit(20).toList();

        await("a reset")
                .until(
                        () ->
                                calls.stream()
                                        .anyMatch(call -> call.transcript().endsWith("NO_ERROR")));
        assertServesBothProtocols();

        // A timeout would reset the first stream too.
        assertThat(first.transcript()).startsWith("403 ").doesNotContain("NO_ERROR");
    }

    private void assertServesBothProtocols() {
        assertThat(client.checkHealth()).endsWith("grpc 0");
        assertThat(client.call("GET", "/", "", "user-agent", "curl")).isEqualTo("200 {}");
    }
}
