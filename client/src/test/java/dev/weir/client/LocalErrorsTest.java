// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Tests that errors on the client's side name their cause, and are not attributed to a node.
@Timeout(60)
class LocalErrorsTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "protobuf-java",
                "proto-google-common",
                "grpc-core",
                "grpc-netty",
                "netty-transport"
            })
    void connectReportsMissingLibrary(String library) throws Exception {
        var urls = new ArrayList<URL>();
        for (var entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            if (!Path.of(entry).getFileName().toString().startsWith(library)) {
                urls.add(Path.of(entry).toUri().toURL());
            }
        }
        try (var loader =
                new URLClassLoader(
                        urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            var connect =
                    loader.loadClass(WeirClient.class.getName()).getMethod("connect", String.class);

            assertThatThrownBy(() -> connect.invoke(null, "127.0.0.1:1"))
                    .cause()
                    .hasMessageContaining("the class path is incompatible");
        }
    }

    @Test
    void missingGrpcProviderIsAClasspathError() {
        try (var client =
                WeirClient.withChannelFactory(
                        ConnectionConfig.of("127.0.0.1:1"),
                        _ ->
                                InProcessChannelBuilder.forName("unused")
                                        .defaultLoadBalancingPolicy("lost_policy")
                                        .build())) {
            assertThatThrownBy(() -> client.admin().serverInfo())
                    .isInstanceOf(ClientException.IncompatibleClasspath.class)
                    .hasMessageContaining("lost_policy")
                    .hasMessageNotContaining("not a Weir node");
        }
    }

    @Test
    void lackOfMemoryIsNotAttributedToTheNode() {
        var status = Status.INTERNAL.withCause(new OutOfMemoryError("Direct buffer memory"));

        assertThat(
                        new ClusterIdVerifier(List.of("a:1"))
                                .mismatchReason("a:1", false, status, new Metadata()))
                .isNull();
        assertThat(GrpcErrorMapper.toException(status.asException()))
                .hasMessageContainingAll("in this JVM", "Direct buffer memory");
    }

    @Test
    void addressWithSchemeIsRejectedWithRemedy() {
        assertThatThrownBy(() -> WeirClient.connect("http://localhost:9400"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageEndingWith("is not HOST:PORT; remove 'http://'");
    }

    @Test
    void closedPortIsReportedWithAddressAndCause() {
        var config = ConnectionConfig.of("127.0.0.1:1").withRequestTimeout(Duration.ofSeconds(3));
        try (var client = WeirClient.connect(config)) {
            assertThatThrownBy(() -> client.admin().serverInfo())
                    .isInstanceOf(ClientException.Unreachable.class)
                    .hasMessageContainingAll("127.0.0.1:1", "Connection refused");
        }
    }
}
