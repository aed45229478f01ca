// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.common.RemoteLogState;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.QuotaKey;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.MetadataHistoryEntry;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataChangeAuthor;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.RemoteLogChanged;
import dev.weir.metadata.record.SecurityRecord;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.metadata.record.TopicDeleted;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.IntStream;

/// Tests the text that [ChangeDescription] produces for entries of the metadata history.
class ChangeDescriptionTest {

    private static final MetadataChangeAuthor ADMIN =
            new MetadataChangeAuthor("admin", "10.0.9.14", "grpc");

    private final ClusterImage before = new PartitionScenario().facts().image();

    private ChangeDescription describe(
            Optional<MetadataChangeAuthor> author, MetadataRecord... records) {
        var batch = new MetadataBatch(1, 1, List.of(records), author);
        return ChangeDescription.of(
                        new MetadataHistoryEntry(
                                8, 1_000, batch, before, before.with(List.of(records))))
                .orElseThrow();
    }

    @Test
    void describesTopicDeletionWithAuthorAndSize() {
        var description = describe(Optional.of(ADMIN), new TopicDeleted(PartitionScenario.TOPIC));

        assertThat(description.text()).isEqualTo("admin deleted topic t");
        assertThat(description.detail()).isEqualTo("It had 1 partition, 3 replicas.");
        assertThat(description.topics()).containsExactly("t");
    }

    @Test
    void omitsCommitsOfRemoteLogs() {
        List<MetadataRecord> records =
                List.of(new RemoteLogChanged(PartitionScenario.TOPIC, 0, RemoteLogState.empty(1)));
        var entry =
                new MetadataHistoryEntry(
                        8, 1_000, new MetadataBatch(1, 1, records), before, before.with(records));

        assertThat(ChangeDescription.of(entry)).isEmpty();
    }

    @Test
    void namesEveryVisibleTopicOfASharedBatch() {
        var state = before.topics().topic("t").orElseThrow().partitions().getFirst();
        var creations = new ArrayList<MetadataRecord>();
        var deletions = new ArrayList<MetadataRecord>();
        for (var name : List.of("a", "hidden", "b")) {
            var id = new UUID(7, name.hashCode());
            creations.addAll(
                    List.of(new TopicCreated(id, name), new PartitionCreated(id, 0, state)));
            deletions.add(new TopicDeleted(id));
        }

        assertThat(visibleText(before, creations)).isEqualTo("admin created topics a, b");
        assertThat(visibleText(before.with(creations), deletions))
                .isEqualTo("admin deleted topics a, b");
    }

    private static String visibleText(ClusterImage image, List<MetadataRecord> records) {
        var batch = new MetadataBatch(1, 1, records, Optional.of(ADMIN));
        var entry = new MetadataHistoryEntry(8, 1_000, batch, image, image.with(records));
        return ChangeDescription.of(
                        entry, new Visibility(name -> !name.equals("hidden"), _ -> true))
                .orElseThrow()
                .text();
    }

    @Test
    void distinguishesSuperUserFromUsersWithSimilarNames() {
        assertThat(deletionBy("admin", MetadataChangeAuthor.Kind.SUPER_USER))
                .isEqualTo("Super user admin deleted topic t");
        assertThat(deletionBy("admin", MetadataChangeAuthor.Kind.USER))
                .isEqualTo("admin deleted topic t");
        assertThat(deletionBy("Super user admin", MetadataChangeAuthor.Kind.USER))
                .isEqualTo("'Super user admin' deleted topic t");
    }

    private String deletionBy(String name, MetadataChangeAuthor.Kind kind) {
        var author = new MetadataChangeAuthor(name, "10.0.9.14", "grpc", kind);
        return describe(Optional.of(author), new TopicDeleted(PartitionScenario.TOPIC)).text();
    }

    @Test
    void identifiesAnonymousAuthorByAddress() {
        var anonymous = new MetadataChangeAuthor("anonymous", "10.0.9.14", "console");

        assertThat(
                        describe(Optional.of(anonymous), new TopicDeleted(PartitionScenario.TOPIC))
                                .text())
                .isEqualTo("An anonymous client at 10.0.9.14 deleted topic t");
    }

    @Test
    void configChangeIncludesPreviousValue() {
        var scope = new ConfigScope.Topic(PartitionScenario.TOPIC);
        var first = new ConfigSet(scope, "retention.ms", "604800000");
        var image = before.with(List.of(first));
        var second = new ConfigSet(scope, "retention.ms", "1209600000");
        var change =
                new MetadataHistoryEntry(
                        9,
                        1_000,
                        new MetadataBatch(1, 1, List.of(second), Optional.of(ADMIN)),
                        image,
                        image.with(List.of(second)));

        assertThat(ChangeDescription.of(change).orElseThrow().text())
                .isEqualTo("admin set retention.ms of t to 14 days (was 7 days)");
    }

