// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.AtomicFile;
import dev.weir.metadata.identity.MetadataDirectory;

import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.util.MD5FileUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// Checks the Raft snapshots and log segments of a metadata quorum voter for corruption, while its
/// Raft server is stopped. A corrupt snapshot is renamed so that it is no longer used, provided
/// that the remaining files hold the same metadata. Any other corruption causes an exception that
/// names the file and tells the operator what to do.
///
/// The check is needed because Apache Ratis, the Raft library, handles corruption poorly. Its
/// checksum errors suggest no remedy. It ignores all snapshots if one checksum file is malformed.
/// It waits forever if the snapshot that precedes its log is missing.
///
/// A node with corrupt files does not replace itself as a voter, because only an operator knows
/// whether those files are the last copy of the metadata (ADR 0047).
final class RaftLogChecker {

    private static final Logger LOG = LoggerFactory.getLogger(RaftLogChecker.class);

    /// The name under which the latest corrupt snapshot is kept for inspection.
    static final String DAMAGED_SNAPSHOT = "snapshot.damaged";

    /// The first index of a segment, and the last one unless the segment is open.
    private static final Pattern SEGMENT_NAME = Pattern.compile("(\\d+)(?:-(\\d+))?");

    private final Path snapshotDirectory;
    private final Path logDirectory;

    RaftLogChecker(MetadataDirectory directory) {
        var group = RaftGroupDirectory.groupPath(directory.path(), directory.identity());
        snapshotDirectory = group.resolve("sm");
        logDirectory = group.resolve("current");
    }

    /// Makes sure that Ratis starts from an intact snapshot which the log continues. Changes
    /// nothing if it throws. Reads the log only if a snapshot is corrupt.
    ///
    /// @throws QuorumException.Corrupt if metadata exists only in a corrupt or missing snapshot
    void repairSnapshots() {
        try {
            var corrupt = new ArrayList<Path>();
            long intactIndex = -1;
            for (var snapshot : snapshots()) {
                if (isIntact(snapshot)) {
                    intactIndex = positionOf(snapshot).getIndex();
                } else {
                    corrupt.add(snapshot);
                }
            }
            if (!corrupt.isEmpty()) {
                requireRebuildable(corrupt.getLast(), intactIndex);
            }
            requireLogContinues(intactIndex);
            for (var snapshot : corrupt) {
                setAside(snapshot);
            }
        } catch (IOException e) {
            throw new QuorumException.Io(snapshotDirectory, "check the snapshots in", e);
        }
    }

    /// Reads the whole log, to find out why Ratis could not open it.
    ///
    /// @throws QuorumException.Corrupt if a segment is corrupt, incomplete or missing
    void requireIntactLog() {
        try {
            var _ = readLog(_ -> {});
        } catch (IOException e) {
            throw new QuorumException.Io(logDirectory, "read", e);
        }
    }

    /// Returns the snapshots, oldest first.
    private List<Path> snapshots() throws IOException {
        return StoppedVoterLog.list(snapshotDirectory).stream()
                .filter(
                        file ->
                                SimpleStateMachineStorage.SNAPSHOT_REGEX
                                        .matcher(String.valueOf(file.getFileName()))
                                        .matches())
                .sorted(Comparator.comparingLong(file -> positionOf(file).getIndex()))
                .toList();
    }

    private static TermIndex positionOf(Path snapshot) {
        return SimpleStateMachineStorage.getTermIndexFromSnapshotFile(snapshot.toFile());
    }

    private static boolean isIntact(Path snapshot) throws IOException {
        var computed = MD5FileUtil.computeMd5ForFile(snapshot.toFile());
        try {
            return computed.equals(MD5FileUtil.readStoredMd5ForFile(snapshot.toFile()));
        } catch (IOException e) {
            if (e.getCause() instanceof FileSystemException) {
                throw e;
            }
            return false;
        }
    }

    /// Two logs with the same last entry are identical up to it, so replaying this one yields the
    /// metadata of the snapshot.
    private void requireRebuildable(Path snapshot, long intactIndex) throws IOException {
        var position = positionOf(snapshot);
        if (position.getIndex() <= intactIndex) {
            return;
        }
        var hasLastEntry = new boolean[1];
        long firstIndex =
                readLog(entry -> hasLastEntry[0] |= TermIndex.valueOf(entry).equals(position));
        if (!hasLastEntry[0] || firstIndex > intactIndex + 1) {
            throw RaftGroupDirectory.corrupt(
                    snapshot, "it fails its checksum, and the log no longer has its entries");
        }
    }

    private void requireLogContinues(long intactIndex) throws IOException {
        var segments = StoppedVoterLog.segments(logDirectory);
        long firstIndex = segments.isEmpty() ? 0 : startOf(segments.getFirst());
        if (firstIndex > intactIndex + 1) {
            throw missing(intactIndex + 1, firstIndex - 1);
        }
    }

    /// Passes all entries to `visitor`, and returns the index at which the log starts.
    private long readLog(Consumer<LogEntryProto> visitor) throws IOException {
        var segments = StoppedVoterLog.segments(logDirectory);
        long firstIndex = segments.isEmpty() ? 0 : startOf(segments.getFirst());
        long nextIndex = firstIndex;
        for (var segment : segments) {
            if (startOf(segment) > nextIndex) {
                throw missing(nextIndex, startOf(segment) - 1);
            }
            nextIndex = startOf(segment) + readSegment(segment, visitor);
            var lastIndex = nameOf(segment).group(2);
            if (lastIndex != null && nextIndex != Long.parseLong(lastIndex) + 1) {
                throw RaftGroupDirectory.corrupt(
                        segment.getPath(), "it ends before entry " + nextIndex);
            }
        }
        return firstIndex;
    }

    private static long startOf(LogSegmentPath segment) {
        return Long.parseLong(nameOf(segment).group(1));
    }

    private static MatchResult nameOf(LogSegmentPath segment) {
        var name = String.valueOf(segment.getPath().getFileName());
        return SEGMENT_NAME.matcher(name).results().findFirst().orElseThrow();
    }

    private static int readSegment(LogSegmentPath segment, Consumer<LogEntryProto> visitor)
            throws FileSystemException {
        try {
            return LogSegment.readSegmentFile(
                    segment.getPath().toFile(),
                    segment.getStartEnd(),
                    StoppedVoterLog.MAX_ENTRY_BYTES,
                    CorruptionPolicy.EXCEPTION,
                    null,
                    visitor);
        } catch (FileSystemException e) {
            throw e;
        } catch (IOException | IllegalStateException e) {
            LOG.debug("Failed to read {}", segment.getPath(), e);
            throw RaftGroupDirectory.corrupt(
                    segment.getPath(), "an entry is invalid or unreadable");
        }
    }

    private QuorumException missing(long firstIndex, long lastIndex) {
        return RaftGroupDirectory.corrupt(
                logDirectory,
                "entries %d to %d are in neither a log segment nor a snapshot"
                        .formatted(firstIndex, lastIndex));
    }

    private void setAside(Path snapshot) throws IOException {
        var target = snapshotDirectory.resolve(DAMAGED_SNAPSHOT);
        Files.move(snapshot, target, StandardCopyOption.ATOMIC_MOVE);
        AtomicFile.syncDirectory(snapshotDirectory);
        LOG.warn(
                "The metadata snapshot {} is corrupt and was renamed to {}. No metadata is lost,"
                        + " because the other snapshots and the log contain it; check the disk",
                snapshot,
                DAMAGED_SNAPSHOT);
    }
}
