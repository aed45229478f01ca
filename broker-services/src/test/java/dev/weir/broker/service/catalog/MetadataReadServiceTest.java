// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.catalog;

import static dev.weir.broker.foundation.security.TestCallers.ANONYMOUS;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.metadata.TopicMetadata;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.service.admin.ConfigAdminService;
import dev.weir.broker.service.catalog.MetadataView.ConfigOverride;
import dev.weir.common.RemoteLogState;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ConfigRemoved;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.ControllerActivated;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.RemoteLogChanged;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.metadata.record.TopicDeleted;
import dev.weir.metadata.watch.ImageWatchEvent;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Stream;

/// Tests that metadata reads show only what the caller may describe.
class MetadataReadServiceTest {

    private static final UUID OPEN = new UUID(1, 1);
    private static final UUID SECRET = new UUID(1, 2);
    private static final PartitionState STATE =
            PartitionState.builder(List.of(1), List.of(new UUID(2, 1))).build();
    private static final Authorizer HIDE_SECRETS =
            (_, action) -> !action.resource().toString().contains("secret");
    private static final Authorizer DENY_CLUSTER =
            (_, action) -> !(action.resource() instanceof Resource.Cluster);

    private static final List<MetadataRecord> CREATE =
            List.of(
                    new TopicCreated(OPEN, "open"),
                    new PartitionCreated(OPEN, 0, STATE),
                    new TopicCreated(SECRET, "secret"),
                    new PartitionCreated(SECRET, 0, STATE),
                    new ConfigSet(new ConfigScope.Cluster(), "retention.ms", "1"),
                    new ConfigSet(new ConfigScope.Topic(OPEN), "retention.ms", "2"),
                    new ConfigSet(new ConfigScope.Topic(SECRET), "retention.ms", "3"),
                    new ConfigSet(
                            new ConfigScope.Group("secret-group"),
                            "consumer.session.timeout.ms",
                            "50000"));

    private static final ClusterImage ACTIVATED =
            apply(ClusterImage.EMPTY, List.of(new ControllerActivated(1, 1))).image();
    private static final ImageWatchEvent.Delta CREATED = apply(ACTIVATED, CREATE);

    @Test
    void currentPastAndWatchedSnapshotsOmitHiddenTopicsAndTheirConfigs() {
        var reads =
                TestMetadataReads.of(
                        CREATED.image(),
                        HIDE_SECRETS,
                        new ImageWatchEvent.Snapshot(CREATED.image()));
        var views =
                List.of(
                        reads.view(ANONYMOUS),
                        reads.viewAt(ANONYMOUS, 2).toCompletableFuture().join(),
                        watch(reads).poll().orElseThrow().view());

        for (var view : views) {
            assertThat(view.topics()).extracting(TopicMetadata::name).containsExactly("open");
            assertThat(view.configOverrides())
                    .extracting(ConfigOverride::scope)
                    .containsExactlyInAnyOrder("cluster", "topic/open");
            assertThat(view.configuredGroups()).isEmpty();
            assertThat(view.findTopic("secret")).isEmpty();
            assertThat(view.findTopic(SECRET)).isEmpty();
            assertThat(view.isMissing("secret-2")).isFalse();
            assertThat(view.isMissing("open-2")).isTrue();
        }
    }

    @Test
    void watchOmitsCreationChangesAndDeletionOfHiddenTopic() {
        var changed =
                apply(
                        CREATED.image(),
                        List.of(
                                new PartitionCreated(OPEN, 1, STATE),
                                new PartitionCreated(SECRET, 1, STATE),
                                new ConfigRemoved(new ConfigScope.Topic(SECRET), "retention.ms")));
        var deleted =
                apply(changed.image(), List.of(new TopicDeleted(OPEN), new TopicDeleted(SECRET)));
        var watch = watch(TestMetadataReads.of(ACTIVATED, HIDE_SECRETS, CREATED, changed, deleted));

        var changes =
                Stream.generate(() -> watch.poll().orElseThrow().changes().orElseThrow())
                        .limit(3)
                        .toList();

        assertThat(changes.get(0).createdTopics()).hasSize(1);
        assertThat(changes.get(0).configs()).hasSize(2);
        assertThat(changes.get(1).partitions()).hasSize(1);
        assertThat(changes.get(1).configs()).isEmpty();
        assertThat(changes.get(2).deletedTopics()).containsOnlyKeys(OPEN);
        assertThat(changes.toString()).doesNotContain("secret", SECRET.toString());
    }

    @Test
    void watchOmitsCommitsOfRemoteLogs() {
        var first =
                apply(
                        CREATED.image(),
                        List.of(new RemoteLogChanged(OPEN, 0, RemoteLogState.empty(1))));
        var second =
                apply(
                        first.image(),
                        List.of(new RemoteLogChanged(OPEN, 0, RemoteLogState.empty(2))));
        var mixed =
                apply(
                        second.image(),
                        List.of(
                                new RemoteLogChanged(OPEN, 0, RemoteLogState.empty(3)),
                                new ConfigRemoved(new ConfigScope.Topic(OPEN), "retention.ms")));
        var watch =
                watch(TestMetadataReads.of(CREATED.image(), HIDE_SECRETS, first, second, mixed));

        assertThat(watch.poll().orElseThrow().changes().orElseThrow().configs()).hasSize(1);
        assertThat(watch.poll()).isEmpty();
    }

    @Test
    void onlyHistoryWatchesAndClusterConfigsNeedPermissionOnCluster() {
        var reads = TestMetadataReads.of(CREATED.image(), DENY_CLUSTER);

        assertThat(reads.view(ANONYMOUS).topics()).hasSize(2);
        assertThat(reads.view(ANONYMOUS).configOverrides())
                .extracting(ConfigOverride::scope)
                .hasSize(3)
                .doesNotContain("cluster");
        assertThat(reason(() -> reads.viewAt(ANONYMOUS, 1))).isEqualTo(ErrorReason.ACL_DENIED);
        assertThat(reason(() -> watch(reads))).isEqualTo(ErrorReason.ACL_DENIED);
    }

    @Test
    void describingConfigsOfUnknownBrokerFails() {
        var view = TestMetadataReads.of(ACTIVATED, Authorizer.ALLOW_ALL).view(ANONYMOUS);

        assertThat(reason(() -> view.configs(new ConfigAdminService.Scope.Broker(9))))
                .isEqualTo(ErrorReason.UNKNOWN_BROKER);
    }

    private static MetadataReadService.Watch watch(MetadataReadService reads) {
        return reads.watch(ANONYMOUS, OptionalLong.empty(), () -> {});
    }

    private static ErrorReason reason(ThrowingCallable call) {
        return catchThrowableOfType(ApiException.class, call).error().reason();
    }

    private static ImageWatchEvent.Delta apply(ClusterImage image, List<MetadataRecord> records) {
        var batch = new MetadataBatch(1, image.offset(), records, Optional.empty());
        var applied = (ApplyResult.Applied) image.apply(batch, 1, image.offset() + 1);
        return new ImageWatchEvent.Delta(applied.image(), applied.delta());
    }
}
