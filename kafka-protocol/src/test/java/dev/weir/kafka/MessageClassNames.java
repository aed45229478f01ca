// SPDX-License-Identifier: Apache-2.0
package dev.weir.kafka;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/// Derives the names of Kafka's generated message classes.
final class MessageClassNames {

    private MessageClassNames() {}

    /// Returns the fully qualified name of the request or response class of `api`.
    ///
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
