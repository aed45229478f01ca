// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.AdminServiceGrpc;

import io.grpc.inprocess.InProcessChannelBuilder;

import org.junit.jupiter.api.Test;

import java.lang.management.ManagementFactory;
import java.util.List;

class JsonGrpcBridgeTest {

    /// Each of these takes minutes, or the whole stack, in a parser without limits.
    private static final List<String> VALUES =
            List.of(
                    "1e536870000",
                    "\"1e536870000\"",
                    "\"1e-536870000\"",
                    "\"" + "9".repeat(2_000_000) + "\"",
                    "[".repeat(500_000) + "]".repeat(500_000));

    @Test
    void rejectsHugeNumbersAndDeepNestingWithLittleWork() {
        var service = new AdminServiceGrpc.AdminServiceImplBase() {};
        var bridge = new JsonGrpcBridge(List.of(service.bindService()));
        var channel = InProcessChannelBuilder.forName("never-called").build();
        var threads = ManagementFactory.getThreadMXBean();
        long startNs = threads.getCurrentThreadCpuTime();
        try {
            for (var value : VALUES) {
                var body = "{\"partitions\": " + value + "}";
                assertThat(bridge.call("weir.v1.AdminService/CreateTopic", body, channel).status())
                        .isEqualTo(400);
            }
        } finally {
            channel.shutdownNow();
        }
        assertThat((threads.getCurrentThreadCpuTime() - startNs) / 1e9).isLessThan(10);
    }
}
