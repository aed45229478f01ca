// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Tests the launcher script `launch.sh`, with a stub in place of the `java` executable.
class LaunchScriptTest {

    @TempDir Path directory;
    private final Map<String, String> environment = new HashMap<>(Map.of("WEIR_HEAP", "300m"));
    private Path home;

    /// Creates an installation whose `java` is a script that prints its arguments, one per line.
    @BeforeEach
    void createLauncher() throws IOException {
        home = directory.resolve("with a blank");
        var java = home.resolve("runtime/bin/java");
        Files.createDirectories(java.getParent());
        Files.writeString(java, "#!/bin/sh\nprintf '%s\\n' \"$@\"\n");
        assertThat(java.toFile().setExecutable(true)).isTrue();
        Files.copy(Path.of("src/main/sh/launch.sh"), home.resolve("weir"));
    }

    @Test
    void serverUsesServerOptionsCacheAndFixedHeap() throws Exception {
        assertThat(launch("server", "--config", "f"))
                .contains(
                        "@" + home + "/every.jvm",
                        "@" + home + "/server.jvm",
                        "-XX:SharedArchiveFile=" + home + "/server.aot",
                        "-Xms300m",
                        "-Xmx300m")
                .endsWith("dev.weir.cli.Weir", "server", "--config", "f");
    }

    @Test
    void cliCommandUsesCliOptionsAndPreservesArguments() throws Exception {
        assertThat(launch("produce", "a b", "", "*"))
                .contains(
                        "@" + home + "/every.jvm",
                        "@" + home + "/cli.jvm",
                        "-XX:SharedArchiveFile=" + home + "/cli.aot",
                        "-Xmx300m")
                .doesNotContain("-Xms300m")
                .endsWith(
                        "-cp",
                        "/proc/self/fd/9/app.jar",
                        "dev.weir.cli.Weir",
                        "produce",
                        "a b",
                        "",
                        "*");
    }

    /// The JVM does not start if `-Xmx` is below `-Xms`, and it ignores `MaxRAMPercentage` if
    /// `-Xmx` is set.
    @ParameterizedTest
    @ValueSource(strings = {"-Xmx64m", "-ea -Xms64m", "-XX:MaxRAMPercentage=50"})
    void heapSizeInJvmOptionsOverridesWeirHeap(String options) throws Exception {
        environment.put("WEIR_JVM_OPTS", options);

        assertThat(launch("server"))
                .contains(options.split(" "))
                .doesNotContain("-Xms300m", "-Xmx300m");
        assertThat(launch("produce")).contains(options.split(" ")).doesNotContain("-Xmx300m");
        assertThat(SelfLauncher.heapOptions(environment, "256m")).isEmpty();
    }

    @Test
    void rejectsInvalidHeapSizeAndShowsFormat() throws Exception {
        environment.put("WEIR_HEAP", "1.5GiB");

        assertThat(launch("server"))
                .containsExactly(
                        "error: WEIR_HEAP='1.5GiB' is not a valid heap size; use a value such as"
                                + " 512m or 2g");
    }

    @Test
    void emptyHeapVariableUsesDefault() throws Exception {
        environment.put("WEIR_HEAP", "");

        assertThat(launch("server")).contains("-Xms512m", "-Xmx512m");
        assertThat(SelfLauncher.heapOptions(environment, "256m"))
                .containsExactly("-Xms256m", "-Xmx256m");
    }

    /// The AOT caches are valid only for the jar path with which they were created.
    @Test
    void jarPathIsIndependentOfInstallLocation() throws Exception {
        Files.writeString(home.resolve("app.jar"), "the jar");
        java("cat /proc/self/fd/9/app.jar");

        assertThat(launch("--version")).containsExactly("the jar");
    }

    /// Without a UTF-8 locale, the JVM would decode all non-ASCII characters to the same
    /// replacement character.
    @ParameterizedTest
    @ValueSource(strings = {"", "C", "POSIX", "de_DE", "xx_XX.UTF-8"})
    void argumentsAreUtf8InAnyLocale(String locale) throws Exception {
        java("echo $LC_ALL; locale charmap");

        assertThat(launchWith(locale, "", "topic"))
                .endsWith("UTF-8")
                .first()
                .asString()
                .contains("UTF-8");
    }

    @Test
    void closedStandardStreamsAreRedirectedToDevNull() throws Exception {
        java("file=$(readlink /proc/$$/fd/0); echo $file >&2");
        assertThat(launchWith("", "<&-", "produce")).containsExactly("/dev/null");

        java("file=$(readlink /proc/$$/fd/1); echo $file >&2");
        assertThat(launchWith("", ">&-", "produce")).containsExactly("/dev/null");
    }

    /// When Weir runs from class files, it reads these files as one option per line, whereas `java`
    /// interprets quotes in an `@` file. Both must yield the same options.
    @ParameterizedTest
    @ValueSource(strings = {"every.jvm", "server.jvm", "cli.jvm"})
    void optionFilesHaveOneOptionPerLine(String file) throws IOException {
        var lines = Files.readAllLines(Path.of("src/main/resources/dev/weir/cli", file));

        assertThat(lines)
                .isNotEmpty()
                .allSatisfy(line -> assertThat(line).matches("#.*|-[^\\s\"'\\\\]+"));
    }

    private void java(String script) throws IOException {
        Files.writeString(home.resolve("runtime/bin/java"), "#!/bin/sh\n" + script + "\n");
    }

    private List<String> launch(String... arguments) throws Exception {
        return launchWith("C", "", arguments);
    }

    private List<String> launchWith(String locale, String redirection, String... arguments)
            throws Exception {
        var command =
                new ArrayList<>(
                        List.of(
                                "sh",
                                "-c",
                                "exec sh \"$0\" \"$@\" " + redirection,
                                home.resolve("weir").toString()));
        command.addAll(List.of(arguments));
        var builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().remove("WEIR_JVM_OPTS");
        builder.environment().putAll(environment);
        builder.environment().remove("LC_ALL");
        builder.environment().put("LANG", locale);
        var process = builder.start();
        process.getOutputStream().close();
        var lines = new String(process.getInputStream().readAllBytes(), UTF_8).lines().toList();
        assertThat(process.waitFor()).isIn(0, 2);
        return lines;
    }
}
