// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.checksum;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;

/// Encodes and decodes the envelope of checkpoint files and producer snapshots, which adds a type,
/// a version and a CRC to a payload.
///
/// All fields are big-endian. Offsets and sizes are in bytes.
///
/// | offset | size | field           | note                                                       |
/// |-------:|-----:|-----------------|------------------------------------------------------------|
/// |      0 |    4 | `magic`         | `WEIR` in ASCII                                            |
/// |      4 |    4 | `kind`          | four ASCII letters; detects a file under the wrong name    |
/// |      8 |    4 | `version`       | payload version, from 1                                    |
/// |     12 |    4 | `payloadLength` |                                                            |
/// |     16 |    … | payload         |                                                            |
/// |      … |    4 | `crc`           | CRC-32C of all preceding bytes                             |
public final class ChecksummedFrame {

    /// The maximum payload size in bytes, which also bounds the memory allocated to read a frame.
    public static final int MAX_PAYLOAD_BYTES = 64 << 20;

    private static final int MAGIC = 0x57454952;
    private static final int PAYLOAD_OFFSET = 16;
    private static final int CRC_BYTES = Integer.BYTES;

    private ChecksummedFrame() {}

    /// The result of decoding a frame.
    public sealed interface DecodeResult {

        /// The frame is valid.
        ///
        /// @param version the payload version, at most the highest that the caller supports
        /// @param payload the payload, at position 0
        record Valid(int version, ByteBuffer payload) implements DecodeResult {}

        /// The frame is corrupt.
        ///
        /// @param reason a description for log and error messages
        record Corrupt(String reason) implements DecodeResult {}

        /// The frame was written by a newer version of Weir.
        ///
        /// @param version the payload version
        record UnsupportedVersion(int version) implements DecodeResult {}
    }

    /// Wraps a payload in a frame.
    ///
    /// @param kind four ASCII letters that identify the type of payload
    /// @param version the payload version, from 1
    public static byte[] encode(String kind, int version, byte[] payload) {
        if (payload.length > MAX_PAYLOAD_BYTES || version < 1) {
            throw new IllegalArgumentException(
                    "cannot encode a "
                            + kind
                            + " frame with version "
                            + version
                            + " and "
                            + payload.length
                            + " bytes: the version must be positive and the size at most "
                            + MAX_PAYLOAD_BYTES);
        }
        var buffer = ByteBuffer.allocate(PAYLOAD_OFFSET + payload.length + CRC_BYTES);
        buffer.putInt(MAGIC).putInt(kindCode(kind)).putInt(version).putInt(payload.length);
        buffer.put(payload);
        buffer.putInt(crc(buffer.array(), buffer.position()));
        return buffer.array();
    }

    /// Validates a frame and extracts its payload. Invalid input is reported in the result and
    /// never thrown.
    ///
    /// @param kind the expected type of payload
    /// @param maxVersion the highest payload version that the caller supports
    public static DecodeResult decode(String kind, int maxVersion, byte[] bytes) {
        if (bytes.length < PAYLOAD_OFFSET + CRC_BYTES) {
            return new DecodeResult.Corrupt("the file is too short: " + bytes.length + " bytes");
        }
        var buffer = ByteBuffer.wrap(bytes);
        var magic = buffer.getInt();
        var actualKind = buffer.getInt();
        var version = buffer.getInt();
        var payloadLength = buffer.getInt();
        if (magic != MAGIC || actualKind != kindCode(kind)) {
            return new DecodeResult.Corrupt("the file does not start with a " + kind + " header");
        }
        if (payloadLength != bytes.length - PAYLOAD_OFFSET - CRC_BYTES) {
            return new DecodeResult.Corrupt(
                    "the payload length "
                            + payloadLength
                            + " does not match the file size of "
                            + bytes.length
                            + " bytes");
        }
        var crcOffset = bytes.length - CRC_BYTES;
        var stored = buffer.getInt(crcOffset);
        var actual = crc(bytes, crcOffset);
        if (stored != actual) {
            return new DecodeResult.Corrupt(
                    String.format("CRC mismatch: stored %08x, computed %08x", stored, actual));
        }
        if (version < 1) {
            return new DecodeResult.Corrupt("invalid format version " + version);
        }
        if (version > maxVersion) {
            return new DecodeResult.UnsupportedVersion(version);
        }
        return new DecodeResult.Valid(
                version, ByteBuffer.wrap(Arrays.copyOfRange(bytes, PAYLOAD_OFFSET, crcOffset)));
    }

    private static int kindCode(String kind) {
        if (kind.length() != Integer.BYTES) {
            throw new IllegalArgumentException(
                    "the frame kind must have four characters, but is '" + kind + "'");
        }
        var code = 0;
        for (var i = 0; i < Integer.BYTES; i++) {
            code = code << Byte.SIZE | kind.charAt(i);
        }
        return code;
    }

    private static int crc(byte[] bytes, int length) {
        var crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }
}
