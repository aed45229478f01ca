// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.checkpoint;

import dev.weir.log.disk.Disk;
import dev.weir.log.error.LogException;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.zip.CRC32C;

/// The content of a data directory's `meta.properties` file, which binds the directory to a cluster
/// and a node. It is written when the directory is formatted.
///
/// The file is text with one `key=value` per line, in this order: `version`, `cluster.id`,
/// `node.id`, `directory.id` and `crc32c` (the hexadecimal checksum of the preceding lines).
///
/// While the directory has a journal, the version is 3 and `journal.id` follows `directory.id`. An
/// earlier version of Weir then refuses the directory instead of ignoring the journal's records.
///
/// @param clusterId the cluster to which the directory belongs
/// @param nodeId the node that may use the directory, not negative
/// @param directoryId the random ID of the directory in the cluster metadata (KIP-858); a wiped
///   directory gets a new one
public record LogDirectoryIdentity(UUID clusterId, int nodeId, UUID directoryId) {

    public static final String FILE = "meta.properties";

    private static final String VERSION = "1";
    private static final String VERSION_WITH_JOURNAL = "3";

    /// Such a journal has no batches whose leader epoch is missing from their log's history.
    private static final String VERSION_WITH_OLD_JOURNAL = "2";

    private static final String JOURNAL_KEY = "journal.id";
    private static final String CRC_KEY = "crc32c";
    private static final int MAX_FILE_BYTES = 4096;

    /// Rejects a negative node ID with an [IllegalArgumentException].
    public LogDirectoryIdentity {
        if (nodeId < 0) {
            throw new IllegalArgumentException("nodeId " + nodeId + " < 0");
        }
    }

    /// The result of reading a directory's identity.
    public sealed interface ReadOutcome {

        /// The directory is formatted.
        record Present(LogDirectoryIdentity identity) implements ReadOutcome {}

        /// The directory was never formatted, or was wiped.
        record Missing() implements ReadOutcome {}

        /// The file is corrupt or has an unsupported version.
        ///
        /// @param reason a description for the operator
        record Corrupt(String reason) implements ReadOutcome {}

        /// The directory belongs to another cluster or node.
        ///
        /// @param identity the identity found in the file
        /// @param reason a description for the operator, with the expected and the actual ID
        record Foreign(LogDirectoryIdentity identity, String reason) implements ReadOutcome {}
    }

    /// Formats an existing directory by writing this identity to it. Durable on return.
    ///
    /// @throws IllegalStateException if the directory already has an identity file, even a corrupt
    ///   one
    public void writeTo(Disk disk, Path directory) {
        if (disk.exists(directory.resolve(FILE))) {
            throw new IllegalStateException("the directory is already formatted: " + directory);
        }
        write(disk, directory, OptionalLong.empty());
    }

    private void write(Disk disk, Path directory, OptionalLong journalId) {
        var lines =
                "version=%s\ncluster.id=%s\nnode.id=%s\ndirectory.id=%s\n"
                        .formatted(
                                journalId.isPresent() ? VERSION_WITH_JOURNAL : VERSION,
                                clusterId,
                                nodeId,
                                directoryId);
        if (journalId.isPresent()) {
            lines += JOURNAL_KEY + "=" + HexFormat.of().toHexDigits(journalId.getAsLong()) + "\n";
        }
        var text = lines + CRC_KEY + "=" + crc(lines) + "\n";
        CheckpointFile.replace(disk, directory, FILE, text.getBytes(StandardCharsets.UTF_8));
    }

    /// Binds a formatted directory to another cluster. Durable on return.
    public static void changeClusterId(Disk disk, Path directory, UUID clusterId) {
        var old = require(disk, directory);
        new LogDirectoryIdentity(clusterId, old.nodeId, old.directoryId)
                .write(disk, directory, journalId(disk, directory));
    }

    /// Records that a formatted directory has a journal. Durable on return.
    public static void recordJournal(Disk disk, Path directory, long journalId) {
        require(disk, directory).write(disk, directory, OptionalLong.of(journalId));
    }

    /// Records that a directory has no journal. Durable on return; writes only if it had one.
    public static void clearJournal(Disk disk, Path directory) {
        if (journalId(disk, directory).isPresent()) {
            require(disk, directory).write(disk, directory, OptionalLong.empty());
        }
    }

    /// Returns the ID of the directory's journal. There is one while a node is writing to the
    /// directory, and after a crash. The segments may then lack acknowledged records.
    public static OptionalLong journalId(Disk disk, Path directory) {
        return readText(disk, directory)
                .filter(text -> parse(text) instanceof ReadOutcome.Present)
                .stream()
                .map(text -> values(text).get(JOURNAL_KEY))
                .filter(Objects::nonNull)
                .mapToLong(HexFormat::fromHexDigitsToLong)
                .findFirst();
    }

