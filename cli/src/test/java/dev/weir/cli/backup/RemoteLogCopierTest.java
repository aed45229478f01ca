// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.cli.backup.core.MissingRange;
import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.common.TopicIdPartition;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestTopic;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.remote.store.InMemoryObjectStore;
import dev.weir.remote.store.S3Options;
import dev.weir.remote.store.StoreLocation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;

/// Tests reading and copying a remote log with pages, while its source changes or is damaged.
class RemoteLogCopierTest {
    private static final ManifestTopic TOPIC = new ManifestTopic("orders", 1, Map.of());
    private static final ClusterRetrier RETRIER =
            new ClusterRetrier(
                    Duration.ZERO, new BackupProgressPrinter(new PrintWriter(new StringWriter())));

    @TempDir Path root;
    private final InMemoryObjectStore store = new InMemoryObjectStore();
    private final SourceBucket source =
            new SourceBucket(
                    StoreLocation.parse("s3://old/p", "", "", S3Options.DEFAULT),
                    store,
                    new UUID(1, 1),
                    RETRIER);
    private final PartitionKeys from = source.keys("0123456789abcdef0123456789abcdef", 0);
    private final PartitionKeys to =
            new PartitionKeys(new UUID(2, 2), new TopicIdPartition(new UUID(3, 3), 0));

    /// Stores a manifest whose object `i` has the ten offsets from `10 * i`.
    private Manifest upload(long version, int first, int end) {
        var entries =
                IntStream.range(first, end)
                        .mapToObj(
                                i ->
                                        new DataEntry(
                                                new ObjectId(i, 0, 7),
                                                10L * i,
                                                10L * i + 10,
                                                3,
                                                1,
                                                1,
                                                1,
                                                5,
                                                5))
                        .toList();
        IntStream.range(first, end)
                .forEach(i -> store.objects().put(dataKey(i), new byte[] {(byte) i, 0}));
        var result =
                new Manifest(new ObjectId(version, 3, 0), TOPIC, 10L * first, List.of(), entries)
                        .paginate(2);
        result.newPages()
                .forEach(
                        page ->
                                store.objects()
                                        .put(from.key(ObjectKind.PAGE, page.id()), page.encode()));
        store.objects()
                .put(
                        from.key(ObjectKind.MANIFEST, result.manifest().id()),
                        result.manifest().encode());
        return result.manifest();
    }

    private String dataKey(int i) {
        return from.key(ObjectKind.DATA, new ObjectId(i, 0, 7));
    }

    private PartitionBackup plan(long startOffset) {
        var log = source.read(from);
        return PartitionBackup.tiered(startOffset, 0, 0, 0)
                .foundInBucket(log.startOffset(), log.endOffset(), log.damaged());
    }

    private Manifest copy(PartitionBackup planned) {
        try (var copier = new RemoteLogCopier(source, new StoreLocation.Directory(root), RETRIER)) {
            return copier.copy(from, to, TOPIC, planned);
        }
    }

    @Test
    void copiesNewestManifestFromStartOfBackupAndEachObjectOnce() {
        upload(9, 0, 3);
        upload(10, 0, 5);
        var copied = copy(plan(15));
        assertThat(copied.startOffset()).isEqualTo(15);
        assertThat(copied.entries())
                .map(
                        each ->
                                (int)
                                        Files.readAllBytes(
                                                root.resolve(to.key(ObjectKind.DATA, each.id())))[
                                                0])
                .containsExactly(1, 2, 3, 4);

        store.beforeRequest((_, key) -> assertThat(key).doesNotContain("/data/0"));
        assertThat(copy(plan(15)).entries()).isEqualTo(copied.entries());
    }

    @Test
    void followsRetentionOfRunningSource() {
        upload(10, 0, 5);
        store.beforeRequest(
                (_, key) -> {
                    if (key.equals(dataKey(0))) {
                        upload(11, 1, 6);
                        store.objects().remove(key);
                    }
                });
        assertThat(copy(plan(0)))
                .extracting(Manifest::startOffset, Manifest::endOffset)
                .containsExactly(10L, 60L);
    }

    @Test
    void keepsMissingPageAndObjectAsLostRangesOnlyIfPlanned() {
        var manifest = upload(10, 0, 5);
        var intact = plan(0);
        store.delete(from.key(manifest.pages().getFirst().object()));
        store.put(dataKey(3), new byte[1]);

        assertThatThrownBy(() -> copy(intact))
                .hasMessageContaining("were deleted from s3://old/p/");
        assertThat(plan(0).missingRanges())
                .allMatch(MissingRange::isFailure)
                .map(each -> each.fromOffset() + "-" + each.limit())
                .containsExactly("0-20", "30-40");
        assertThat(copy(plan(0)).entries())
                .map(DataEntry::isLost)
                .containsExactly(true, false, true, false);
    }

    @Test
    void reportsCorruptOrMissingManifest() {
        var key = from.key(ObjectKind.MANIFEST, upload(10, 0, 5).id());
        store.put(key, new byte[50]);
        assertThat(source.read(from).failure().orElseThrow()).contains("cannot decode");
        store.delete(key);
        assertThat(source.read(from).failure().orElseThrow()).contains("no manifest");
    }

    @Test
    void ignoresManifestThatAbandonedRestoreNeverAttached() {
        upload(RemoteLogCopier.VERSION, 0, 1);
        assertThat(source.read(from).endOffset()).isEqualTo(10);
        upload(3, 0, 5);
        assertThat(source.read(from).endOffset()).isEqualTo(50);
    }
}
