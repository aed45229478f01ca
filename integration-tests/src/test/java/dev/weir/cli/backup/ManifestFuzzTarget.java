// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.common.checksum.ChecksummedFrame;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestPage;
import dev.weir.remote.format.ManifestTopic;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.RemoteFormatException;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/// The Jazzer fuzz target for the manifests of tiered partitions, their pages, and the manifests of
/// backups. A decoder may reject an input as damaged. What it accepts must be usable, and must
/// decode to the same value after it has been encoded again.
///
/// The first byte of an input selects the decoder. The target adds the frame to the rest, because a
/// fuzzer would rarely get past its CRC.
public final class ManifestFuzzTarget {

    private static final int MANIFEST = 0;
    private static final int PAGE = 1;
    private static final int BACKUP = 2;

    private static final ObjectId ID = new ObjectId(1, 2, 3);

    private static final String BACKUP_JSON =
            """
            {"clusterId":"c","run":2,"createdAtMs":5,"groupConfigs":{"g":{"a":"b"}},"position":"p",
            "topics":[{"name":"t","id":"i","run":1,"isFormer":false,"replicationFactor":3,"tiered":true,
            "configs":{"a":"b"},"inheritedConfigs":{},"groups":{"g":{"0":{"offset":1,"metadata":"","share":true}}},
            "partitions":[{"logStartOffset":0,"endOffset":9,"leaderEpoch":1,"lastBatch":{"endOffset":9},
            "missing":[{"fromOffset":1,"toOffset":2,"cause":"CORRUPT","detail":""}],
            "segments":[{"file":"%s-0-%s-%s.log","sizeBytes":70,"endOffset":9,"checksum":1}]}]}],
            "security":{"acls":[],"quotas":[],"blockedUsers":["u"]},"schemas":{"versions":1,"isStale":false}}\
            """
                    .formatted("a".repeat(32), "0".repeat(20), "b".repeat(16));

    private ManifestFuzzTarget() {}

    /// Decodes a manifest or a page, and uses it.
    public static void fuzzerTestOneInput(byte[] input) {
        var _ = decode(input);
    }

    /// Returns well-formed inputs.
    public static List<byte[]> seeds() {
        var entries =
                List.of(
                        new DataEntry(ID, 0, 5, 1, 100, 100, 50, 7, 8),
                        DataEntry.lost(5, 6, 1, 9),
                        new DataEntry(ID, 6, 9, 2, 100, 120, 50, -1, 9));
        var empty = Manifest.empty(ID, new ManifestTopic("t", 1, Map.of("a", "b")), 0);
        return List.of(
                input(MANIFEST, payloadOf("RMAN", empty.encode())),
                input(
                        MANIFEST,
                        payloadOf("RMAN", empty.append(entries).paginate(2).manifest().encode())),
                input(PAGE, payloadOf("RPAG", new ManifestPage(ID, entries).encode())),
                input(BACKUP, ByteBuffer.wrap(BACKUP_JSON.getBytes(UTF_8))));
    }

    private static ByteBuffer payloadOf(String kind, byte[] frame) {
        var decoded = ChecksummedFrame.decode(kind, 1, frame);
        return ((ChecksummedFrame.DecodeResult.Valid) decoded).payload();
    }

    private static byte[] input(int decoder, ByteBuffer payload) {
        return ByteBuffer.allocate(1 + payload.remaining())
                .put((byte) decoder)
                .put(payload)
                .array();
    }

    /// Like [#fuzzerTestOneInput], but returns whether the input is well-formed.
    public static boolean decode(byte[] input) {
        if (input.length == 0) {
            return false;
        }
        var payload = Arrays.copyOfRange(input, 1, input.length);
        try {
            switch (input[0]) {
                case MANIFEST -> readManifest(ChecksummedFrame.encode("RMAN", 1, payload));
                case PAGE -> readPage(ChecksummedFrame.encode("RPAG", 1, payload));
                default -> readBackup(ChecksummedFrame.encode("BKUP", 1, payload));
            }
            return true;
        } catch (RemoteFormatException | BackupException _) {
            return false;
        }
    }

    private static void readManifest(byte[] frame) {
        var manifest = Manifest.decode(ID, frame);
        requireEqual(manifest, Manifest.decode(ID, manifest.encode()));
        var _ = manifest.toState();
        var _ = manifest.findByTimestamp(0, manifest.startOffset());
        requireEqual(!manifest.isEmpty(), manifest.find(manifest.endOffset() - 1).isPresent());
    }

    private static void readPage(byte[] frame) {
        var page = ManifestPage.decode(ID, frame);
        requireEqual(page, ManifestPage.decode(ID, page.encode()));
        var _ = page.summaryFrom(0);
    }

    private static void readBackup(byte[] frame) {
        var manifest = ManifestCodec.decode("manifest", frame);
        requireEqual(manifest, ManifestCodec.decode("manifest", ManifestCodec.encode(manifest)));
        var _ = manifest.sizeBytes();
        var _ = manifest.latestById();
        var _ = manifest.topics().stream().map(TopicBackup::label).toList();
    }

    private static void requireEqual(Object expected, Object actual) {
        if (!expected.equals(actual)) {
            throw new AssertionError("expected " + expected + ", but got " + actual);
        }
    }
}
