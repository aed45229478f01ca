// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

class InitialNodeDefaultsTest {
    private final Map<String, String> environment =
            new HashMap<>(
                    Map.of(
                            "HOSTNAME", "weir-1",
                            "WEIR_CLUSTER_ID", new UUID(1, 1).toString(),
                            "WEIR_CLUSTER_INITIAL_NODES",
                                    "10@weir-10.example:7000,1@weir-1.example,3@[fd00::3]",
                            "WEIR_DATA_DIR", "data",
                            "WEIR_TLS_DIR", "tls"));

    private BrokerConfig load() {
        return BrokerConfig.load(null, environment, Map.of());
    }

    @Test
    void derivesIdAndAddressesFromTheHostName() {
        var config = load();

        assertThat(config.nodeId()).isOne();
        assertThat(
                        List.of(
                                config.listenAddress(),
                                config.quorumListenAddress(),
                                config.internalListenAddress()))
                .hasToString("[0.0.0.0:9400, 0.0.0.0:9401, 0.0.0.0:9402]");
        assertThat(
                        List.of(
                                config.advertisedAddress(),
                                config.quorumAdvertisedAddress(),
                                config.internalAdvertisedAddress()))
                .hasToString("[weir-1.example:9400, weir-1.example:9401, weir-1.example:9402]");
        assertThat(config.get(BrokerConfigKey.DEFAULT_REPLICATION_FACTOR)).isEqualTo(3);
    }

    @Test
    void keepsExplicitValues() {
        environment.put("WEIR_NODE_ID", "10");
        environment.put("WEIR_ADVERTISED_ADDRESS", "localhost:9410");

        assertThat(load().advertisedAddress()).hasToString("localhost:9410");
        assertThat(load().internalListenAddress()).hasToString("0.0.0.0:7000");
    }

    @Test
    void addedNodeDerivesItsAddressesFromTheInternalOne() {
        environment.put("WEIR_NODE_ID", "4");
        environment.put("WEIR_INTERNAL_ADVERTISED_ADDRESS", "weir-4:9402");

        assertThat(load().advertisedAddress()).hasToString("weir-4:9400");
    }

    @Test
    void soleInitialNodeStartsItsOwnQuorumUnlessItKnowsAnotherNode() {
        environment.put("WEIR_CLUSTER_INITIAL_NODES", "1@weir-1");
        assertThat(load().startsOwnQuorum()).isTrue();

        environment.put("WEIR_CLUSTER_BOOTSTRAP", "weir-2:9402");
        assertThat(load().startsOwnQuorum()).isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "HOSTNAME | weir | matches 0 entries",
                "WEIR_TLS_DIR | '' | tls.dir is not set",
                "WEIR_CLUSTER_INITIAL_NODES | a,b,c | needs a node id",
                "WEIR_CLUSTER_INITIAL_NODES | 0@a | at least 1",
                "WEIR_CLUSTER_INITIAL_NODES | 1@a,1@b | node 1 is listed twice",
                "WEIR_CLUSTER_INITIAL_NODES | 1@a,2@a:9402 | a:9402 is listed twice"
            })
    void rejectsInvalidConfiguration(String variable, String value, String message) {
        environment.put(variable, value);

        assertThatThrownBy(this::load)
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(message);
    }
}
