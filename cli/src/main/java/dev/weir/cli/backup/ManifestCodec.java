// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;

import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.cli.backup.core.BackupShortfall;
import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.common.checksum.ChecksummedFrame;
import dev.weir.common.checksum.ChecksummedFrame.DecodeResult;

import java.util.Objects;

/// Encodes a [BackupManifest] as JSON in a [ChecksummedFrame]. Thread-safe.
final class ManifestCodec {
    private static final String KIND = "BKUP";

    /// The format version of the whole backup, including its segment files.
    private static final int VERSION = 8;

    /// The version of a backup without removed records, which older releases would prune, and
    /// without hidden topics, which they would not report.
    private static final int VERSION_WITHOUT_REMOVALS = 7;

    /// The version of a backup that has the records of all its topics. Older releases would restore
    /// the other topics as empty.
    private static final int VERSION_WITHOUT_TIERED_TOPICS = 6;

    /// The version of a backup without schemas, which older releases would drop.
    private static final int VERSION_WITHOUT_SCHEMAS = 5;

    /// The version of a backup without share groups, which older releases would restore as consumer
    /// groups.
    private static final int VERSION_WITHOUT_SHARE_GROUPS = 4;

    /// The version of a backup that is not incomplete and has no diverged versions. Older releases
    /// would restore any other backup as complete, or prune records that the cluster has lost.
    private static final int VERSION_WITHOUT_SHORTFALL = 3;

    /// The version of a backup without blocked users and quotas for IP addresses.
    private static final int VERSION_WITHOUT_BLOCKS = 2;

    /// The version of a backup without ACLs and quotas. Older releases can read it, and refuse a
    /// backup whose ACLs they would drop.
    private static final int VERSION_WITHOUT_SECURITY = 1;

    private static final Gson GSON = new GsonBuilder().disableHtmlEscaping().create();

    private ManifestCodec() {}

    static byte[] encode(BackupManifest manifest) {
        var json = GSON.toJson(manifest).getBytes(UTF_8);
        if (json.length > ChecksummedFrame.MAX_PAYLOAD_BYTES) {
            throw new BackupException(
                    "the manifest would have %d bytes, and the limit is %d: back up the topics into several directories with --topic"
                            .formatted(json.length, ChecksummedFrame.MAX_PAYLOAD_BYTES));
        }
        if (manifest.hidden() != null
                || manifest.topics().stream().anyMatch(TopicBackup::isRemoved)) {
            return ChecksummedFrame.encode(KIND, VERSION, json);
        }
        if (manifest.tieredSource() != null
                || manifest.topics().stream().anyMatch(TopicBackup::isTiered)) {
            return ChecksummedFrame.encode(KIND, VERSION_WITHOUT_REMOVALS, json);
        }
        if (manifest.schemas() != null) {
            return ChecksummedFrame.encode(KIND, VERSION_WITHOUT_TIERED_TOPICS, json);
        }
        if (manifest.hasShareGroups()) {
            return ChecksummedFrame.encode(KIND, VERSION_WITHOUT_SCHEMAS, json);
        }
        if (BackupShortfall.of(manifest, manifest.topics()).isIncomplete()
                || manifest.topics().stream().anyMatch(TopicBackup::isDiverged)) {
            return ChecksummedFrame.encode(KIND, VERSION_WITHOUT_SHARE_GROUPS, json);
        }
        var security = manifest.security();
        if (security == null || security.isEmpty()) {
            return ChecksummedFrame.encode(KIND, VERSION_WITHOUT_SECURITY, json);
        }
        return ChecksummedFrame.encode(
                KIND,
                security.hasBlocksOrAddresses()
                        ? VERSION_WITHOUT_SHORTFALL
                        : VERSION_WITHOUT_BLOCKS,
                json);
    }

    /// Decodes the contents of `file`.
    ///
    /// @throws BackupException if they are corrupt or have a newer format
    static BackupManifest decode(String file, byte[] bytes) {
        return switch (ChecksummedFrame.decode(KIND, VERSION, bytes)) {
            case DecodeResult.Valid valid -> parse(file, UTF_8.decode(valid.payload()).toString());
            case DecodeResult.Corrupt(var reason) -> throw BackupException.damaged(file, reason);
            case DecodeResult.UnsupportedVersion(int version) ->
                    throw new BackupException(
                            "%s has backup format %d, but this version of Weir reads formats up to %d: use the version that created the backup, or a newer one"
                                    .formatted(file, version, VERSION));
        };
    }

    private static BackupManifest parse(String file, String json) {
        try {
            return Objects.requireNonNull(GSON.fromJson(json, BackupManifest.class));
        } catch (RuntimeException _) {
            // Gson reports a failing record constructor as a plain RuntimeException.
            throw BackupException.damaged(file, "it is not a valid manifest");
        }
    }
}
