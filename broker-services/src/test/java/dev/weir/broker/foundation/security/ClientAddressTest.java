// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

/// Tests the parsing of `X-Forwarded-For`.
class ClientAddressTest {

    @ParameterizedTest
    @CsvSource({
        "'1.1.1.1, 10.0.0.1', 0a000001",
        "10.0.0.1:80, 0a000001",
        "::ffff:10.0.0.1, 0a000001",
        "2001:db8::1, 20010db800000000",
        "[2001:db8::2]:80, 20010db800000000",
        "fe80::1%x, ''",
        "localhost, ''",
        "'1.1.1.1,', ''",
        "[]:, ''"
    })
    void onlyTheNetworkOfTheLastEntryCounts(String header, String key) {
        assertThat(ClientAddress.forwardedClient(List.of("9.9.9.9", header))).isEqualTo(key);
    }
}
