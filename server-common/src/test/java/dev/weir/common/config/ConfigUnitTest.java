// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests parsing and formatting configuration values with time and size units.
class ConfigUnitTest {

    @ParameterizedTest
    @CsvSource({
        "retention.ms, 7d, 604800000",
        "retention.ms, 90d, 7776000000",
        "retention.ms, 12h, 43200000",
        "retention.ms, 30m, 1800000",
        "retention.ms, 5s, 5000",
        "retention.ms, 168ms, 168",
        "retention.ms, -1, -1",
        "retention.bytes, 10GiB, 10737418240",
        "retention.bytes, 512B, 512",
        "log.scrub.bytes.per.second, 4MiB, 4194304",
        "replica.catchup.bytes.per.second, 20MB, 20000000",
        "replica.catchup.bytes.per.second, unlimited, 9223372036854775807",
        "leader.replication.throttled.rate, 500kB, 500000",
        "leader.replication.throttled.rate, 500KB, 500000",
        "leader.imbalance.check.interval.seconds, 5m, 300",
        "cleanup.policy, 7d, 7d"
    })
    void convertsToTheBaseUnitOfTheKey(String key, String text, String expected) {
        assertThat(ConfigUnit.normalize(key, text)).isEqualTo(expected);
    }

    /// A retention value with a unit overflows 64 bits (InfluxDB 2762).
    @ParameterizedTest
    @CsvSource({
        "retention.ms, 1M, m (minutes)",
        "retention.ms, 1y, followed by",
        "retention.ms, 1.5h, whole number",
        "retention.ms, 1h30m, followed by",
        "retention.ms, -1d, followed by",
        "retention.ms, 7 d, followed by",
        "retention.ms, 10GiB, followed by",
        "retention.ms, '', followed by",
        "retention.bytes, 10GB, GiB",
        "retention.bytes, 10m, MiB",
        "retention.ms, 106751991168d, too large",
        "retention.bytes, 16777216TiB, too large",
        "retention.ms, 99999999999999999999d, too large",
        "leader.imbalance.check.interval.seconds, 1500ms, whole number of seconds"
    })
    void rejectsAmbiguousAndOverflowingValues(String key, String text, String reason) {
        assertThatThrownBy(() -> ConfigUnit.normalize(key, text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(reason);
    }

    @ParameterizedTest
    @CsvSource({
        "retention.ms, 604800000, 604800000 = 7d", "retention.ms, 129600000, 129600000 = 36h",
                "retention.ms, 168, 168",
        "retention.ms, -1, -1 = unlimited", "retention.ms, 0, 0",
                "max.message.bytes, 1048588, 1048588 = ~1.0MiB",
        "segment.bytes, 268435456, 268435456 = 256MiB", "min.insync.replicas, 2, 2",
                "replica.reassignment.min.free.bytes, -1, -1 = automatic"
    })
    void describesAValueWithItsReadableForm(String key, String value, String expected) {
        assertThat(ConfigUnit.describe(key, value)).isEqualTo(expected);
    }

    @Test
    void formatsEverySizeWithAUnit() {
        assertThat(ConfigUnit.BYTES.format(0)).isEqualTo("0B");
        assertThat(ConfigUnit.BYTES.format(1536)).isEqualTo("~1.5KiB");
    }
}
