// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.peertls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.Endpoint;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

class PeerTlsMonitorTest {
    private static final Endpoint WORKING = new Endpoint("a", 1);
    private static final Endpoint SUSPECT = new Endpoint("b", 1);

    private final Map<Endpoint, String> causes = new ConcurrentHashMap<>();
    private final Collection<Endpoint> probed = new ConcurrentLinkedQueue<>();
    private final List<PeerTlsMonitor.Target> targets =
            new ArrayList<>(
                    List.of(
                            new PeerTlsMonitor.Target("node 2", WORKING, false),
                            new PeerTlsMonitor.Target("node 3", SUSPECT, true)));
    private final PeerTlsMonitor monitor =
            new PeerTlsMonitor(
                    address -> {
                        probed.add(address);
                        return Optional.ofNullable(causes.get(address));
                    },
                    () -> targets);

    @Test
    void probesWorkingPeerOncePerMinuteAndFailingPeerUntilItWorks() {
        assertThat(refresh(0)).containsOnly(WORKING, SUSPECT);
        causes.put(WORKING, "its certificate has expired");
        assertThat(refresh(59_999)).containsOnly(SUSPECT);
        assertThat(monitor.problem()).isEmpty();

        assertThat(refresh(60_000)).containsOnly(WORKING, SUSPECT);
        assertThat(monitor.failure())
                .contains("TLS prevents connections to node 2 at a:1: its certificate has expired");

        causes.clear();
        assertThat(refresh(60_001)).containsOnly(WORKING, SUSPECT);
        assertThat(monitor.problem()).isEmpty();
    }

    @Test
    void forgetsFailureOfRemovedPeer() {
        causes.put(SUSPECT, "it does not accept TLS");
        refresh(0);
        assertThat(monitor.problem()).isPresent();

        targets.removeLast();
        refresh(1);

        assertThat(monitor.problem()).isEmpty();
    }

    private List<Endpoint> refresh(long nowMs) {
        probed.clear();
        monitor.refresh(nowMs);
        return List.copyOf(probed);
    }
}
