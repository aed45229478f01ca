// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import picocli.CommandLine.Option;

import java.util.List;
import java.util.Locale;

/// The command-line options that configure the Kafka brokers and select the clients that generate
/// load.
final class KafkaBenchmarkOptions {

    @Option(
            names = "--kafka-client",
            paramLabel = "same|perf-tool",
            defaultValue = "same",
            description = {
                "same: load Kafka with clients that generate and count records as weir bench does;",
                "perf-tool: use Kafka's ProducerPerformance, which regenerates every byte of every"
                        + " record, and ConsumerPerformance.",
                "Default: ${DEFAULT-VALUE}."
            })
    private String client = "same";

    @Option(
            names = "--kafka-config",
            paramLabel = "KEY=VALUE",
            description = "Add this line to every server.properties.")
    List<String> config = List.of();

    @Option(
            names = "--weir-client",
            paramLabel = "weir|kafka",
            defaultValue = "weir",
            description = {
                "weir: load Weir with weir bench, over gRPC;",
                "kafka: load Weir with the same clients as Kafka, over the Kafka protocol.",
                "Default: ${DEFAULT-VALUE}."
            })
    private String weirClient = "weir";

    @Option(
            names = "--tls",
            description =
                    "Use mutual TLS for all client and inter-node traffic of both systems, with the"
                            + " certificates of 'weir cluster init'.")
    boolean usesTls;

    /// Overrides `--weir-client`, for a scenario that has only Kafka's clients.
    void useKafkaClientsForWeir() {
        weirClient = "kafka";
    }

    /// Returns whether Weir is also benchmarked with Kafka's clients.
    boolean usesKafkaClientsForWeir() {
        return switch (weirClient.toLowerCase(Locale.ROOT)) {
            case "weir" -> false;
            case "kafka" -> true;
            default -> throw new ComparisonException("--weir-client: use weir or kafka");
        };
    }

    /// Returns the kind of Kafka client selected by `--kafka-client`.
    ///
    /// @throws ComparisonException if the value is unknown
    KafkaClientLauncher.ClientKind client() {
        return switch (client.toLowerCase(Locale.ROOT)) {
            case "same" -> KafkaClientLauncher.ClientKind.SAME;
            case "perf-tool" -> KafkaClientLauncher.ClientKind.PERF_TOOL;
            default -> throw new ComparisonException("--kafka-client: use same or perf-tool");
        };
    }
}
