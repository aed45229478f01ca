// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.AtomicFile;
import dev.weir.metadata.identity.MetadataDirectory;

import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/// Writes and checks `raft-meta`, the file with a voter's term and vote. It replaces Ratis's own
/// writer, because that writer empties the file on a full disk and does not flush the directory
/// after renaming the file.
///
/// The format is that of Ratis, Java properties with the keys `term` and `votedFor`. The additional
/// key `checksum`, which Ratis ignores, holds the CRC-32C of those two lines.
///
/// Thread-safe.
final class RaftVoteFile implements RaftStorageMetadataFile {

    private final MetadataDirectory directory;
    private final HaltCallback halt;

    @GuardedBy("this")
    private RaftStorageMetadata stored;

    private RaftVoteFile(
            MetadataDirectory directory, HaltCallback halt, RaftStorageMetadata stored) {
        this.directory = directory;
        this.halt = halt;
        this.stored = stored;
    }

    /// Makes a starting server write its votes through this class. Ratis has no API for that.
    ///
    /// Call it once the snapshot is loaded. It opens the log, which Ratis would do next, because no
    /// callback follows between that and the first election.
    static void install(
            RaftServer.Division division,
            RaftStorage storage,
            MetadataDirectory directory,
            HaltCallback halt)
            throws IOException {
        var votes = new RaftVoteFile(directory, halt, storage.getMetadataFile().getMetadata());
        try {
            var state = field(division, "state").get(division);
            Object log = ((Supplier<?>) field(state, "log").get(state)).get();
            field(log, "storage").set(log, new Storage(storage, votes));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("failed to replace the vote file of Ratis", e);
        }
    }

    private static Field field(Object owner, String name) throws NoSuchFieldException {
        var field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    /// Validates the file of a stopped voter.
    ///
    /// @throws QuorumException.WipedDirectory if the file is missing or has no term
    /// @throws QuorumException.Corrupt if it is invalid or fails its checksum
    static void check(MetadataDirectory directory) {
        var file = pathIn(directory);
        if (!Files.exists(file)) {
            throw new QuorumException.WipedDirectory(
                    directory.path(), RaftGroupDirectory.VOTE_FILE + " is missing");
        }
        var properties = new Properties();
        try {
            properties.load(new ByteArrayInputStream(Files.readAllBytes(file)));
        } catch (IOException e) {
            throw new QuorumException.Io(file, "read", e);
        } catch (IllegalArgumentException _) {
            throw RaftGroupDirectory.corrupt(file, "it cannot be parsed");
        }
        var term = properties.getProperty("term");
        var votedFor = properties.getProperty("votedFor");
        if (term == null) {
            throw new QuorumException.WipedDirectory(
                    directory.path(), RaftGroupDirectory.VOTE_FILE + " has no term");
        }
        if (votedFor == null || !term.matches("\\d{1,18}")) {
            throw RaftGroupDirectory.corrupt(file, "its term or vote is invalid");
        }
        var checksum = properties.getProperty("checksum");
        if (checksum != null && !checksum.equals(checksum(lines(term, votedFor)))) {
            throw RaftGroupDirectory.corrupt(file, "it fails its checksum");
        }
    }

    @Override
    public synchronized RaftStorageMetadata getMetadata() {
        return stored;
    }

    /// Replaces the term and vote. Durable on return. A failure is reported to the halt callback,
    /// and leaves the file with its old or its new contents.
    @Override
    public synchronized void persist(RaftStorageMetadata next) throws IOException {
        if (next.equals(stored)) {
            return;
        }
        var lines = lines(Long.toString(next.getTerm()), next.getVotedFor().toString());
        var content =
                (lines + "checksum=" + checksum(lines) + "\n").getBytes(StandardCharsets.UTF_8);
        try {
            writeUninterruptibly(content);
        } catch (QuorumException e) {
            // Ratis would continue in a term that is not durable.
            halt.halt(String.valueOf(e.getMessage()), e);
            throw new IOException(e.getMessage(), e);
        }
        stored = next;
        // The first entry of a term starts a new log segment.
        var _ = MetadataDiskReserve.makeRoomForRatis(directory);
    }

    /// Ratis interrupts its threads when it stops them, which closes the file but is not a failure
    /// of the disk.
    private void writeUninterruptibly(byte[] content) {
        boolean wasInterrupted = false;
        try {
            while (true) {
                try {
                    directory.ballast().run(() -> AtomicFile.write(pathIn(directory), content));
                    return;
                } catch (QuorumException e) {
                    if (!Thread.interrupted()) {
                        throw e;
                    }
                    wasInterrupted = true;
                }
            }
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static Path pathIn(MetadataDirectory directory) {
        return RaftGroupDirectory.votersFile(directory)
                .resolveSibling(RaftGroupDirectory.VOTE_FILE);
    }

    private static String lines(String term, String votedFor) {
        return "term=" + term + "\nvotedFor=" + votedFor + "\n";
    }

    private static String checksum(String lines) {
        var crc = new CRC32C();
        crc.update(lines.getBytes(StandardCharsets.UTF_8));
        return Long.toHexString(crc.getValue());
    }

    /// The storage of Ratis with another vote file.
    private record Storage(RaftStorage storage, RaftVoteFile votes) implements RaftStorage {

        @Override
        public void initialize() throws IOException {
            storage.initialize();
        }

        @Override
        public RaftStorageDirectory getStorageDir() {
            return storage.getStorageDir();
        }

        @Override
        public RaftStorageMetadataFile getMetadataFile() {
            return votes;
        }

        @Override
        public CorruptionPolicy getLogCorruptionPolicy() {
            return storage.getLogCorruptionPolicy();
        }

        @Override
        public void close() throws IOException {
            storage.close();
        }
    }
}
