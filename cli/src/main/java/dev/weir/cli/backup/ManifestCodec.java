// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;

import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.common.checksum.ChecksummedFrame;
import dev.weir.common.checksum.ChecksummedFrame.DecodeResult;

import java.util.Objects;

/// Encodes a [BackupManifest] as JSON in a [ChecksummedFrame]. Thread-safe.
final class ManifestCodec {
    private static final String KIND = "BKUP";

    /// The format version of the whole backup, including its segment files. Each version has only
    /// added optional fields, so one parser reads all of them.
    private static final int VERSION = 8;

    private static final Gson GSON = new GsonBuilder().disableHtmlEscaping().create();

    private ManifestCodec() {}

    static byte[] encode(BackupManifest manifest) {
        var json = GSON.toJson(manifest).getBytes(UTF_8);
        if (json.length > ChecksummedFrame.MAX_PAYLOAD_BYTES) {
            throw new BackupException(
                    "the manifest would have %d bytes, and the limit is %d: back up the topics into several directories with --topic"
                            .formatted(json.length, ChecksummedFrame.MAX_PAYLOAD_BYTES));
        }
        return ChecksummedFrame.encode(KIND, VERSION, json);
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
