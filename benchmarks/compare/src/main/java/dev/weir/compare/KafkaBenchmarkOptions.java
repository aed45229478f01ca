// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import picocli.CommandLine.Option;

import java.util.List;
import java.util.Locale;

/// How Kafka is run and loaded.
final class KafkaBenchmarkOptions {

    @Option(
            names = "--kafka-client",
            paramLabel = "same|perf-tool",
            defaultValue = "same",
            description = {
                "same: clients that make and count records as weir bench does;",
                "perf-tool: Kafka's ProducerPerformance, which makes every byte of every record"
                        + " anew, and ConsumerPerformance.",
                "Default: ${DEFAULT-VALUE}."
            })
    private String client = "same";

    @Option(
            names = "--kafka-config",
            paramLabel = "KEY=VALUE",
            description = "Added to every server.properties.")
    List<String> config = List.of();

    @Option(
            names = "--weir-client",
            paramLabel = "weir|kafka",
            defaultValue = "weir",
            description = {
                "weir: Weir's nodes are loaded by weir bench, over gRPC;",
                "kafka: by the same program as Kafka's, over Kafka's protocol.",
                "Default: ${DEFAULT-VALUE}."
            })
    private String weirClient = "weir";

    /// Whether Kafka's clients load Weir's nodes too.
    boolean usesKafkaClientsForWeir() {
        return switch (weirClient.toLowerCase(Locale.ROOT)) {
            case "weir" -> false;
            case "kafka" -> true;
            default -> throw new ComparisonException("--weir-client: use weir or kafka");
        };
    }

    /// @throws ComparisonException there is no such client
    KafkaClientLauncher.ClientKind client() {
        return switch (client.toLowerCase(Locale.ROOT)) {
            case "same" -> KafkaClientLauncher.ClientKind.SAME;
            case "perf-tool" -> KafkaClientLauncher.ClientKind.PERF_TOOL;
            default -> throw new ComparisonException("--kafka-client: use same or perf-tool");
        };
    }
}
