// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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
    private int expectedExitCode;

    /// Creates an installation whose `java` is a script that prints its arguments, one per line.
    @BeforeEach
    void createLauncher() throws IOException {
        home = directory.resolve("with a blank");
        var java = home.resolve("runtime/bin/java");
        Files.createDirectories(java.getParent());
        Files.writeString(java, "#!/bin/sh\nprintf '%s\\n' \"$@\"\n");
        assertThat(java.toFile().setExecutable(true)).isTrue();
        // Replace the kernel's files, so that the test controls the memory limit.
        Files.writeString(
                home.resolve("weir"),
                Files.readString(Path.of("src/main/sh/launch.sh"))
                        .replace("/proc/meminfo", directory + "/meminfo")
                        .replace("/proc/self/cgroup", directory + "/membership")
                        .replace("/sys/fs/cgroup", directory + "/cgroup"));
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
    void onlyTheServerGetsAgentsAndJmxOptions() throws Exception {
        var agents = "-javaagent:\"/a b/c.jar\" '-Dcom.sun.management.jmxremote.port=1'";
        var options = "-Da='x * y' " + agents + " -Db";
        environment.put("JAVA_TOOL_OPTIONS", options);
        java("printf '%s\\n' \"$JAVA_TOOL_OPTIONS\" \"$_WEIR_AGENT_OPTS\"");

        assertThat(launch("server")).containsExactly(options, "");
        assertThat(launch("topic")).map(String::strip).containsExactly("-Da='x * y' -Db", agents);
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

    /// The last option wins, so the user's can still turn the compiler off.
    @ParameterizedTest
    @CsvSource({
        "produce t --profile p, '', true",
        "consume t --profile=p, '', true",
        "bench produce, p, true",
        "backup create, '', true",
        "migrate, '', true",
        "consume t, '', false",
        "topic list, p, false"
    })
    void bulkCommandOverTlsEnablesTheOptimizingCompiler(
            String command, String profile, boolean isEnabled) throws Exception {
        var bulk = "@/proc/self/fd/9/bulk.jvm";
        environment.put("WEIR_PROFILE", profile);
        environment.put("WEIR_JVM_OPTS", "-Duser");

        var arguments = launch(command.split(" "));

        if (isEnabled) {
            assertThat(arguments).containsSubsequence("@" + home + "/cli.jvm", bulk, "-Duser");
        } else {
            assertThat(arguments).doesNotContain(bulk);
        }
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

    @ParameterizedTest
    @ValueSource(strings = {"1.5GiB", "1Gi", "g", "1gg", "0", "09g", "99999999999999999999m"})
    void rejectsInvalidHeapSizeAndShowsFormat(String heap) throws Exception {
        environment.put("WEIR_HEAP", heap);
        var error =
                "error: WEIR_HEAP='%s' is not a valid heap size; use a value such as 512m or 2g"
                        .formatted(heap);

        expectedExitCode = 78;
        assertThat(launch("server")).containsExactly(error);
        expectedExitCode = 2;
        assertThat(launch("topic")).containsExactly(error);
    }

    /// The host has cgroup v2, but the start script reads only the limit of v1:
    /// <https://github.com/strimzi/strimzi-kafka-bridge/issues/731>
    /// <https://github.com/strimzi/strimzi-kafka-operator/issues/876>
    @ParameterizedTest
    @CsvSource({
        "0::/, memory.max, 536870912, 170m",
        "0::/, memory.max, 8589934592, 2048m",
        "0::/, memory.max, 34359738368, 4096m",
        "0::/, memory.max, 274877906944, 8192m",
        "0::/, memory.max, max, 512m",
        "0::/a.slice/b:c.service, a.slice/b:c.service/memory.max, 1073741824, 341m",
        "4:memory:/docker/1f, memory/memory.limit_in_bytes, 3221225472, 1024m",
        "4:memory:/, memory/memory.limit_in_bytes, 9223372036854771712, 512m"
    })
    void sizesServerHeapFromCgroupLimit(String membership, String file, String limit, String heap)
            throws Exception {
        environment.put("WEIR_HEAP", "");
        cgroup(membership, file, limit);

        assertThat(launch("server")).contains("-Xms" + heap, "-Xmx" + heap);
    }

    @ParameterizedTest
    @CsvSource({"2, max, 512m", "16, max, 2048m", "512, max, 8192m", "8, 68719476736, 1024m"})
    void serverHeapMayGrowToAnEighthOfTheMachine(long machineGib, String limit, String heap)
            throws Exception {
        Files.writeString(
                directory.resolve("meminfo"), "MemTotal:   " + (machineGib << 20) + " kB\n");
        cgroup("0::/", "memory.max", limit);
        assertThat(launch("server")).contains("-Xms300m", "-Xmx300m");

        environment.put("WEIR_HEAP", "");

        assertThat(launch("server")).contains("-Xms512m", "-Xmx" + heap);
        assertThat(launch("dev")).contains("-Xmx128m");
    }

    @Test
    void usesLowestLimitOfCgroupAndItsAncestors() throws Exception {
        environment.put("WEIR_HEAP", "");
        cgroup("0::/pod/node", "pod/node/memory.max", "3221225472");
        cgroup("0::/pod/node", "pod/memory.max", "1073741824");
        cgroup("0::/pod/node", "memory.max", "2147483648");

        assertThat(launch("server")).contains("-Xmx341m");
    }

    @ParameterizedTest
    @CsvSource({
        "0::/pod/node, pod/cpu.max, 10000 100000, true",
        "0::/, cpu.max, 25000 100000, false",
        "0::/, cpu.max, max 100000, false",
        "'3:cpu,cpuacct:/a', cpu/a/cpu.cfs_quota_us, 10000, true",
        "'3:cpu,cpuacct:/a', cpu/a/cpu.cfs_quota_us, -1, false"
    })
    void disablesOptimizingCompilerUnderASmallCpuLimit(
            String membership, String file, String limit, boolean isDisabled) throws Exception {
        cgroup(membership, "cpu/a/cpu.cfs_period_us", "100000");
        cgroup(membership, file, limit);

        assertThat(launch("server").contains("-XX:TieredStopAtLevel=1")).isEqualTo(isDisabled);
    }

    @ParameterizedTest
    @CsvSource({
        "1g, max, true",
        "1023m, max, false",
        "'', 3221225472, true",
        "1g, 1610612736, false"
    })
    void usesHugePagesForALargeHeapUnlessTheLimitIsTight(String heap, String limit, boolean isUsed)
            throws Exception {
        environment.put("WEIR_HEAP", heap);
        cgroup("0::/", "memory.max", limit);

        assertThat(launch("server").contains("-XX:+UseTransparentHugePages")).isEqualTo(isUsed);
    }

    @ParameterizedTest
    @CsvSource({"1g, true", "1023m, false"})
    void largeHeapHasASmallerShareForTheYoungGeneration(String heap, boolean isSmaller)
            throws Exception {
        environment.put("WEIR_HEAP", heap);

        assertThat(launch("server").contains("-XX:NewRatio=7")).isEqualTo(isSmaller);
    }

    @Test
    void nodeOfALocalClusterUsesHugePagesForALargeHeap() throws Exception {
        environment.put("WEIR_HEAP", "1g");
        var options = SelfLauncher.heapOptions(environment, "256m");
        environment.put("WEIR_JVM_OPTS", String.join(" ", options));

        assertThat(launch("server")).contains("-XX:+UseTransparentHugePages");
    }

    @Test
    void heapVariableOverridesSizeFromLimit() throws Exception {
        environment.put("WEIR_HEAP", "768m");
        cgroup("0::/", "memory.max", "1073741824");

        assertThat(launch("server")).contains("-Xmx768m");
    }

    @ParameterizedTest
    @CsvSource({
        "'', 511, limit of 511 MiB is too low",
        "769m, 1024, does not fit into the memory limit of 1024 MiB",
        "2G, 1024, does not fit into the memory limit of 1024 MiB",
        "512, 1024, use at least 64m"
    })
    void rejectsTooLittleMemoryInOneLine(String heap, long limitMib, String error)
            throws Exception {
        environment.put("WEIR_HEAP", heap);
        cgroup("0::/", "memory.max", Long.toString(limitMib << 20));

        expectedExitCode = 78;
        assertThat(launch("server")).singleElement().asString().contains(error);
    }

    @Test
    void devPassesSmallerHeapToItsNodesInSmallContainer() throws Exception {
        environment.put("WEIR_HEAP", "");
        cgroup("0::/", "memory.max", "536870912");
        java("echo $WEIR_HEAP");

        assertThat(launch("dev")).containsExactly("128m");
    }

    @Test
    void emptyHeapVariableUsesDefault() throws Exception {
        environment.put("WEIR_HEAP", "");

        assertThat(launch("server")).contains("-Xms512m", "-Xmx512m");
        assertThat(SelfLauncher.heapOptions(environment, "256m"))
                .containsExactly("-Xms256m", "-Xmx256m");
        assertThat(SelfLauncher.smallFootprintOptions(environment)).contains("-XX:NewSize=8m");
        assertThat(SelfLauncher.smallFootprintOptions(Map.of("WEIR_HEAP", "64m"))).isEmpty();
        assertThat(SelfLauncher.smallFootprintOptions(Map.of("WEIR_JVM_OPTS", "-Xmx64m")))
                .isEmpty();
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
    @ValueSource(strings = {"every.jvm", "server.jvm", "cli.jvm", "bulk.jvm"})
    void optionFilesHaveOneOptionPerLine(String file) throws IOException {
        var lines = Files.readAllLines(Path.of("src/main/resources/dev/weir/cli", file));

        assertThat(lines)
                .isNotEmpty()
                .allSatisfy(line -> assertThat(line).matches("#.*|-[^\\s\"'\\\\]+"));
    }

    private void cgroup(String membership, String file, String limit) throws IOException {
        Files.writeString(directory.resolve("membership"), "1:cpu:/\n" + membership + "\n");
        var path = directory.resolve("cgroup").resolve(file);
        Files.createDirectories(path.getParent());
        Files.writeString(path, limit + "\n");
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
        assertThat(process.waitFor()).as("%s", lines).isEqualTo(expectedExitCode);
        return lines;
    }
}
