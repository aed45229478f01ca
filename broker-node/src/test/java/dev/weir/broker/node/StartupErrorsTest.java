// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.tls.TlsException;

import org.junit.jupiter.api.Test;

import java.nio.file.AccessDeniedException;

/// Tests the advice in the error message of a node that fails to start.
class StartupErrorsTest {
    @Test
    void unreadableKeyIsNotBlamedOnTheDataDirectories() {
        var failure = new TlsException("cannot read tls.key", new AccessDeniedException("tls.key"));

        assertThat(StartupErrors.explain(failure))
                .isInstanceOf(BrokerStartException.class)
                .hasMessage("cannot read tls.key");
    }
}
