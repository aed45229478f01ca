// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonParser;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.management.ManagementFactory;
import java.lang.management.RuntimeMXBean;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.ProtectionDomain;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/// Tests Java agents and remote JMX with the single-file binary, whose runtime has only selected
/// modules. Commands run in the same environment as the nodes, as they do in a container.
@Tag("tools")
class JavaAgentIT {

    @TempDir Path directory;

    /// Prints a banner, and records in a system property that it was offered a class of the node.
    public static final class Agent implements ClassFileTransformer {
        public static void premain(String arguments, Instrumentation instrumentation) {
            System.out.println("agent started");
            instrumentation.addTransformer(new Agent());
        }

        @Override
        public byte @Nullable [] transform(
                ClassLoader loader,
                String name,
                Class<?> redefined,
                ProtectionDomain domain,
                byte[] bytes) {
            if ("dev/weir/broker/BrokerNode".equals(name)) {
                System.setProperty("transformed", name);
            }
            return null;
        }
    }

    @Test
    void nodeWithAJmxPortUsesItsAotCache() throws Exception {
        int port = freePort();
        // With -Xshare:on, a JVM that cannot use its cache does not start.
        var environment = Map.of("WEIR_JVM_OPTS", "-Xshare:on " + jmxOptions(port));

        try (var node = DevNodeProcess.start(directory, environment)) {
            assertThat(propertiesOverJmx(port, node.nodePid()).get("java.vm.info"))
                    .contains("sharing");
            assertCommandIsUnaffected(environment, node.bootstrap());
        }
    }

    /// Commands in a broker's container fail, because they also open its JMX or agent port
    /// (wurstmeister/kafka-docker #390, bitnami/charts #23775).
    @ParameterizedTest
    @CsvSource({"JAVA_TOOL_OPTIONS, 3", "WEIR_JVM_OPTS, 1"})
    void agentRunsInTheFirstNodeAndNotInCommands(String variable, String nodes) throws Exception {
        int port = freePort();
        var environment = Map.of(variable, "-javaagent:" + agentJar() + " " + jmxOptions(port));
        var dev =
                start(
                        environment,
                        "dev",
                        "--nodes",
                        nodes,
                        "--dir",
                        directory + "/cluster",
                        "--base-port",
                        "0");
        var err = CliRunner.read(dev.getErrorStream());
        try {
            var line = dev.inputReader(UTF_8).readLine();
            assertThat(line).as(() -> new String(err.join(), UTF_8)).isNotNull();
            var ready = JsonParser.parseString(line).getAsJsonObject();
            var first = ready.getAsJsonArray("nodes").get(0).getAsJsonObject();

            assertThat(propertiesOverJmx(port, first.get("pid").getAsLong()))
                    .containsKey("transformed");
            assertCommandIsUnaffected(environment, ready.get("bootstrap").getAsString());
        } finally {
            dev.toHandle().destroy();
            dev.waitFor();
        }
    }

    private static void assertCommandIsUnaffected(
            Map<String, String> environment, String bootstrap) {
        var result =
                WeirBinary.await(
                        start(environment, "topic", "create", "t", "--bootstrap", bootstrap));
        assertThat(result.assertSucceeded().outText()).doesNotContain("agent started");
        assertThat(result.err()).isEmpty();
    }

    private static Process start(Map<String, String> environment, String... arguments) {
        var builder = CliRunner.builder(arguments);
        builder.environment().remove("JAVA_TOOL_OPTIONS");
        builder.environment().putAll(environment);
        return CliRunner.start(builder);
    }

    private static Map<String, String> propertiesOverJmx(int port, long expectedPid)
            throws IOException {
        var url = new JMXServiceURL("service:jmx:rmi:///jndi/rmi://127.0.0.1:" + port + "/jmxrmi");
        try (var connector = JMXConnectorFactory.connect(url)) {
            var runtime =
                    ManagementFactory.getPlatformMXBean(
                            connector.getMBeanServerConnection(), RuntimeMXBean.class);
            assertThat(runtime.getPid()).isEqualTo(expectedPid);
            return runtime.getSystemProperties();
        }
    }

    private static String jmxOptions(int port) {
        return String.join(
                " -Dcom.sun.management.jmxremote.",
                "",
                "port=" + port,
                "rmi.port=" + port,
                "host=127.0.0.1",
                "authenticate=false",
                "ssl=false");
    }

    private Path agentJar() throws IOException {
        var manifest = new Manifest();
        manifest.getMainAttributes().putValue("Manifest-Version", "1.0");
        manifest.getMainAttributes().putValue("Premain-Class", Agent.class.getName());
        var entry = Agent.class.getName().replace('.', '/') + ".class";
        var jar = directory.resolve("agent.jar");
        try (var out = new JarOutputStream(Files.newOutputStream(jar), manifest);
                var in = Agent.class.getResourceAsStream("/" + entry)) {
            out.putNextEntry(new JarEntry(entry));
            in.transferTo(out);
        }
        return jar;
    }

    private static int freePort() throws IOException {
        try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }
}
