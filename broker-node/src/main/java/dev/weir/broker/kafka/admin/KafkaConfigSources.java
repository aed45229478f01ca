// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.metadata.config.ConfigResolver.Source;

/// Where values come from, in Kafka's numbers. Stateless.
final class KafkaConfigSources {

    private KafkaConfigSources() {}

    static byte of(Source source) {
        return switch (source) {
            case TOPIC -> 1;
            case BROKER -> 2;
            case CLUSTER -> 3;
            case FILE -> 4;
            case DEFAULT -> 5;
            case GROUP -> 8;
        };
    }
}
