// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ProducerConfig;
import dev.weir.client.WeirClient;
import dev.weir.record.Compression;

import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.Status;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Tests that errors on the client's side name their cause, and are not attributed to a node.
@Timeout(60)
@Tag("long")
class LocalErrorsTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "protobuf-java",
                "proto-google-common",
                "grpc-core",
                "grpc-netty",
                "netty-transport",
                "zstd-jni"
            })
    void missingLibraryIsReportedBeforeTheFirstRequest(String library) throws Exception {
        // A class loader would not do: unloading its copy of Netty's native library breaks ours.
        var classPath =
                Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                        .filter(entry -> !new File(entry).getName().startsWith(library))
                        .collect(Collectors.joining(File.pathSeparator));

        assertThat(runApplication(classPath, "-Dcodec=ZSTD"))
                .contains("the class path is incompatible");
    }

    @Test
    void missingNativeSnappyLibraryIsReportedBeforeTheFirstRequest() throws Exception {
        var output =
                runApplication(
                        System.getProperty("java.class.path"),
                        "-Dcodec=SNAPPY",
                        "-Dorg.xerial.snappy.purejava=false",
                        "-Dorg.xerial.snappy.lib.name=missing.so");

        assertThat(output).contains("the class path is incompatible", "no native library is found");
    }

    @Test
    void missingGrpcProviderIsAClasspathError() {
        try (var client =
                WeirClient.withChannelFactory(
                        ConnectionConfig.of("127.0.0.1:1"),
                        _ ->
                                ManagedChannelBuilder.forTarget("127.0.0.1:1")
                                        .usePlaintext()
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

    private static String runApplication(String classPath, String... jvmOptions)
            throws IOException {
        var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var builder = new ProcessBuilder(java, "-XX:TieredStopAtLevel=1", "-cp", classPath);
        builder.command().addAll(List.of(jvmOptions));
        builder.command().add(Application.class.getName());
        try (var output = builder.redirectErrorStream(true).start().getInputStream()) {
            return new String(output.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    /// Runs in a JVM that lacks one library.
    static final class Application {
        static void main() {
            var codec = Compression.valueOf(System.getProperty("codec"));
            try (var client = WeirClient.connect("127.0.0.1:1")) {
                client.producer(ProducerConfig.DEFAULT.withCompression(codec)).close();
            }
        }
    }
}
