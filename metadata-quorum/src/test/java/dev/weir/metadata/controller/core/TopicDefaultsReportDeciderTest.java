// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.config.ConfigResolver.ResolvedValue;
import dev.weir.metadata.config.ConfigResolver.Source;
import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.TopicCreated;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;

/// Tests how a cluster derives its initial topic defaults from the brokers' configuration files,
/// and how those defaults are resolved.
class TopicDefaultsReportDeciderTest {

    private static final UUID TOPIC = new UUID(1, 2);
    private static final ConfigScope CLUSTER = new ConfigScope.Cluster();
    private static final String RETENTION = "retention.ms";

    private ClusterImage image = ClusterImage.EMPTY;

    @ParameterizedTest
    @CsvSource({
        "retention.ms, -1, -1, , -1",
        "retention.ms, -1, -1, 5000, -1",
        "retention.ms, 5000, 5000, , 604800000",
        "retention.ms, 5000, 5000, 5000, 5000",
        "offsets.retention.ms, 5000, 5000, , 604800000",
        "offsets.retention.ms, 2592000000, 5000, , 2592000000",
        "retention.bytes, 100, 100, , -1",
        "retention.bytes, 100, 300, 200, 300",
        "cleanup.policy, compact, compact, , ''",
        "cleanup.policy, compact, 'delete,compact', compact, compact",
        "message.timestamp.type, LogAppendTime, LogAppendTime, , LogAppendTime",
        "max.message.bytes, 8000000, , , 8000000"
    })
    void initialFilesMergeToSafestValueInAnyOrder(
            String key,
            @Nullable String first,
            @Nullable String second,
            @Nullable String third,
            String expected) {
        var values = Arrays.asList(first, second, third);
        for (int shift = 0; shift < 3; shift++) {
            image = ClusterImage.EMPTY;
            for (int node = 1; node <= 3; node++) {
                var value = values.get((node + shift) % 3);
                register(node);
                report(node, value == null ? Map.of() : Map.of(key, value));
            }
            apply(new TopicCreated(TOPIC, "orders"));

            assertThat(resolve(key, Map.of(key, "1")).value()).isEqualTo(expected);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "segment.bytes, 2147483647, 1073741824",
        "index.interval.bytes, 0, 1024",
        "index.interval.bytes, 2147483647, 16777216",
        "max.message.bytes, 2147483647, 33554432"
    })
    void clampedDefaultIsStoredAsItsEffectiveValueAndStillMatchesTheFile(
            String key, String inFile, String stored) {
        bootstrapCluster(Map.of(key, inFile));

        assertThat(resolve(key, Map.of())).isEqualTo(new ResolvedValue(stored, Source.FILE));
        assertThat(TopicDefaults.isSame(ConfigKeys.key(key).orElseThrow(), inFile, stored))
                .isTrue();
    }

    /// A node restarts with a different retention in its configuration file (Pulsar 14567).
    @Test
    void restartedAndLaterNodesChangeNothing() {
        bootstrapCluster(Map.of(RETENTION, "5000"));
        var initial = image.configs();

        report(2, Map.of(RETENTION, "1"));
        register(4);
        report(4, Map.of());

        assertThat(image.configs()).isEqualTo(initial);
        assertThat(TopicDefaults.unreportedBrokers(image)).isEmpty();
    }

    @Test
    void upgradeSuspendsDefaultRetentionUntilEveryBrokerHasReported() {
        IntStream.rangeClosed(1, 4).forEach(this::register);
        apply(new TopicCreated(TOPIC, "orders"));
        var file = Map.of(RETENTION, "5000", "cleanup.policy", "compact,delete", "segment.ms", "9");

        for (int node = 1; node <= 4; node++) {
            assertThat(resolve(RETENTION, file).value()).isEqualTo("-1");
            assertThat(resolve("cleanup.policy", file).value()).isEqualTo("delete");
            assertThat(resolve("segment.ms", file).value()).isEqualTo("9");
            report(node, file);
        }

        assertThat(resolve(RETENTION, Map.of())).isEqualTo(new ResolvedValue("5000", Source.FILE));
    }

    @Test
    void topicOverridesBrokersOverrideClusterOverridesFiles() {
        bootstrapCluster(Map.of(RETENTION, "4"));
        assertThat(resolve("segment.ms", Map.of()))
                .isEqualTo(new ResolvedValue("604800000", Source.DEFAULT));
        assertThat(resolve(RETENTION, Map.of())).isEqualTo(new ResolvedValue("4", Source.FILE));

        apply(new ConfigSet(CLUSTER, RETENTION, "3"));
        assertThat(resolve(RETENTION, Map.of())).isEqualTo(new ResolvedValue("3", Source.CLUSTER));

        IntStream.rangeClosed(1, 3)
                .forEach(
                        node -> apply(new ConfigSet(new ConfigScope.Broker(node), RETENTION, "2")));
        assertThat(resolve(RETENTION, Map.of())).isEqualTo(new ResolvedValue("2", Source.BROKER));

        apply(new ConfigSet(new ConfigScope.Topic(TOPIC), RETENTION, "1"));
        assertThat(resolve(RETENTION, Map.of())).isEqualTo(new ResolvedValue("1", Source.TOPIC));
    }

    @Test
    void oneBrokerCannotShortenRetention() {
        bootstrapCluster(Map.of(RETENTION, "5000"));

        apply(new ConfigSet(new ConfigScope.Broker(1), RETENTION, "1"));
        assertThat(resolve(RETENTION, Map.of())).isEqualTo(new ResolvedValue("5000", Source.FILE));

        apply(new ConfigSet(new ConfigScope.Broker(2), RETENTION, "-1"));
        assertThat(resolve(RETENTION, Map.of())).isEqualTo(new ResolvedValue("-1", Source.BROKER));
    }

    @Test
    void clientsCannotRemoveOrSetInitialValues() {
        bootstrapCluster(Map.of(RETENTION, "-1"));

        for (var value : List.of(Optional.<String>empty(), Optional.of("1"))) {
            var changes =
                    new TreeMap<>(Map.of(TopicDefaults.storedName(ConfigKeys.RETENTION_MS), value));
            assertThat(
                            AlterConfigsDecider.validate(
                                    CLUSTER, changes, ControllerFixtures.allLive(image)))
                    .isPresent();
        }
    }

    private void bootstrapCluster(Map<String, String> file) {
        for (int node = 1; node <= 3; node++) {
            register(node);
            report(node, file);
        }
        apply(new TopicCreated(TOPIC, "orders"));
    }

    private void register(int node) {
        apply(new BrokerRegistered(ControllerFixtures.registration(node, node, Optional.empty())));
    }

    private void report(int node, Map<String, String> file) {
        var report =
                new ControllerCommand.ReportFileConfigs(
                        node, List.of(1, 2, 3), new TreeMap<>(file), new UUID(9, node));
        image =
                image.with(
                        ((ControllerDecision.Accept)
                                        TopicDefaultsReportDecider.decide(
                                                report, ControllerFixtures.allLive(image)))
                                .records());
    }

    private void apply(MetadataRecord record) {
        image = image.with(List.of(record));
    }

    private ResolvedValue resolve(String key, Map<String, String> ownFile) {
        return new ConfigResolver(image, 1, ownFile)
                .forTopic(ConfigKeys.key(key).orElseThrow(), TOPIC, 3);
    }
}
