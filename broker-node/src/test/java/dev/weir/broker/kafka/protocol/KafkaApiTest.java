// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.message.ApiMessageType;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Checks the version ranges and header versions of each [KafkaApi] against Kafka's message
/// definitions.
class KafkaApiTest {

    @ParameterizedTest
    @EnumSource
    void versionRangesMatchKafkaMessageTypes(KafkaApi api) {
        var type = ApiMessageType.fromApiKey(api.key());

        assertThat(type.name()).isEqualTo(api.name());
        assertThat(api.minVersion()).isEqualTo(type.lowestSupportedVersion());
        assertThat(api.maxVersion()).isLessThanOrEqualTo(type.highestSupportedVersion(true));
        for (short version = api.minVersion(); version <= api.maxVersion(); version++) {
            assertThat(api.requestHeaderVersion(version))
                    .isEqualTo(type.requestHeaderVersion(version));
            assertThat(api.responseHeaderVersion(version))
                    .isEqualTo(type.responseHeaderVersion(version));
        }
    }
}
