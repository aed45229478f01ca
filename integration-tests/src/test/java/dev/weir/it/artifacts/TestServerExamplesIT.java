// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;

/// Runs the tests of the example projects as separate builds, which take Weir from the Maven
/// repository that the release build has produced.
@Tag("artifacts")
@ResourceLock("local Maven repository")
class TestServerExamplesIT {

    private static final String SETTINGS =
            """
            <settings>
              <profiles><profile>
                <id>weir</id>
                <repositories><repository><id>weir</id><url>%s</url></repository></repositories>
              </profile></profiles>
              <activeProfiles><activeProfile>weir</activeProfile></activeProfiles>
            </settings>
            """;

    /// Copies the project, and links the user's local repository except for Weir, which therefore
    /// is neither taken from it nor added to it.
    private static final String SCRIPT =
            """
            cp -R "$1/pom.xml" "$1/src" .
            mkdir repository
            trap 'rm -r repository' EXIT
            ln -s "$2"/* repository
            rm -f repository/dev
            timeout 600 mvn -B --global-settings settings.xml -Dmaven.repo.local="$PWD/repository" test
            test ! -e repository/dev/weir/broker-node
            """;

    @TempDir static Path cache;

    /// The application's version of `kafka-clients` breaks the embedded broker
    /// (mguenther/kafka-junit 45).
    @ParameterizedTest
    @ValueSource(strings = {"client-test", "spring-boot"})
    void examplePassesItsTestsOnTheTestServer(String name, @TempDir Path project) throws Exception {
        Files.writeString(
                project.resolve("settings.xml"),
                SETTINGS.formatted(ReleaseFiles.REPOSITORY.toUri()));
        var sources = Path.of("../examples", name).toAbsolutePath().toString();
        var local =
                System.getProperty(
                        "weir.it.repository", System.getProperty("user.home") + "/.m2/repository");
        var builder = new ProcessBuilder("sh", "-ec", SCRIPT, "sh", sources, local);
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1");
        builder.environment().put("XDG_CACHE_HOME", cache.toString());

        var maven = builder.directory(project.toFile()).redirectErrorStream(true).start();
        var output = new String(maven.getInputStream().readAllBytes(), UTF_8);

        assertThat(maven.waitFor()).as(output).isZero();
        assertThat(output).contains("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0");
    }
}
