// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import static dev.weir.broker.operations.diagnostics.status.ResourceOwnerMonitor.REPORTED_POINTS;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.ResourceUsageRegistry;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.foundation.problem.core.Severity;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.limits.ResourceUsage;

import org.junit.jupiter.api.Test;

import java.util.Optional;

/// Tests when the cluster's health report warns that a user or client has reached its memory limit,
/// and that the warning names the right user or client.
class ResourceOwnerMonitorTest {

    private static final ResourceOwner ALICE = ResourceOwner.user("alice");

    private final FairShare share = new FairShare(1_000);
    private final MemoryBudget requests = new MemoryBudget(1_000).forOwner(ALICE);
    private final ResourceOwnerMonitor monitor;

    ResourceOwnerMonitorTest() {
        var resources = new ResourceUsageRegistry();
        resources.register(() -> ResourceUsage.of("consumer-groups", share));
        resources.registerBudget("produce-requests", requests);
        monitor = new ResourceOwnerMonitor(resources);
    }

    private void fill(ResourceOwner owner) {
        while (share.admits(owner, 10)) {
            share.add(owner, 10);
        }
    }

    private Optional<String> messageAfter(int samples) {
        for (int i = 0; i < samples; i++) {
            monitor.sample();
        }
        return monitor.problem().map(NodeProblem::message);
    }

    @Test
    void namesOnlyTheRefusedUserUntilItHasShrunk() {
        share.add(ResourceOwner.user("bob"), 50);
        fill(ALICE);

        assertThat(messageAfter(0))
                .contains("memory is at its limit for user \"alice\", with 76% of consumer-groups");
        assertThat(monitor.problem().orElseThrow().severity()).isEqualTo(Severity.DEGRADED);

        share.add(ALICE, -200);
        assertThat(messageAfter(0)).isEmpty();
    }

    @Test
    void namesAUserThatHoldsABudgetWithoutProgress() {
        requests.charge(800);

        assertThat(messageAfter(REPORTED_POINTS - 1)).isEmpty();
        assertThat(messageAfter(1).orElseThrow()).endsWith("with 80% of produce-requests");

        requests.release(800);
        assertThat(messageAfter(2)).isPresent();
        assertThat(messageAfter(1)).isEmpty();
    }

    @Test
    void ignoresABudgetThatIsFullOnlyNowAndThen() {
        for (int i = 0; i < 20; i++) {
            requests.charge(800);
            assertThat(messageAfter(2)).isEmpty();
            requests.release(800);
            assertThat(messageAfter(1)).isEmpty();
        }
    }

    @Test
    void ignoresBackpressureUntilAnotherUserWaits() {
        requests.charge(800);
        assertThat(messageAfterProgress(4 * REPORTED_POINTS)).isEmpty();

        var bob = requests.forOwner(ResourceOwner.user("bob"));
        bob.charge(5_000);
        bob.await(5_000, () -> {});
        requests.charge(6_000);
        assertThat(messageAfterProgress(REPORTED_POINTS).orElseThrow()).contains("alice");
    }

    @Test
    void namesAUserThatIsRefused() {
        requests.charge(500);

        for (int i = 0; i < REPORTED_POINTS; i++) {
            assertThat(requests.tryAcquireWithinShare(400)).isFalse();
            monitor.sample();
        }

        assertThat(messageAfter(0).orElseThrow()).endsWith("with 50% of produce-requests");
    }

    private Optional<String> messageAfterProgress(int samples) {
        for (int i = 0; i < samples; i++) {
            requests.release(100);
            requests.charge(100);
            monitor.sample();
        }
        return messageAfter(0);
    }

    @Test
    void namesTheClientIdOfAnAddressWithoutControlCharacters() {
        fill(ResourceOwner.address("10.0.0.7", "a\nb"));

        assertThat(messageAfter(REPORTED_POINTS).orElseThrow())
                .contains("client \"a", "b\" at 10.0.0.7, with 75%")
                .doesNotContain("\n", "address");
    }

    @Test
    void namesTheAddressOfManyClientIds() {
        for (int i = 0; i < 80; i++) {
            share.add(ResourceOwner.address("10.0.0.7", "client-" + i), 10);
        }

        assertThat(messageAfter(REPORTED_POINTS).orElseThrow())
                .endsWith("for address 10.0.0.7, with 80% of consumer-groups");
    }
}