    @Test
    void describesIsrShrinkWithoutAuthor() {
        var description =
                describe(
                        Optional.empty(),
                        new PartitionChanged(
                                PartitionScenario.TOPIC,
                                0,
                                OptionalInt.of(1),
                                3,
                                8,
                                List.of(1, 2),
                                List.of(),
                                List.of(),
                                false,
                                0,
                                List.of(),
                                0));

        assertThat(description.text()).isEqualTo("Node 3 left the ISR of t-0");
        assertThat(description.nodes()).containsExactly(3);
    }

    @Test
    void omitsRecordsAboutHiddenTopicsAndGroups() {
        var topic =
                new ConfigSet(new ConfigScope.Topic(PartitionScenario.TOPIC), "retention.ms", "1");
        var group = new ConfigSet(new ConfigScope.Group("g"), "consumer.session.timeout.ms", "1");
        var cluster = new ConfigSet(new ConfigScope.Cluster(), "retention.bytes", "5");

        assertThat(textWithAllHidden(new TopicDeleted(PartitionScenario.TOPIC))).isEmpty();
        assertThat(textWithAllHidden(new TopicCreated(new UUID(7, 7), "new"))).isEmpty();
        assertThat(textWithAllHidden(topic, group, cluster))
                .contains("admin set retention.bytes of the cluster to 5");
    }

    @Test
    void omitsCurrentAndPreviousTextOfGroupFilter() {
        var group = new ConfigScope.Group("g");
        var filtered = before.with(List.of(new ConfigSet(group, "filter", "key == 'old'")));
        var batch =
                new MetadataBatch(
                        1,
                        1,
                        List.of(new ConfigSet(group, "filter", "key == 'new'")),
                        Optional.of(ADMIN));
        var entry =
                new MetadataHistoryEntry(8, 1_000, batch, filtered, filtered.with(batch.records()));

        assertThat(ChangeDescription.of(entry, Visibility.ALL).orElseThrow().text())
                .isEqualTo("admin set filter of group g to an expression (was an expression)");
    }

    private Optional<String> textWithAllHidden(MetadataRecord... records) {
        var batch = new MetadataBatch(1, 1, List.of(records), Optional.of(ADMIN));
        var entry = new MetadataHistoryEntry(8, 1_000, batch, before, before.with(batch.records()));
        return ChangeDescription.of(entry, new Visibility(_ -> false, _ -> false))
                .map(ChangeDescription::text);
    }

    @Test
    void searchFindsEveryPartOfAnEntry() {
        var records = new ArrayList<MetadataRecord>();
        IntStream.range(0, 30).forEach(i -> records.add(new SecurityRecord.UserBlocked("u" + i)));
        records.add(
                new SecurityRecord.QuotaSet(
                        new QuotaEntity(
                                new QuotaEntity.Named("bob"),
                                QuotaEntity.ABSENT,
                                QuotaEntity.ABSENT),
                        QuotaKey.PRODUCER_BYTE_RATE,
                        5));

        assertThat(List.of("u1", "u29", "bob", "quota", "10.0.9.14", "grpc"))
                .allMatch(text -> isFound(text, records, Visibility.ALL));
        assertThat(List.of("u30", "acl", "topic"))
                .noneMatch(text -> isFound(text, records, Visibility.ALL));
    }

    @Test
    void searchFindsOnlyTheVisiblePartitionsOfAnEntry() {
        List<MetadataRecord> records =
                List.of(
                        new ConfigSet(new ConfigScope.Cluster(), "retention.bytes", "5"),
                        new PartitionChanged(
                                PartitionScenario.TOPIC,
                                0,
                                OptionalInt.of(2),
                                4,
                                8,
                                List.of(2, 3),
                                List.of(),
                                List.of(),
                                false,
                                0,
                                List.of(),
                                0));
        var hidden = new Visibility(_ -> false, _ -> false);

        assertThat(List.of("t-0", "leader"))
                .allMatch(text -> isFound(text, records, Visibility.ALL))
                .noneMatch(text -> isFound(text, records, hidden));
    }

    @Test
    void describesTheLargestValueOfALimitInWords() {
        var record =
                new ConfigSet(
                        new ConfigScope.Cluster(),
                        "replica.catchup.bytes.per.second",
                        String.valueOf(Long.MAX_VALUE));

        assertThat(describe(Optional.of(ADMIN), record).text()).endsWith(" to no limit");
    }

    private boolean isFound(String text, List<MetadataRecord> records, Visibility visibility) {
        var batch = new MetadataBatch(1, 1, records, Optional.of(ADMIN));
        var entry = new MetadataHistoryEntry(8, 1_000, batch, before, before.with(records));
        return ChangeDescription.ifMatching(entry, visibility, text).isPresent();
    }
}
