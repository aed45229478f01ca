// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import com.google.protobuf.InvalidProtocolBufferException;

import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.AtomicFile;
import dev.weir.metadata.quorum.peer.core.VoterIntegrityState;
import dev.weir.metadata.v1.StoredVoterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;

/// Reads and writes the `voter-state` file of a metadata directory, which holds the state that
/// voters use to detect stale disks and diverged logs.
///
/// The format is the 8 bytes `WEIRVST1`, the CRC-32C of the payload (big-endian), and the payload,
/// a `StoredVoterState` message.
///
/// Not thread-safe.
public final class VoterIntegrityFile {
    /// The name of the file.
    public static final String NAME = "voter-state";

    private static final Logger LOG = LoggerFactory.getLogger(VoterIntegrityFile.class);

    private static final byte[] MAGIC = "WEIRVST1".getBytes(StandardCharsets.US_ASCII);
    private static final int HEADER_BYTES = MAGIC.length + Integer.BYTES;

    private final Path file;

    /// Creates an accessor for the file in the given metadata directory.
    public VoterIntegrityFile(Path directory) {
        this.file = directory.resolve(NAME);
    }

    /// Reads the state. A missing or corrupt file reads as empty. That is safe, because every other
    /// voter that has recorded a start id of this voter will then report it as stale.
    ///
    /// @throws QuorumException.Io if the file cannot be read
    public VoterIntegrityState read() {
        byte[] content;
        try {
            content = Files.readAllBytes(file);
        } catch (NoSuchFileException _) {
            return VoterIntegrityState.EMPTY;
        } catch (IOException e) {
            throw new QuorumException.Io(file, "read", e);
        }
        if (content.length < HEADER_BYTES) {
            return corrupt();
        }
        var payload = Arrays.copyOfRange(content, HEADER_BYTES, content.length);
        try {
            return Arrays.equals(content, framed(payload))
                    ? VoterStatusCodec.decode(StoredVoterState.parseFrom(payload))
                    : corrupt();
        } catch (InvalidProtocolBufferException | IllegalArgumentException _) {
            return corrupt();
        }
    }

    private VoterIntegrityState corrupt() {
        LOG.warn("{} is corrupt. It will be rebuilt from the other voters", file);
        return VoterIntegrityState.EMPTY;
    }

    /// Replaces the state atomically. Durable on return.
    ///
    /// @throws QuorumException.Io if the file cannot be written
    public void write(VoterIntegrityState state) {
        AtomicFile.write(file, framed(VoterStatusCodec.encode(state).toByteArray()));
    }

    private static byte[] framed(byte[] payload) {
        var crc = new CRC32C();
        crc.update(payload);
        return ByteBuffer.allocate(HEADER_BYTES + payload.length)
                .put(MAGIC)
                .putInt((int) crc.getValue())
                .put(payload)
                .array();
    }
}
