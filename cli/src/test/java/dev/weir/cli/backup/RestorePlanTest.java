// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.cli.backup.core.TopicBackup;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

/// Tests that `weir backup restore` distinguishes a topic that it created from a topic of the same
/// name that another client created, by comparing the partition count and configuration.
class RestorePlanTest {
    @Test
    void topicOfAnotherClientIsNotPrepared() {
        var backup =
                new TopicBackup(
                        "orders",
                        "id",
                        1,
                        0,
                        false,
                        1,
                        Map.of(),
                        Map.of(),
                        List.of(PartitionBackup.empty(0)),
                        Map.of());
        var topic =
                new RestorePlan.Topic(
                        new VerifiedTopic(backup, 1, 100, 100, 100, 0),
                        RestorePlan.Action.CREATE,
                        1,
                        Map.of("retention.ms", "5"));

        assertThat(topic.isPrepared(1, topic.temporaryConfigs())).isTrue();
        assertThat(topic.isPrepared(2, topic.temporaryConfigs())).isFalse();
        assertThat(topic.isPrepared(1, Map.of("retention.ms", "-1"))).isFalse();
    }
}
