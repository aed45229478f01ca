// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// One invocation of the benchmark harness, which owns the working directory, the child processes
/// and the output. Closing it, or a signal, stops the processes and removes the directory.
final class BenchmarkSession implements AutoCloseable {

    /// The disk space to keep free in addition to what a scenario needs.
    private static final double SPARE_GB = 2;

    private static final ObjectMapper JSON = new ObjectMapper();

    private final CommonBenchmarkOptions options;
    private final Path directory;
    private final ChildProcessManager processes;
    private final Map<String, String> extraWeirEnvironment = new HashMap<>();
    private final Thread shutdownHook = new Thread(this::cleanUp, "clean-up");

    BenchmarkSession(CommonBenchmarkOptions options) {
        options.validate();
        this.options = options;
        try {
            directory =
                    options.directory == null
                            ? Files.createTempDirectory("weir-compare-")
                            : Files.createDirectories(options.directory.toAbsolutePath());
            try (var files = Files.list(directory)) {
                if (files.findAny().isPresent()) {
                    throw new ComparisonException(
                            "--dir %s is not empty: use an empty directory".formatted(directory));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        processes = new ChildProcessManager(directory);
        Runtime.getRuntime().addShutdownHook(shutdownHook);
    }

    ChildProcessManager processes() {
        return processes;
    }

    CommonBenchmarkOptions options() {
        return options;
    }

    Path directory() {
        return directory;
    }

    /// Starts a Weir cluster that uses plaintext.
    WeirSystemUnderTest startWeir(int nodes) {
        return startWeir(nodes, false);
    }

    private WeirSystemUnderTest startWeir(int nodes, boolean usesTls) {
        progress("starting %d Weir nodes", nodes);
        var home = directory.resolve(WeirSystemUnderTest.NAME);
        return options.weirBinary == null
                ? WeirSystemUnderTest.buildAndStart(
                        processes, weirEnvironment(), options.weirSettings, nodes, home, usesTls)
                : new WeirSystemUnderTest(
                        processes,
                        options.weirBinary.toAbsolutePath().toString(),
                        weirEnvironment(),
                        options.weirSettings,
                        nodes,
                        home,
                        usesTls);
    }

    /// Starts the cluster that Weir is compared with: Kafka, or another build of Weir.
    ///
    /// @param tls the certificates of the Weir cluster, which Kafka uses too
    SystemUnderTest startReference(
            int nodes, KafkaBenchmarkOptions kafka, Optional<SecureClusterFiles> tls) {
        if (options.baselineBinary == null) {
            return startKafka(nodes, kafka, tls);
        }
        progress("starting %d nodes of %s", nodes, options.baselineBinary);
        var binary = options.baselineBinary.toAbsolutePath().toString();
        var baseline =
                new WeirSystemUnderTest(
                        processes,
                        binary,
                        weirEnvironment(),
                        options.weirSettings,
                        nodes,
                        directory.resolve("before"),
                        kafka.usesTls);
        return kafka.usesKafkaClientsForWeir()
                ? baseline.withKafkaClients(kafka.client())
                : baseline;
    }

    /// Starts a Weir cluster that is driven by Kafka's clients if the options request it.
    WeirSystemUnderTest startWeir(int nodes, KafkaBenchmarkOptions kafka) {
        var weir = startWeir(nodes, kafka.usesTls);
        return kafka.usesKafkaClientsForWeir() ? weir.withKafkaClients(kafka.client()) : weir;
    }

    /// Starts a Kafka cluster.
    private KafkaSystemUnderTest startKafka(
            int nodes, KafkaBenchmarkOptions kafka, Optional<SecureClusterFiles> tls) {
        var client = kafka.client();
        progress("starting %d Kafka nodes", nodes);
        return new KafkaSystemUnderTest(
                processes,
                nodes,
                options.heap == null ? KafkaBenchmarkCluster.DEFAULT_HEAP : options.heap,
                directory.resolve("kafka"),
                kafka.config,
                client,
                tls);
    }

    /// Adds environment variables for the Weir clusters that are started later.
    void addWeirEnvironment(Map<String, String> variables) {
        extraWeirEnvironment.putAll(variables);
    }

    private Map<String, String> weirEnvironment() {
        var environment = new HashMap<>(extraWeirEnvironment);
        if (options.heap != null) {
            environment.put("WEIR_HEAP", options.heap);
        }
        return environment;
    }

    /// Kills the only running cluster and deletes its files, so that another can be started.
    void discard(SystemUnderTest system) {
        system.closeClients();
        var nodes =
                system.nodePids().stream().flatMap(pid -> ProcessHandle.of(pid).stream()).toList();
        nodes.forEach(ProcessHandle::destroyForcibly);
        nodes.forEach(node -> node.onExit().join());
        processes.close();
        deleteRecursively(directory.resolve(system.name()));
    }

    /// Checks the free disk space.
    ///
    /// @param gigabytes the volume about to be written, including all replicas
    /// @throws ComparisonException if there is not enough space
    void checkDisk(double gigabytes) {
        try {
            var free = Files.getFileStore(directory).getUsableSpace() / 1e9;
            if (free < gigabytes + SPARE_GB) {
                throw new ComparisonException(
                        "%.1f GB are free at %s but the workload needs %.1f: use --dir on a larger disk, a smaller --warm-gb or fewer --records"
                                .formatted(free, directory, gigabytes + SPARE_GB));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Deletes a topic after use, unless the options keep all topics.
    void deleteTopic(SystemUnderTest system, String topic) {
        if (!options.keepTopics) {
            system.deleteTopic(topic);
        }
    }

    /// Prints a progress message on standard error.
    void progress(String format, Object... arguments) {
        System.err.printf(format + "%n", arguments);
    }

    /// Prints lines on standard output if the output format is text.
    void print(List<String> lines) {
        if (options.output == CommonBenchmarkOptions.OutputFormat.TEXT) {
            lines.forEach(System.out::println);
        }
    }

    /// Prints the result as one line of JSON, and appends it to `--json-file` if that is set.
    void printJson(Map<String, Object> result) {
        try {
            var line = JSON.writeValueAsString(result);
            if (options.jsonFile != null) {
                Files.writeString(
                        options.jsonFile,
                        line + "\n",
                        StandardOpenOption.CREATE,
                        StandardOpenOption.APPEND);
            }
            System.out.println(line);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(e);
        } catch (IOException e) {
            throw new ComparisonException("cannot write --json-file " + options.jsonFile, e);
        }
    }

    @Override
    public void close() {
        Runtime.getRuntime().removeShutdownHook(shutdownHook);
        cleanUp();
    }

    private void cleanUp() {
        processes.close();
        if (options.keepDirectory) {
            progress("data and logs are in %s", directory);
            return;
        }
        deleteRecursively(directory);
    }

    void deleteRecursively(Path root) {
        try (var files = Files.walk(root)) {
            for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        } catch (IOException e) {
            progress("warning: cannot remove %s: %s", root, e);
        }
    }
}
