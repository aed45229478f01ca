// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;

import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.Serde;
import dev.weir.client.TypedTopic;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/// Tests `weir dev` as an application's test suite would run it: from ordinary jars instead of the
/// packaged binary, and without Linux's epoll and syncfs.
@Timeout(180)
class PlainJarsIT {

    @TempDir Path temporary;

    @Test
    @Tag("commands")
    void devListensOnAllAddressesAndStopsWithUnreapedProcess() throws Exception {
        // The second sleep never waits for the first, which therefore stays a zombie.
        var shell = new ProcessBuilder("sh", "-c", "sleep 180 & echo $!; exec sleep 180").start();
        var watched =
                ProcessHandle.of(Long.parseLong(shell.inputReader().readLine())).orElseThrow();
        var builder =
                new ProcessBuilder(
                        System.getProperty("java.home") + "/bin/java",
                        "-cp",
                        "../broker-node/target/weir.jar:../broker-node/target/lib/*",
                        "dev.weir.cli.Weir",
                        "dev",
                        "--nodes=1",
                        "--base-port=0",
                        "--listen=0.0.0.0",
                        "--stop-with=" + watched.pid());
        builder.environment()
                .put(
                        "JDK_JAVA_OPTIONS",
                        "-XX:TieredStopAtLevel=1 -Dio.netty.transport.noNative=true"
                                + " -Dorg.apache.ratis.thirdparty.io.netty.transport.noNative=true"
                                + " -Dos.version=4.19 -Djava.io.tmpdir="
                                + temporary);
        var dev = builder.redirectError(Redirect.INHERIT).start();
        try {
            var ready = JsonParser.parseString(dev.inputReader().readLine()).getAsJsonObject();
            var node = dev.children().findFirst().orElseThrow();
            var address = ready.get("bootstrap").getAsString().replace("127.0.0.1", "127.0.0.2");
            var orders = new TypedTopic<>("orders", Serde.STRING, Serde.STRING);
            try (var client = WeirClient.connect(address);
                    var producer = client.producer(ProducerConfig.DEFAULT)) {
                client.admin().createTopic(NewTopic.of("orders", 1), false);
                assertThat(producer.send(orders.record("key", "value")).get().offset()).isZero();
            }
            assertThat(Files.readString(Path.of("/proc/" + node.pid() + "/maps")))
                    .doesNotContain("native_epoll");

            watched.destroyForcibly();

            assertThat(dev.waitFor(Duration.ofSeconds(30))).isTrue();
            assertThat(dev.exitValue()).isZero();
            assertThat(node.isAlive()).isFalse();
            assertThat(temporary).isEmptyDirectory();
        } finally {
            watched.destroyForcibly();
            shell.destroyForcibly();
            dev.destroy();
        }
    }
}
