// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.client.ClientException;

import io.grpc.Status;

import org.junit.jupiter.api.Test;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests which errors `weir cluster add-voter` retries, and for how long.
class AddVoterCommandTest {

    private static final long MINUTE_NS = TimeUnit.MINUTES.toNanos(1);

    private final ClusterAdminCommands.AddVoter command = new ClusterAdminCommands.AddVoter();
    private final AtomicInteger calls = new AtomicInteger();

    @Test
    void retriesUntilVoterIsReady() throws Exception {
        assertThat(command.retryUntilReady(() -> failOnceWith("VOTER_NOT_READY"), MINUTE_NS))
                .isEqualTo(2);
    }

    @Test
    void doesNotRetryOtherErrors() {
        assertThatThrownBy(
                        () ->
                                command.retryUntilReady(
                                        () -> failOnceWith("VOTER_EXISTS"), MINUTE_NS))
                .isInstanceOf(ClientException.Rejected.class);
        assertThat(calls).hasValue(1);
    }

    @Test
    void failsIfVoterIsNotReadyInTime() {
        assertThatThrownBy(() -> command.retryUntilReady(() -> failOnceWith("VOTER_NOT_READY"), 0))
                .isInstanceOf(ClientException.Rejected.class);
    }

    private int failOnceWith(String firstError) {
        if (calls.incrementAndGet() == 1) {
            throw new ClientException.Rejected(
                    Status.Code.UNAVAILABLE, firstError, "not now", Map.of(), Optional.empty());
        }
        return calls.get();
    }
}
