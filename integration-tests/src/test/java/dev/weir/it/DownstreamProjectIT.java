// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Builds and runs the first example of `docs/guides/clients.md` as separate Maven projects, with
/// and without Spring Boot.
@Tag("long")
class DownstreamProjectIT {

    private static final Path ROOT = Path.of("..");

    /// The modules that an application needs in order to use the client.
    private static final List<String> MODULES = List.of("api-proto", "record-format", "client");

    private static final String SPRING_BOOT =
            """
              <parent>
                <groupId>org.springframework.boot</groupId>
                <artifactId>spring-boot-starter-parent</artifactId>
                <version>4.2.0</version>
                <relativePath/>
              </parent>
            """;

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

    private final List<Path> links = new ArrayList<>();
    @TempDir Path directory;

    @AfterEach
    void unlinkUserRepository() throws IOException {
        for (var link : links) {
            Files.delete(link);
        }
    }

    @Test
    void documentedExampleRunsStandaloneAndUnderSpringBoot() throws Exception {
        var page = Files.readString(ROOT.resolve("docs/guides/clients.md"));
        var pom = codeBlock(page, "xml");
        var program = codeBlock(page, "java");
        try (var node = DevNodeProcess.start(directory.resolve("node"))) {
            try (var client = WeirClient.connect(node.bootstrap())) {
                client.admin().createTopic(NewTopic.of("orders", 6), false);
            }
            program = program.replace("127.0.0.1:9400", node.bootstrap());
            write("pom.xml", AGGREGATOR_POM);
            write("plain/pom.xml", pom);
            write("plain/src/main/java/Main.java", program);
            write(
                    "spring-boot/pom.xml",
                    pom.replace("  <groupId>com.example</groupId>\n", SPRING_BOOT)
                            .replace("<artifactId>orders<", "<artifactId>orders-boot<"));
            write("spring-boot/src/main/java/Main.java", program);

            var result = maven("--projects", "plain,spring-boot");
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

    /// Compiles and runs the projects, with the same plugin versions as this build.
    private CliRunner.Result maven(String... arguments) throws IOException {
        var command =
                new ArrayList<>(
                        List.of(
                                "mvn",
                                "--batch-mode",
                                "--quiet",
                                "--file",
                                directory.resolve("pom.xml").toString(),
                                "-Dmaven.repo.local=" + repository(),
                                plugin("org.apache.maven.plugins", "maven-compiler-plugin")
                                        + ":compile",
                                plugin("org.codehaus.mojo", "exec-maven-plugin") + ":java"));
        command.addAll(List.of(arguments));
        var builder = new ProcessBuilder(command);
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment()
                .put(
                        "MAVEN_OPTS",
                        "--enable-native-access=ALL-UNNAMED -XX:TieredStopAtLevel=1"
                                + " -XX:+UseSerialGC");
        return WeirBinary.await(builder.redirectErrorStream(true).start());
    }

    /// Creates a local Maven repository that links to the contents of the user's repository and
    /// contains Weir as `mvn install` would write it. Weir is not installed in the user's
    /// repository.
    private Path repository() throws IOException {
        var userRepository =
                Path.of(
                        System.getProperty(
                                "weir.it.repository",
                                System.getProperty("user.home") + "/.m2/repository"));
        var repository = Files.createDirectories(directory.resolve("repository"));
        linkAll(userRepository, repository, "dev");
        var dev = Files.createDirectories(repository.resolve("dev"));
        if (Files.isDirectory(userRepository.resolve("dev"))) {
            linkAll(userRepository.resolve("dev"), dev, "weir");
        }
        install(dev, "weir", ROOT);
        for (var module : MODULES) {
            var jar = module + "-" + version() + ".jar";
            Files.copy(
                    ROOT.resolve(module).resolve("target").resolve(jar),
                    install(dev, module, ROOT.resolve(module)).resolve(jar));
        }
        return repository;
    }

    /// Copies a module's POM into the repository and returns the artifact's directory.
    private static Path install(Path dev, String artifact, Path module) throws IOException {
        var files = dev.resolve("weir").resolve(artifact).resolve(version());
        Files.createDirectories(files);
        Files.copy(module.resolve("pom.xml"), files.resolve(artifact + "-" + version() + ".pom"));
        return files;
    }

    private void linkAll(Path from, Path to, String except) throws IOException {
        try (var files = Files.list(from)) {
            for (var file : files.toList()) {
                if (!file.endsWith(except)) {
                    links.add(Files.createSymbolicLink(to.resolve(file.getFileName()), file));
                }
            }
        }
    }

    private void write(String file, String text) throws IOException {
        Files.createDirectories(directory.resolve(file).getParent());
        Files.writeString(directory.resolve(file), text);
    }

    private static String version() throws IOException {
        return findInRootPom("<artifactId>weir</artifactId>\\s*<version>(.+?)<");
    }

    private static String plugin(String group, String artifact) throws IOException {
        var version = findInRootPom("<artifactId>" + artifact + "</artifactId>\\s*<version>(.+?)<");
        return group + ":" + artifact + ":" + version;
    }

    private static String findInRootPom(String pattern) throws IOException {
        return firstMatch(pattern, Files.readString(ROOT.resolve("pom.xml")));
    }

    /// Returns the first code block in `language` on a Markdown page.
    private static String codeBlock(String page, String language) {
        return firstMatch("(?s)```" + language + "\n(.*?)```", page);
    }

    private static String firstMatch(String pattern, String text) {
        var matcher = Pattern.compile(pattern).matcher(text);
        assertThat(matcher.find()).as(pattern).isTrue();
        return matcher.group(1);
    }
}
