// SPDX-License-Identifier: Apache-2.0
package dev.weir.kafka;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/// Names of Kafka's message classes.
final class MessageClassNames {

    private MessageClassNames() {}

    /// @param suffix `Request` or `Response`
    static String of(KafkaApi api, String suffix) {
        return "org.apache.kafka.common.message."
                + Arrays.stream(api.name().split("_", -1))
                        .map(word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT))
                        .collect(Collectors.joining())
                + suffix
                + "Data";
    }
}
