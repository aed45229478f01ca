// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.testkit.FreePorts;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Runs Tinyproxy on the loopback address. It requires a password, and forwards requests only to
/// the given host names. These lead to the loopback address in the proxy's own mount namespace, so
/// a client cannot reach them without it. Needs root.
final class ForwardProxyProcess implements AutoCloseable {
    private static final Path PROGRAM = Path.of("../target/ci-tools/bin/tinyproxy");

    /// Also kills the proxy when the standard input closes, as it does if this JVM dies.
    private static final String SCRIPT =
            "exec 3<&0; (read line <&3; kill -9 $$) &"
                    + " mount --bind hosts /etc/hosts && exec \"$0\" -d -c tinyproxy.conf";

    private final int port = FreePorts.next();
    private final Process process;

    ForwardProxyProcess(Path directory, List<String> hosts) throws IOException {
        assertThat(PROGRAM).as("a file that `.ci/install tiered-storage` installs").exists();
        Files.createDirectories(directory);
        Files.writeString(
                directory.resolve("hosts"), "127.0.0.1 " + String.join(" ", hosts) + "\n");
        var filter =
                Files.write(
                        directory.resolve("allowed"),
                        hosts.stream().map(host -> "^" + host.replace(".", "\\.") + "$").toList());
        Files.writeString(
                directory.resolve("tinyproxy.conf"),
                """
                Listen 127.0.0.1
                Port %d
                MaxClients 200
                Timeout 600
                LogLevel Connect
                BasicAuth weir proxy-password
                Filter "%s"
                FilterDefaultDeny Yes
                """
                        .formatted(port, filter.toAbsolutePath()));
        process =
                new ProcessBuilder(
                                "unshare",
                                "--mount",
                                "sh",
                                "-c",
                                SCRIPT,
                                PROGRAM.toAbsolutePath().toString())
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve("proxy.log").toFile())
                        .start();
        await("the proxy")
                .failFast(
                        () ->
                                assertThat(process.isAlive())
                                        .as(Files.readString(directory.resolve("proxy.log")))
                                        .isTrue())
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(() -> new Socket(InetAddress.getLoopbackAddress(), port).close());
    }

    /// Returns the value for `HTTPS_PROXY`.
    String url() {
        return "http://weir:proxy-password@127.0.0.1:" + port;
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
