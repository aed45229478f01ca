// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.FutureTask;

/// Tests the validation, levels and defaults of configuration keys.
class ConfigKeysTest {

    private static final UUID TOPIC = new UUID(1, 2);
    private static final ConfigScope.Topic TOPIC_SCOPE = new ConfigScope.Topic(TOPIC);
    private static final ClusterImage IMAGE =
            ClusterImage.EMPTY.with(List.of(new TopicCreated(TOPIC, "orders")));
    private static final ConfigScope CLUSTER = new ConfigScope.Cluster();

    @Test
    void everyDefaultValueIsValid() {
        for (var key : ConfigKeys.all()) {
            if (!key.isDefaultDerived()) {
                assertThat(key.validate(key.defaultText())).as(key.name()).isEmpty();
            }
            assertThat(key.doc()).as(key.name()).endsWith(".");
            assertThat(ConfigKeys.key(key.name())).contains(key);
        }
    }

    @Test
    void rejectsInvalidValues() {
        assertThat(ConfigKeys.validate(TOPIC_SCOPE, "segment.bytes", "1048576")).isEmpty();
        assertThat(ConfigKeys.validate(TOPIC_SCOPE, "segment.bytes", "1048575")).isPresent();
        assertThat(ConfigKeys.validate(TOPIC_SCOPE, "segment.bytes", "1e9")).isPresent();
        assertThat(ConfigKeys.validate(TOPIC_SCOPE, "segment.bytes", "")).isPresent();
        assertThat(ConfigKeys.validate(TOPIC_SCOPE, "durability", "fsync")).isEmpty();
        assertThat(ConfigKeys.validate(TOPIC_SCOPE, "durability", "Fsync").orElseThrow())
                .contains("one of fsync, replicated");
        assertThat(ConfigKeys.validate(TOPIC_SCOPE, "min.insync.replicas", "0")).isPresent();
    }

    @Test
    void rejectsUnknownKeysAndSanitizesThem() {
        assertThat(ConfigKeys.validate(TOPIC_SCOPE, "no\u001bkey\n", "1").orElseThrow())
                .contains("'no?key?'");
        assertThat(ConfigKeys.validate(TOPIC_SCOPE, "k".repeat(500), "1").orElseThrow().length())
                .isLessThan(150);
        assertThat(ConfigKeys.validate(TOPIC_SCOPE, "flush.everything", "1")).isPresent();
    }

    @Test
    void rejectsANumberThatIsPaddedBeyondTheLengthOfALong() {
        assertThat(ConfigKeys.validate(TOPIC_SCOPE, "retention.ms", "0".repeat(19) + "1"))
                .isEmpty();
        assertThat(ConfigKeys.validate(TOPIC_SCOPE, "retention.ms", "0".repeat(20) + "1"))
                .isPresent();
    }

    @Test
    void rejectsKeyAtUnsupportedLevel() {
        assertThat(ConfigKeys.validate(new ConfigScope.Broker(1), "durability", "fsync"))
                .isPresent();
        assertThat(ConfigKeys.validate(new ConfigScope.Broker(1), "segment.ms", "5")).isEmpty();
        assertThat(ConfigKeys.validate(ConfigKey.Level.FILE, "durability", "fsync")).isPresent();
    }

    @Test
    void minInsyncDefaultsToMajorityAndIsCappedAtReplicationFactor() {
        // Given
        var set = new ConfigSet(TOPIC_SCOPE, "min.insync.replicas", "5");
        var configs = IMAGE.with(List.of(set)).configs();
        var unset = IMAGE.configs();

        // When, Then
        assertThat(TopicReplicationConfig.minInsyncReplicas(unset, TOPIC, 1)).isEqualTo(1);
        assertThat(TopicReplicationConfig.minInsyncReplicas(unset, TOPIC, 2)).isEqualTo(2);
        assertThat(TopicReplicationConfig.minInsyncReplicas(unset, TOPIC, 3)).isEqualTo(2);
        assertThat(TopicReplicationConfig.minInsyncReplicas(configs, TOPIC, 3)).isEqualTo(3);
        assertThat(
                        new ConfigResolver(IMAGE, 1, Map.of())
                                .forTopic(ConfigKeys.MIN_INSYNC_REPLICAS, TOPIC, 3)
                                .value())
                .isEqualTo("2");
    }

    @Test
    void durabilityDefaultsToFsync() {
        var relaxed = IMAGE.with(List.of(new ConfigSet(CLUSTER, "durability", "replicated")));
        var again = relaxed.with(List.of(new ConfigSet(TOPIC_SCOPE, "durability", "fsync")));

        assertThat(TopicReplicationConfig.isFsync(IMAGE.configs(), TOPIC)).isTrue();
        assertThat(TopicReplicationConfig.isFsync(relaxed.configs(), TOPIC)).isFalse();
        assertThat(TopicReplicationConfig.isFsync(again.configs(), TOPIC)).isTrue();
    }

    @Test
    void validatesTheLongestReplicaListOnASmallStack() throws Exception {
        var replicas = "0:1" + ",0:1".repeat(1_000);
        var task =
                new FutureTask<>(
                        () ->
                                ConfigKeys.validate(
                                        TOPIC_SCOPE,
                                        "leader.replication.throttled.replicas",
                                        replicas));

        Thread.ofPlatform().stackSize(160 << 10).start(task);

        assertThat(task.get()).isEmpty();
    }

    @Test
    void acceptsIgnoredKafkaConfigsUnlessValueIsUnsupported() {
        assertThat(ConfigKeys.validate(TOPIC_SCOPE, "segment.jitter.ms", "5")).isEmpty();
        assertThat(ConfigKeys.validate(TOPIC_SCOPE, "min.cleanable.dirty.ratio", "0.01")).isEmpty();
        assertThat(ConfigKeys.validate(TOPIC_SCOPE, "min.cleanable.dirty.ratio", "2")).isPresent();
        assertThat(
                        ConfigKeys.validate(
                                TOPIC_SCOPE, "leader.replication.throttled.replicas", "0:1,1:2"))
                .isEmpty();

        assertThat(ConfigKeys.validate(TOPIC_SCOPE, "unclean.leader.election.enable", "true"))
                .isPresent();
        assertThat(ConfigKeys.validate(TOPIC_SCOPE, "message.timestamp.type", "NoTime"))
                .isPresent();
        assertThat(ConfigKeys.ignored())
                .allSatisfy(key -> assertThat(key.validate(key.defaultText())).isEmpty())
                .noneMatch(key -> ConfigKeys.all().contains(key));
    }
}
