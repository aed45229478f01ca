// SPDX-License-Identifier: Apache-2.0
package dev.weir.outbound;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the syntax of the proxy variables. It opens no connections.
class ProxySettingsTest {

    /// https://github.com/aws/aws-sdk-java-v2/issues/5573
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    .svc                 | minio.ns.svc       | true
                    corp.example         | s3.corp.example    | true
                    .corp.example        | corp.example       | true
                    *.Corp.example       | S3.corp.example.   | true
                    corp.example         | notcorp.example    | false
                    a.test, b.test c.test | c.test            | true
                    *                    | any.test           | true
                    a.test:9000          | a.test             | true
                    a.test:443           | a.test             | false
                    10.0.0.0/8           | 10.255.0.1         | true
                    10.0.0.0/9           | 10.128.0.1         | false
                    10.0.0.0/8           | 10.a.test          | false
                    0.0.0.0/0            | 192.0.2.1          | true
                    10.0.0.0/99          | 10.0.0.0           | false
                    192.0.2.1            | 192.0.2.1          | true
                    2.1                  | 192.0.2.1          | false
                    fd00::/8             | [fd12::1]          | true
                    fd00::/8             | 253.0.0.1          | false
                    fd00:0::1            | [fd00::1]          | true
                    [fd00::1]:9000       | [fd00::1]          | true
                    <local>,,.           | a.test             | false
                    ''                   | localhost          | true
                    ''                   | 127.0.0.2          | true
                    ''                   | [::1]              | true
                    """)
    void matchesHostsWithNoProxy(String list, String host, boolean isDirect) {
        assertThat(new NoProxyList(list).contains(host, 9000)).isEqualTo(isDirect);
    }

    @ParameterizedTest
    @CsvSource({
        "http://proxy.test:3128/,proxy.test:3128",
        "my_proxy:3128,my_proxy:3128",
        "HTTP://[fd00::1],[fd00::1]:80",
        "http://user:hunter2@/#@proxy.test:1,proxy.test:1"
    })
    void parsesProxy(String value, String address) throws OutboundConfigException {
        assertThat(ForwardProxy.parse("HTTPS_PROXY", value))
                .hasToString("the proxy " + address + " of HTTPS_PROXY");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "socks5://user:hunter2@proxy.test",
                "https://user:hunter2@proxy.test",
                "http://user:hunter2%@proxy.test",
                "http://user:hunter2@proxy.test:70000",
                "http://user:hunter2"
            })
    void rejectsProxyWithoutQuotingIt(String value) {
        assertThatThrownBy(() -> ForwardProxy.parse("HTTPS_PROXY", value))
                .hasMessageContaining("HTTPS_PROXY must be")
                .hasMessageNotContaining("hunter2")
                .hasNoCause();
    }
}
