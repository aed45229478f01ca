// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import static dev.weir.broker.TestTransactionalProducer.CALLER;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.TestShareMember;
import dev.weir.broker.service.group.share.core.ShareEvent;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/// Tests a node without `share.groups.enable`, which is the default.
class DisabledShareGroupsTest {

    @SharedCluster private static TestNode node;

    @Test
    void listsNothingAndRejectsRequestsWithTheNameOfTheSetting() {
        var services = TestShareMember.servicesOf(node.node());
        var join =
                new ShareEvent.Heartbeat(
                        "m", 0, "", "", "", Optional.of(new TreeSet<>(Set.of("t"))));

        assertThat(services.members().isEnabled()).isFalse();
        assertThat(services.admin().list(CALLER).join()).isEmpty();
        assertThatThrownBy(() -> services.members().openSession("g", "m", false, CALLER))
                .hasMessageContaining("share.groups.enable=true");
        List<CompletableFuture<?>> calls =
                List.of(
                        services.members().heartbeat("g", join, CALLER),
                        services.admin().describe("g", false, CALLER),
                        services.admin().resetOffsets("g", List.of(), CALLER),
                        services.admin().deleteOffsets("g", List.of("t"), CALLER),
                        services.deadLetters().resend("g", 0, List.of(), CALLER));
        for (var call : calls) {
            assertThatThrownBy(call::join).hasMessageContaining("share.groups.enable=true");
        }
    }
}
