// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.ConsumeStart;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.client.ConfigResource;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests the errors that members get when their group's filter changes. A single node has only one
/// metadata image, so they do not depend on timing.
class GroupFilterErrorsTest {

    @Test
    void removalOfFilterEndsBothKindsOfStream(@TempDir Path directory) throws InterruptedException {
        try (var node = TestCluster.singleNode(directory);
                var local = WeirClient.connect("127.0.0.1:" + node.node().port())) {
            var admin = local.admin();
            var group = new ConfigResource.Group("removed");
            admin.createTopic(new NewTopic("removed", 1, 1, Map.of()));
            admin.alterConfigs(group, Map.of("filter", "value.n == 1"), List.of());
            var join = TestGroupMember.of("removed", "removed").setAppliedFilter("value.n == 1");
            var member = new TestGroupMember(node.channel(), join.build());
            member.awaitPartitions(1);
            var start =
                    ConsumeStart.newBuilder()
                            .setGroup("removed")
                            .setSubscription(join.getSubscription());
            var stream = new TestConsumeStream(node.channel(), start.build());
            await().until(() -> admin.describeGroup("removed").getMembersCount() == 2);

            admin.alterConfigs(group, Map.of(), List.of("filter"));

            assertThat(member.awaitError()).isEqualTo(ErrorReason.GROUP_FILTER_MISMATCH);
            assertThat(stream.next()).isEqualTo(ErrorReason.GROUP_FILTER_CHANGED);
        }
    }
}
