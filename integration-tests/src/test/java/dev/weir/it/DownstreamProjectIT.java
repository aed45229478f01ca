// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;

/// Builds and runs the first example of `docs/guides/clients.md` as separate Maven projects, with
/// and without Spring Boot.
@Tag("tools")
class DownstreamProjectIT {

    private static final Path ROOT = Path.of("..");

    private static final String SPRING_BOOT =
            """
              <parent>
                <groupId>org.springframework.boot</groupId>
                <artifactId>spring-boot-starter-parent</artifactId>
                <version>4.2.0</version>
                <relativePath/>
              </parent>
            """;

    /// Replaces Spring Boot's version with the oldest one that the guide allows.
    private static final String OLDEST_PROTOBUF =
            "<properties><protobuf-java.version>4.33.2</protobuf-java.version>";

    private static final String AGGREGATOR_POM =
            """
            <project xmlns="http://maven.apache.org/POM/4.0.0">
              <modelVersion>4.0.0</modelVersion>
              <groupId>com.example</groupId>
              <artifactId>both</artifactId>
              <version>1</version>
              <packaging>pom</packaging>
              <modules>
                <module>plain</module>
                <module>spring-boot</module>
              </modules>
            </project>
            """;

    @TempDir Path directory;

    @Test
    void documentedExampleRunsStandaloneAndUnderSpringBoot() throws Exception {
        var page = Files.readString(ROOT.resolve("docs/guides/clients.md"));
        var pom = DownstreamProject.codeBlock(page, "xml");
        var program = DownstreamProject.codeBlock(page, "java");
        try (var node = DevNodeProcess.start(directory.resolve("node"));
                var project = new DownstreamProject(directory)) {
            try (var client = WeirClient.connect(node.bootstrap())) {
                client.admin().createTopic(NewTopic.of("orders", 6), false);
            }
            program = program.replace("127.0.0.1:9400", node.bootstrap());
            project.write("pom.xml", AGGREGATOR_POM);
            project.write("plain/pom.xml", pom);
            project.write("plain/src/main/java/Main.java", program);
            project.write(
                    "spring-boot/pom.xml",
                    pom.replace("  <groupId>com.example</groupId>\n", SPRING_BOOT)
                            .replace("<properties>", OLDEST_PROTOBUF)
                            .replace("<artifactId>orders<", "<artifactId>orders-boot<"));
            project.write("spring-boot/src/main/java/Main.java", program);

            var result =
                    project.maven(
                            DownstreamProject.plugin(
                                            "org.apache.maven.plugins", "maven-compiler-plugin")
                                    + ":compile",
                            DownstreamProject.plugin("org.codehaus.mojo", "exec-maven-plugin")
                                    + ":java",
                            "--projects",
                            "plain,spring-boot");
            var output = result.outText();

            assertThat(result.exitCode()).as(output).isZero();
            // Some Maven installations print color codes even on an empty line.
            assertThat(output.replaceAll("\u001b\\[\\d*m", "").lines())
                    .filteredOn(line -> line.contains("stored at") || line.contains("ordered"))
                    .containsExactly(
                            "stored at 0",
                            "customer-7 ordered 2 lock gates",
                            "stored at 1",
                            "customer-7 ordered 2 lock gates");
        }
    }
}
