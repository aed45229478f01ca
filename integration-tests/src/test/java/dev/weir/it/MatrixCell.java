// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import java.util.List;
import java.util.Locale;
import java.util.Map;

/// One test case of [ClientMatrixIT]: a Kafka client library, the kind of application that uses it,
/// and the disruption that it must survive.
record MatrixCell(Event event, String client, Role role) {

    enum Role {
        PLAIN,
        IDEMPOTENT,
        TRANSACTIONAL,
        CONSUMER
    }

    enum Event {
        RECONNECT,
        RECREATE,
        ADD_PARTITIONS,
        KILL,
        ROLLING_RESTART,
        IDLE;

        boolean stopsNodes() {
            return this == KILL || this == ROLLING_RESTART;
        }

        boolean changesTopic() {
            return this == RECREATE || this == ADD_PARTITIONS;
        }
    }

    /// The outcome that the application saw, from best to worst. The compatibility page defines the
    /// values.
    enum Outcome {
        OK,
        RECOVERS,
        STOPS,
        WRONG_DATA;

        String label() {
            return name().toLowerCase(Locale.ROOT).replace('_', ' ');
        }
    }

    /// @param detail the violated check or the first error, or empty
    record Result(Outcome outcome, String detail) {}

    /// The cells that a client's own bug stops in some runs on both systems, each with a part of
    /// the first error. Kafka can pass all runs of one test by chance. Add a cell only after it has
    /// stopped on Kafka with the same error.
    private static final Map<MatrixCell, String> STOPS_ON_KAFKA =
            Map.of(
                    new MatrixCell(Event.ROLLING_RESTART, "kafkajs", Role.TRANSACTIONAL),
                    "commit: KafkaJSProtocolError",
                    new MatrixCell(Event.ROLLING_RESTART, "platformatic", Role.CONSUMER),
                    "Cannot find broker with node id",
                    new MatrixCell(Event.ROLLING_RESTART, "aiokafka", Role.TRANSACTIONAL),
                    "Unexpected error during batch delivery",
                    new MatrixCell(Event.ROLLING_RESTART, "kafka-python", Role.TRANSACTIONAL),
                    "no progress",
                    new MatrixCell(Event.RECREATE, "platformatic", Role.CONSUMER),
                    "This server does not host this topic ID");

    private boolean isKnownFromKafka(Result result) {
        var error = STOPS_ON_KAFKA.get(this);
        return result.outcome() == Outcome.STOPS
                && error != null
                && result.detail().contains(error);
    }

    /// Returns whether a result on Weir is worse than all results on Kafka, including the known
    /// ones. While nodes stop or a consumer's topic is missing, it depends on timing whether a call
    /// fails, so an error that the client recovers from is accepted.
    boolean isWorse(Result weir, List<Result> kafka) {
        boolean dependsOnTiming =
                event.stopsNodes() || (event == Event.RECREATE && role == Role.CONSUMER);
        var accepted = dependsOnTiming ? Outcome.RECOVERS : Outcome.OK;
        return weir.outcome().compareTo(accepted) > 0
                && !isKnownFromKafka(weir)
                && kafka.stream().allMatch(each -> weir.outcome().compareTo(each.outcome()) > 0);
    }

    /// Returns whether Weir is worse than Kafka in most runs, or alone in having wrong data in any.
    boolean failsOnlyOnWeir(List<Result> weir, List<Result> kafka) {
        var worse =
                weir.stream().filter(each -> isWorse(each, kafka)).map(Result::outcome).toList();
        return worse.size() * 2 > weir.size() || worse.contains(Outcome.WRONG_DATA);
    }
}
