// SPDX-License-Identifier: Apache-2.0
package dev.weir.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;

/// Tests that [FreePorts] assigns a port only once.
class FreePortsTest {

    @Test
    void rangesDoNotOverlapAndTheirBlocksStayLeased() {
        var ports = new ArrayList<Integer>();
        for (int i = 0; i < 150; i++) {
            int first = FreePorts.consecutive(5);
            for (int port = first; port < first + 5; port++) {
                ports.add(port);
            }
        }

        assertThat(ports).doesNotHaveDuplicates().allMatch(port -> port > 10_000 && port < 20_000);
        for (int port : ports) {
            int leasePort = port - port % 500;
            assertThatThrownBy(
                            () ->
                                    new ServerSocket(leasePort, 1, InetAddress.getLoopbackAddress())
                                            .close())
                    .isInstanceOf(BindException.class);
        }
    }
}
