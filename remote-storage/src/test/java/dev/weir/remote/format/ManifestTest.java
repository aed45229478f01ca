// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.checksum.ChecksummedFrame;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.LongStream;

class ManifestTest {

    private static final ObjectId ID = new ObjectId(1, 2, -3);
    private static final ManifestTopic TOPIC =
            new ManifestTopic("orders", 3, Map.of("retention.ms", "-1", "a", "€"));

    private final Map<ObjectId, byte[]> storedPages = new HashMap<>();

    private static DataEntry entry(long start, long end, long timestampMs) {
        return new DataEntry(
                new ObjectId(1, 2, start), start, end, 2, end - start, 100, 50, timestampMs, 99);
    }

    private ManifestPage load(PageSummary page) {
        return ManifestPage.decode(page.id(), storedPages.get(page.id()));
    }

    private List<DataEntry> entriesOf(ManifestRange range) {
        return switch (range) {
            case PageSummary page -> load(page).entriesFrom(page.startOffset());
            case DataEntry entry -> List.of(entry);
        };
    }

    @Test
    void behavesLikeAFlatListThroughAppendsPagingAndExpiry() {
        var random = new Random(1);
        var expected = new ArrayList<DataEntry>();
        var manifest = Manifest.empty(ID, TOPIC, 0);
        for (var version = 2; version < 300; version++) {
            var id = new ObjectId(version, 2, random.nextLong());
            var start = manifest.startOffset() + random.nextInt(22);
            manifest = manifest.next(id, TOPIC).expire(start, this::load);
            expected.removeIf(entry -> entry.endOffset() <= start);
            for (var left = random.nextInt(8); left > 0; left--) {
                var from = manifest.endOffset();
                var to = from + random.nextInt(1, 6);
                expected.add(
                        random.nextInt(9) == 0
                                ? DataEntry.lost(from, to, 2, 99)
                                : entry(from, to, random.nextInt(100)));
                manifest = manifest.append(List.of(expected.getLast()));
            }
            var paginated = manifest.paginate(3);
            paginated
                    .newPages()
                    .forEach(
                            page -> assertThat(storedPages.put(page.id(), page.encode())).isNull());
            manifest = Manifest.decode(id, paginated.manifest().encode());

            assertThat(manifest).isEqualTo(paginated.manifest());
            assertThat(manifest.startOffset()).isEqualTo(start);
            assertThat(manifest.entries()).hasSizeLessThan(3);
            assertMatches(manifest, expected, start + random.nextInt(-2, 30), random.nextInt(110));
        }
    }

    private void assertMatches(
            Manifest manifest, List<DataEntry> expected, long offset, long timestampMs) {
        var start = manifest.startOffset();
        assertThat(manifest.ranges().stream().flatMap(range -> entriesOf(range).stream()).toList())
                .isEqualTo(expected);
        assertThat(manifest.toState().sizeBytes())
                .isEqualTo(expected.stream().mapToLong(DataEntry::sizeBytes).sum());
        assertThat(manifest.toState().maxTimestampMs())
                .isEqualTo(expected.stream().mapToLong(DataEntry::maxTimestampMs).max().orElse(-1));
        assertThat(
                        manifest.find(offset)
                                .flatMap(range -> RemoteRange.find(entriesOf(range), offset)))
                .isEqualTo(
                        expected.stream()
                                .filter(entry -> offset >= start && entry.endOffset() > offset)
                                .findFirst());
        assertThat(
                        manifest.findByTimestamp(timestampMs, start)
                                .flatMap(
                                        range ->
                                                RemoteRange.findByTimestamp(
                                                        entriesOf(range), timestampMs, start)))
                .isEqualTo(
                        expected.stream()
                                .filter(entry -> entry.maxTimestampMs() >= timestampMs)
                                .findFirst());
    }

    @ParameterizedTest
    @ValueSource(longs = {9, 11})
    void rejectsOverlapsAndGaps(long start) {
        var manifest = Manifest.empty(ID, TOPIC, 0).append(List.of(entry(0, 10, 0)));
        assertThatThrownBy(() -> manifest.append(List.of(entry(start, 20, 0))))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void rejectsOtherManifestsNewerFormatsAndShortPayloads() {
        var bytes = Manifest.empty(ID, TOPIC, 0).encode();
        assertThatThrownBy(() -> Manifest.decode(new ObjectId(1, 2, 4), bytes))
                .hasMessageContaining("has the content of " + ID);
        assertThatThrownBy(() -> Manifest.decode(ID, ChecksummedFrame.encode("RMAN", 2, bytes)))
                .hasMessageContaining("newer version");
        for (var end = 16; end < bytes.length - 4; end++) {
            var shortened = ChecksummedFrame.encode("RMAN", 1, Arrays.copyOfRange(bytes, 16, end));
            assertThatThrownBy(() -> Manifest.decode(ID, shortened))
                    .isInstanceOf(RemoteFormatException.class);
        }
    }

    @Test
    void rejectsASizeOrEpochThatCouldNotBeCommitted() {
        for (var page :
                List.of(
                        new PageSummary(ID, 0, 5, 2, /* sizeBytes= */ -1, 0, 0),
                        new PageSummary(ID, 0, 5, /* lastLeaderEpoch= */ -2, 1, 0, 0))) {
            var bytes = new Manifest(ID, TOPIC, 0, List.of(page), List.of()).encode();
            assertThatThrownBy(() -> Manifest.decode(ID, bytes))
                    .isInstanceOf(RemoteFormatException.class)
                    .hasMessageContaining("must be at least");
        }
    }

    @Test
    void staysBelow100KiBForOneTiB() {
        var entries = LongStream.range(0, 33 * 1024 - 1).mapToObj(i -> entry(i, i + 1, i)).toList();
        var paginated =
                Manifest.empty(ID, TOPIC, 0).append(entries).paginate(ManifestPage.MAX_ENTRIES);
        assertThat(paginated.manifest().encode()).hasSizeLessThan(100 << 10);
        assertThat(paginated.newPages().getFirst().encode())
                .hasSizeLessThan(ManifestPage.MAX_BYTES);
    }

    @Test
    void parsesOnlyItsPartitionsOwnKeys() {
        var keys = new PartitionKeys(new UUID(0, 1), new TopicIdPartition(new UUID(0, 2), 1));
        var key = keys.key(ObjectKind.MANIFEST, ID);
        assertThat(key)
                .isEqualTo(
                        new UUID(0, 1)
                                + "/"
                                + new UUID(0, 2)
                                + "/1/manifest/0000000000000000001-0000000002-fffffffffffffffd");
        assertThat(keys.parse(key)).contains(new ObjectName(ObjectKind.MANIFEST, ID));
        assertThat(List.of(key + ".bak", key.replace("/1/", "/10/"), key.replace("t/00", "t/99")))
                .allMatch(other -> keys.parse(other).isEmpty());
    }
}
