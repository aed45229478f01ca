// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.kafka.KafkaApi;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/// Requests as Kafka's own documentation names them.
final class KafkaApiNames {

    private KafkaApiNames() {}

    static String of(KafkaApi api) {
        return Arrays.stream(api.name().split("_", -1))
                .map(word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT))
                .collect(Collectors.joining());
    }
}
