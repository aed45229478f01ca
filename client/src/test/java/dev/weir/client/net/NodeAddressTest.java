// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.InsecureChannelCredentials;
import io.grpc.LoadBalancerRegistry;

import org.junit.jupiter.api.Test;

class NodeAddressTest {

    @Test
    void registersTheLoadBalancerThatAShadedJarHasLost() {
        var registry = LoadBalancerRegistry.getDefaultRegistry();
        registry.deregister(registry.getProvider("pick_first"));

        NodeAddress.parse("127.0.0.1:9400").channelBuilder(InsecureChannelCredentials.create());

        assertThat(registry.getProvider("pick_first")).isNotNull();
    }
}
