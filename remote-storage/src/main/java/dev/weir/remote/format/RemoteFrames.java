// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import dev.weir.common.checksum.ChecksummedFrame;
import dev.weir.common.checksum.ChecksummedFrame.DecodeResult;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;

/// The encoding that indexes, pages and manifests share.
final class RemoteFrames {

    private static final int VERSION = 1;

    private RemoteFrames() {}

    /// Wraps the bytes before the payload's position in a frame.
    static byte[] encode(String kind, ByteBuffer payload) {
        var bytes = new byte[payload.position()];
        payload.get(0, bytes);
        return ChecksummedFrame.encode(kind, VERSION, bytes);
    }

    /// Decodes a frame.
    ///
    /// @param subject names the object in an error
    /// @param reader consumes the payload, and throws `IllegalArgumentException` if it is invalid
    static <T> T decode(String kind, String subject, byte[] bytes, Function<ByteBuffer, T> reader) {
        var payload =
                switch (ChecksummedFrame.decode(kind, VERSION, bytes)) {
                    case DecodeResult.Valid valid -> valid.payload();
                    case DecodeResult.Corrupt corrupt ->
                            throw new RemoteFormatException(subject, corrupt.reason());
                    case DecodeResult.UnsupportedVersion newer ->
                            throw new RemoteFormatException(
                                    subject,
                                    "format version "
                                            + newer.version()
                                            + " needs a newer version of Weir");
                };
        try {
            var value = reader.apply(payload);
            if (payload.hasRemaining()) {
                throw new RemoteFormatException(
                        subject, payload.remaining() + " bytes follow the last field");
            }
            return value;
        } catch (BufferUnderflowException e) {
            throw new RemoteFormatException(subject, "the payload ends inside a field");
        } catch (IllegalArgumentException e) {
            throw new RemoteFormatException(subject, String.valueOf(e.getMessage()));
        }
    }

    static ObjectId readId(ByteBuffer in, ObjectId expected) {
        var id = ObjectId.readFrom(in);
        if (!id.equals(expected)) {
            throw new IllegalArgumentException("it has the content of " + id);
        }
        return id;
    }

    /// Reads the number of the following items, each of which has at least one byte.
    static int readCount(ByteBuffer in) {
        var count = in.getInt();
        if (count < 0 || count > in.remaining()) {
            throw new IllegalArgumentException("invalid count " + count);
        }
        return count;
    }

    static <T> List<T> readList(ByteBuffer in, Function<ByteBuffer, T> reader) {
        var items = new ArrayList<T>();
        for (var left = readCount(in); left > 0; left--) {
            items.add(reader.apply(in));
        }
        return items;
    }

    static <T> void writeList(ByteBuffer out, List<T> items, BiConsumer<T, ByteBuffer> writer) {
        out.putInt(items.size());
        items.forEach(item -> writer.accept(item, out));
    }

    static String readString(ByteBuffer in) {
        var bytes = new byte[readCount(in)];
        in.get(bytes);
        return new String(bytes, StandardCharsets.UTF_8);
    }

    static void writeString(ByteBuffer out, String text) {
        var bytes = text.getBytes(StandardCharsets.UTF_8);
        out.putInt(bytes.length).put(bytes);
    }
}
