// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.kafka.protocol.KafkaApi;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/// Formats API names as in Kafka's documentation, for example `ListOffsets` for `LIST_OFFSETS`.
public final class KafkaApiNames {

    private KafkaApiNames() {}

    public static String of(KafkaApi api) {
        return Arrays.stream(api.name().split("_", -1))
                .map(word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT))
                .collect(Collectors.joining());
    }
}
