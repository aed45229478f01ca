// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.MetadataException;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.history.FileMetadataHistory;
import dev.weir.metadata.history.HistoryRetention;
import dev.weir.metadata.identity.DirectoryIdentity;
import dev.weir.metadata.identity.MetadataDirectory;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageSnapshotCodec;
import dev.weir.metadata.quorum.peer.core.RaftLogPosition;
import dev.weir.time.Clock;

import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.util.SizeInBytes;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Rebuilds the cluster metadata from the files of a stopped quorum voter, without starting a Raft
/// server. It reads the snapshot, the Raft log, and the separate history of applied metadata
/// changes.
///
/// All entries are applied, including those that the voter does not know to be committed, because
/// the other voters may have committed them. Not thread-safe.
final class StoppedVoterLog {
    /// Above the limit for one entry in [RatisProperties].
    static final SizeInBytes MAX_ENTRY_BYTES = SizeInBytes.valueOf("4MB");

    private ClusterImage image = ClusterImage.EMPTY;
    private RaftLogPosition last = RaftLogPosition.NONE;
    private LogEntryProto configuration = LogEntryProto.getDefaultInstance();
    private Optional<Instant> lastChangeTime = Optional.empty();

    private StoppedVoterLog() {}

    /// Reads a directory that has passed [RaftGroupDirectory#check].
    ///
    /// @throws dev.weir.metadata.MetadataException if the snapshot or the log is corrupt or cannot
    ///   be read
    static StoppedVoterLog read(MetadataDirectory directory) {
        var group = RaftGroupDirectory.groupPath(directory.path(), directory.identity());
        var log = new StoppedVoterLog();
        try {
            var votersFile = RaftGroupDirectory.votersFile(directory);
            if (Files.exists(votersFile)) {
                log.configuration = LogEntryProto.parseFrom(Files.readAllBytes(votersFile));
            }
            log.readSnapshot(group.resolve("sm"));
            log.readSegments(group.resolve("current"));
        } catch (IOException e) {
            throw new QuorumException.Io(group, "read", e);
        }
        log.readHistory(directory.historyPath());
        return log;
    }

    /// Returns the image at the end of the readable part of a log. Changes no file.
    static ClusterImage peek(Path directory, DirectoryIdentity identity) {
        var group = RaftGroupDirectory.groupPath(directory, identity);
        var log = new StoppedVoterLog();
        try {
            log.readSnapshot(group.resolve("sm"));
            log.readSegments(group.resolve("current"));
        } catch (IOException | RuntimeException _) {
            // The voter repairs a torn tail when it starts, and reports any other failure.
        }
        return log.image;
    }

    private void readSnapshot(Path directory) throws IOException {
        Path latest = null;
        for (var file : list(directory)) {
            var name =
                    SimpleStateMachineStorage.SNAPSHOT_REGEX.matcher(
                            String.valueOf(file.getFileName()));
            if (name.matches() && Long.parseLong(name.group(2)) > last.index()) {
                last =
                        new RaftLogPosition(
                                Long.parseLong(name.group(1)), Long.parseLong(name.group(2)));
                latest = file;
            }
        }
        if (latest != null) {
            try (var in = new BufferedInputStream(Files.newInputStream(latest))) {
                image = ImageSnapshotCodec.read(in);
            }
        }
    }

    private void readSegments(Path directory) throws IOException {
        for (var segment : segments(directory)) {
            var file = segment.getPath();
            LogSegment.readSegmentFile(
                    file.toFile(),
                    segment.getStartEnd(),
                    MAX_ENTRY_BYTES,
                    CorruptionPolicy.EXCEPTION,
                    null,
                    entry -> apply(file, entry));
        }
    }

    private void apply(Path file, LogEntryProto entry) {
        long index = entry.getIndex();
        if (entry.hasConfigurationEntry() && index >= configuration.getIndex()) {
            configuration = entry;
        }
        if (index <= last.index()) {
            return;
        }
        if (index != last.index() + 1) {
            throw new QuorumException.Corrupt(
                    file,
                    "entries %d to %d of the metadata log are missing"
                            .formatted(last.index() + 1, index - 1));
        }
        last = new RaftLogPosition(entry.getTerm(), index);
        if (entry.hasStateMachineLogEntry()) {
            var batch =
                    MetadataBatchCodec.decode(
                            entry.getStateMachineLogEntry().getLogData().toByteArray());
            if (image.apply(batch, entry.getTerm(), index) instanceof ApplyResult.Applied applied) {
                image = applied.image();
            }
        }
    }

    /// The history can be ahead of the log, because a voter may apply a committed entry before it
    /// has flushed it.
    private void readHistory(Path directory) {
        if (!Files.isDirectory(directory)) {
            return;
        }
        var unlimited = new HistoryRetention(Long.MAX_VALUE, Long.MAX_VALUE);
        try (var history = FileMetadataHistory.open(directory, unlimited, Clock.SYSTEM)) {
            for (var change : history.changes(Long.MAX_VALUE, 1, Optional::of)) {
                lastChangeTime = Optional.of(Instant.ofEpochMilli(change.timeMs()));
                if (change.offset() > last.index()) {
                    image = change.after();
                    last = new RaftLogPosition(image.activation().term(), image.offset());
                }
            }
        } catch (MetadataException _) {
            // A corrupt history must not prevent a recovery from an intact log.
        }
    }

    /// Returns the log segments in a directory, oldest first.
    static List<LogSegmentPath> segments(Path directory) throws IOException {
        return list(directory).stream()
                .flatMap(file -> Stream.ofNullable(LogSegmentPath.matchLogSegment(file)))
                .sorted(Comparator.comparing(LogSegmentPath::getStartEnd))
                .toList();
    }

    /// Returns the entries of a directory, or none if it is missing.
    static List<Path> list(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (var files = Files.list(directory)) {
            return files.toList();
        }
    }

    /// Returns the image after the last entry.
    ClusterImage image() {
        return image;
    }

    /// Returns the last entry of the log or snapshot.
    RaftLogPosition last() {
        return last;
    }

    /// Returns the latest Raft configuration, which has no peers if the log is empty.
    RaftConfigurationProto configuration() {
        return configuration.getConfigurationEntry();
    }

    /// Returns when the voter last applied a change, if its history has one.
    Optional<Instant> lastChangeTime() {
        return lastChangeTime;
    }
}
