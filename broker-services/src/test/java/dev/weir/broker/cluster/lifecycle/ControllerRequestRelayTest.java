// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.cluster.lifecycle.core.LifecycleEvent;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.UUID;

/// Tests that [ControllerRequestRelay] buffers events until it is connected to the broker
/// lifecycle.
class ControllerRequestRelayTest {

    private static final UUID FIRST = new UUID(2, 1);
    private static final UUID SECOND = new UUID(2, 2);

    private final ControllerRequestRelay requests = new ControllerRequestRelay();
    private final ArrayList<LifecycleEvent> events = new ArrayList<>();

    @Test
    void buffersDirectoryFailureUntilConnected() {
        requests.directoryFailed(FIRST);

        requests.connect(events::add);
        requests.directoryFailed(SECOND);

        assertThat(events)
                .containsExactly(
                        new LifecycleEvent.DirectoryFailed(FIRST),
                        new LifecycleEvent.DirectoryFailed(SECOND));
    }
}