    /// Reads the identity of a directory that must be formatted.
    ///
    /// @throws LogException.MissingFileException if it was never formatted, or was wiped
    /// @throws LogException.CorruptLogException if the file is corrupt
    public static LogDirectoryIdentity require(Disk disk, Path directory) {
        var file = directory.resolve(FILE);
        return switch (read(disk, directory)) {
            case ReadOutcome.Present(var identity) -> identity;
            case ReadOutcome.Foreign(var identity, _) -> identity;
            case ReadOutcome.Missing _ -> throw new LogException.MissingFileException(file);
            case ReadOutcome.Corrupt(var reason) ->
                    throw new LogException.CorruptLogException(
                            file, 0, "a valid directory identity", reason);
        };
    }

    private static Optional<String> readText(Disk disk, Path directory) {
        return CheckpointFile.readBytes(disk, directory.resolve(FILE), MAX_FILE_BYTES)
                .map(bytes -> new String(bytes, StandardCharsets.UTF_8));
    }

    /// Reads a directory's identity without checking to which cluster and node it belongs.
    public static ReadOutcome read(Disk disk, Path directory) {
        return readText(disk, directory)
                .map(LogDirectoryIdentity::parse)
                .orElseGet(ReadOutcome.Missing::new);
    }

    /// Reads a directory's identity, and returns `Foreign` unless it belongs to the given cluster
    /// and node.
    public static ReadOutcome read(Disk disk, Path directory, UUID clusterId, int nodeId) {
        return switch (read(disk, directory)) {
            case ReadOutcome.Present(var found) when !found.clusterId.equals(clusterId) ->
                    new ReadOutcome.Foreign(
                            found,
                            directory
                                    + " belongs to cluster "
                                    + found.clusterId
                                    + ", but this node belongs to cluster "
                                    + clusterId);
            case ReadOutcome.Present(var found) when found.nodeId != nodeId ->
                    new ReadOutcome.Foreign(
                            found,
                            directory
                                    + " belongs to node "
                                    + found.nodeId
                                    + ", but this is node "
                                    + nodeId);
            case ReadOutcome.Present present -> present;
            case ReadOutcome.Missing missing -> missing;
            case ReadOutcome.Corrupt corrupt -> corrupt;
            case ReadOutcome.Foreign foreign -> foreign;
        };
    }

    private static ReadOutcome parse(String text) {
        var crcIndex = text.indexOf(CRC_KEY + "=");
        if (text.length() > MAX_FILE_BYTES || crcIndex < 0) {
            return new ReadOutcome.Corrupt("the file is too large or has no " + CRC_KEY + " line");
        }
        var lines = text.substring(0, crcIndex);
        var expected = CRC_KEY + "=" + crc(lines) + "\n";
        if (!text.substring(crcIndex).equals(expected)) {
            return new ReadOutcome.Corrupt(
                    "the content does not match its " + CRC_KEY + " checksum");
        }
        return parse(values(lines));
    }

    private static ReadOutcome parse(Map<String, String> values) {
        var version = values.getOrDefault("version", "");
        if (!version.equals(VERSION)
                && !version.equals(VERSION_WITH_OLD_JOURNAL)
                && !version.equals(VERSION_WITH_JOURNAL)) {
            return new ReadOutcome.Corrupt(
                    "unsupported format version "
                            + version
                            + "; the highest supported is "
                            + VERSION_WITH_JOURNAL);
        }
        try {
            return new ReadOutcome.Present(
                    new LogDirectoryIdentity(
                            UUID.fromString(values.getOrDefault("cluster.id", "")),
                            Integer.parseInt(values.getOrDefault("node.id", "")),
                            UUID.fromString(values.getOrDefault("directory.id", ""))));
        } catch (IllegalArgumentException e) {
            return new ReadOutcome.Corrupt(
                    "invalid cluster.id, node.id or directory.id: " + e.getMessage());
        }
    }

    private static Map<String, String> values(String lines) {
        var values = new LinkedHashMap<String, String>();
        lines.lines()
                .forEach(
                        line -> {
                            var equals = line.indexOf('=');
                            if (equals > 0) {
                                values.put(line.substring(0, equals), line.substring(equals + 1));
                            }
                        });
        return values;
    }

    private static String crc(String lines) {
        var crc = new CRC32C();
        crc.update(lines.getBytes(StandardCharsets.UTF_8));
        return "%08x".formatted(crc.getValue());
    }
}
