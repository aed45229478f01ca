// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ConnectionConfig;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Tests that applications can package and use the Java client as documented. It builds the example
/// in `docs/guides/clients.md` as a shaded jar, and also tries it with older dependencies, such as
/// Spring Boot's version of protobuf. It also compiles the sample project in
/// `docs/reference/protocol.md`, which generates gRPC stubs.
@Tag("artifacts")
@Order(1)
@ResourceLock("local Maven repository")
class ClientPackagingIT {

    private static final String SHADE_PLUGIN =
            """
            <build><plugins><plugin>
              <artifactId>maven-shade-plugin</artifactId><version>3.6.0</version>
              <executions><execution><goals><goal>shade</goal></goals></execution></executions>
            </plugin></plugins></build>
            """;

    private static final String BOM =
            """
            <dependencyManagement><dependencies><dependency>
              <groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version>
              <type>pom</type><scope>import</scope>
            </dependency></dependencies></dependencyManagement>
            """;

    private static final String CONNECTION =
            "args.length == 1 ? ConnectionConfig.of(args[0]) :"
                    + " ConnectionConfig.of(args[0]).withTls(java.nio.file.Path.of(args[1]))";

    @TempDir Path directory;

    /// A shaded jar loses gRPC's load balancer or name resolver (grpc/grpc-java 7124 and 10853).
    @Test
    void defaultShadedJarConnectsByAddressByNameAndWithTls() throws IOException {
        shade("");
        assertWorksInPlaintext();

        var files = directory.resolve("certificates");
        CliRunner.run(
                        "cluster",
                        "init",
                        "--hosts",
                        "127.0.0.1",
                        "--certificates-only",
                        "--out",
                        files.toString())
                .assertSucceeded();
        var secure =
                new ProcessCluster.LoopbackEnvironment() {
                    @Override
                    public String extraConfig(int node) {
                        return "tls.dir=" + files.resolve("node-1/tls") + "\n";
                    }
                };
        var admin = files.resolve("admin");
        try (var cluster = ProcessCluster.start(directory, 1, secure);
                var client =
                        WeirClient.connect(
                                ConnectionConfig.of(cluster.bootstrap()).withTls(admin))) {
            client.admin().createTopic(NewTopic.of("orders", 1));
            assertThat(run(cluster.bootstrap(), admin.toString())).contains("ordered 2 lock gates");
        }
    }

    /// Spring Boot 4.1 sets a protobuf-java that is older than a client's generated code
    /// (camunda/camunda 63823).
    @Test
    void worksWithTheOlderProtobufOfSpringBoot() throws IOException {
        shade(BOM.formatted("org.springframework.boot", "spring-boot-dependencies", "4.1.0"));
        assertWorksInPlaintext();
    }

    /// A BOM sets a much older library, and the application fails with a linkage error
    /// (AxonIQ/AxonFramework 3391).
    @ParameterizedTest
    @CsvSource({
        "com.google.protobuf, protobuf-bom, 4.29.3",
        "io.grpc, grpc-bom, 1.62.2",
        "io.netty, netty-bom, 4.1.118.Final"
    })
    void connectRejectsLibraryThatIsTooOld(String group, String bom, String version)
            throws IOException {
        shade(BOM.formatted(group, bom, version));

        assertThat(run("127.0.0.1:1")).contains("IncompatibleClasspath", "WeirClient.connect(");
    }

    @Test
    void documentedStubsProjectCompilesWithoutCopiesOfGoogleClasses() throws IOException {
        var page = Files.readString(Path.of("../docs/reference/protocol.md"));
        CliRunner.run("proto", "--no-imports", directory.resolve("src/main/protobuf").toString())
                .assertSucceeded();
        try (var project = new DownstreamProject(directory)) {
            project.write("pom.xml", DownstreamProject.codeBlock(page, "xml"));
            var result = project.maven("compile");
            assertThat(result.exitCode()).as(result.outText()).isZero();
        }

        assertThat(directory.resolve("target/classes/dev/weir/api/v1/GroupServiceGrpc.class"))
                .exists();
        assertThat(directory.resolve("target/classes/com/google")).doesNotExist();
    }

    private void assertWorksInPlaintext() throws IOException {
        try (var node = DevNodeProcess.start(directory.resolve("dev"))) {
            node.run("topic", "create", "orders").assertSucceeded();
            for (var host : List.of("127.0.0.1", "localhost")) {
                assertThat(run(node.bootstrap().replace("127.0.0.1", host)))
                        .contains("ordered 2 lock gates");
            }
        }
    }

    private void shade(String bom) throws IOException {
        var page = Files.readString(Path.of("../docs/guides/clients.md"));
        var pom = DownstreamProject.codeBlock(page, "xml");
        var main =
                DownstreamProject.codeBlock(page, "java").replace("\"127.0.0.1:9400\"", CONNECTION);
        try (var project = new DownstreamProject(directory)) {
            project.write("pom.xml", pom.replace("</project>", bom + SHADE_PLUGIN + "</project>"));
            project.write(
                    "src/main/java/Main.java", "import dev.weir.client.ConnectionConfig;\n" + main);
            var result = project.maven("package");
            assertThat(result.exitCode()).as(result.outText()).isZero();
        }
    }

    /// Runs the shaded jar, and returns everything that it prints.
    private String run(String... arguments) throws IOException {
        var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var jar = directory.resolve("target/orders-1.jar").toString();
        var builder = new ProcessBuilder(java, "-XX:TieredStopAtLevel=1", "-cp", jar, "Main");
        builder.command().addAll(List.of(arguments));
        return WeirBinary.await(builder.redirectErrorStream(true).start()).outText();
    }
}
