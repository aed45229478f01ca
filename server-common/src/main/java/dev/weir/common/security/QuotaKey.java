// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import dev.weir.common.StableConstants;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/// The kinds of client quota, such as produced bytes per second. As in Kafka, each node enforces a
/// quota separately. Do not rename the constants: the metadata log stores their names.
@StableConstants
public enum QuotaKey {
    /// Produced bytes per second.
    PRODUCER_BYTE_RATE,
    /// Fetched bytes per second.
    CONSUMER_BYTE_RATE,
    /// The time spent on requests, as a percentage of one thread (KIP-124).
    ///
    /// It leaves out waiting for disks and other nodes, TLS, the parsing of gRPC messages, and work
    /// that is done later, such as that of a coordinator.
    REQUEST_PERCENTAGE,
    /// Created or deleted partitions per second (KIP-599).
    CONTROLLER_MUTATION_RATE,

    /// New connections per second from an IP address (KIP-612).
    CONNECTION_CREATION_RATE;

    /// Returns the key with the given [#configName].
    public static Optional<QuotaKey> ofConfigName(String name) {
        return Arrays.stream(values()).filter(key -> key.configName().equals(name)).findFirst();
    }

    /// Returns Kafka's name of the key, such as `producer_byte_rate`.
    public String configName() {
        return name().toLowerCase(Locale.ROOT);
    }

    /// Returns whether the limit is in bytes per second.
    public boolean isByteRate() {
        return this == PRODUCER_BYTE_RATE || this == CONSUMER_BYTE_RATE;
    }
}
