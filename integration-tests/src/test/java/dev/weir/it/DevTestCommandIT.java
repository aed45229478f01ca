// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/// Tests `./weir-dev test` in a temporary tree that has the project's POMs and a few sample
/// sources.
@Tag("build")
class DevTestCommandIT {

    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final String LIMITS = "server-common/src/main/java/sample/Limits.java";

    @TempDir Path tree;

    @BeforeEach
    void createTree() throws IOException {
        for (var name : new String[] {"pom.xml", "mvnw", "weir-dev", ".mvn"}) {
            ShellCommand.run("cp", "-a", ROOT.resolve(name).toString(), tree.toString());
        }
        var modules = Pattern.compile("<module>(.*)</module>");
        for (var module :
                modules.matcher(Files.readString(ROOT.resolve("pom.xml"))).results().toList()) {
            var pom = module.group(1) + "/pom.xml";
            write(pom, Files.readString(ROOT.resolve(pom)));
        }
        writeLimits(1, 1);
        write(
                "log-engine/src/test/java/sample/LimitsTest.java",
                """
                package sample;
                import static org.junit.jupiter.api.Assertions.assertEquals;
                import org.junit.jupiter.api.Test;
                import org.junit.jupiter.api.TestInfo;
                class LimitsTest {
                    @Test void constant() { assertEquals(1, Limits.MAX); }
                    @Test void method(TestInfo info) { assertEquals(1, Limits.min()); }
                }
                """);
    }

    @Test
    void compilesOnlyWhatAChangeAffectsAndReturnsJUnitsExitCode() throws Exception {
        assertThat(test("LimitsTest", 0)).contains("with Maven", " 2 tests successful");
        assertThat(test("LimitsTest", 0)).doesNotContain("with Maven", "compiling");

        // A method body is not part of the API, so the test is not recompiled.
        writeLimits(1, 2);
        assertThat(test("LimitsTest", 1))
                .contains("compiling 1 main file of server-common", " 1 tests failed")
                .doesNotContain("test file");
        assertThat(test("LimitsTest#constant", 0)).contains(" 1 tests found");
        assertThat(test("LimitsTest#meth*", 1)).contains(" 1 tests found");
        test("LimitsTest#missing", 2);

        // A constant is inlined into the test, which is in another module.
        writeLimits(2, 1);
        assertThat(test("LimitsTest#constant", 1)).contains("compiling 1 test file of log-engine");

        // The class file of a deleted source is removed, and the error is reported until it is
        // fixed.
        Files.delete(tree.resolve(LIMITS));
        assertThat(test("LimitsTest", 1)).contains("compilation of log-engine failed");
        assertThat(test("LimitsTest", 1)).contains("compilation of log-engine failed");
        writeLimits(1, 1);
        test("LimitsTest", 0);
    }

    @Test
    void reportsUsageErrorsWithoutBuilding() throws Exception {
        write("client/src/test/java/other/LimitsTest.java", "");

        assertThat(test("--help", 0)).startsWith("Usage: ./weir-dev test");
        assertThat(test("MissingTest", 2)).startsWith("error: no test class named 'MissingTest'");
        assertThat(test("LimitsTest", 2))
                .startsWith("error: several test classes")
                .contains("sample.LimitsTest", "other.LimitsTest");
    }

    private void writeLimits(int max, int min) throws IOException {
        write(
                LIMITS,
                """
                package sample;
                class Limits {
                    static final int MAX = %d;
                    static int min() { return %d; }
                }
                """
                        .formatted(max, min));
    }

    private void write(String path, String text) throws IOException {
        Files.createDirectories(tree.resolve(path).getParent());
        Files.writeString(tree.resolve(path), text);
    }

    private String test(String argument, int exitCode) throws IOException, InterruptedException {
        var builder = new ProcessBuilder(tree.resolve("weir-dev").toString(), "test", argument);
        var repository = System.getProperty("weir.it.repository");
        if (repository != null) {
            builder.environment().put("MAVEN_OPTS", "-Dmaven.repo.local=" + repository);
        }
        var process = builder.redirectErrorStream(true).start();
        var output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }
}
