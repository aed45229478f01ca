// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;

import java.nio.ByteBuffer;

/// Tracks where frames start and end in the bytes that an HTTP/2 client sends, so that the caller
/// can tell whether the client is making progress. It reads only the frame headers (RFC 9113,
/// section 4.1), and validates nothing.
///
/// Not thread-safe.
final class Http2FrameScanner {
    private static final int PREFACE_BYTES = 24;
    private static final int HEADER_BYTES = 9;

    private final byte[] header = new byte[HEADER_BYTES];
    private int headerBytes;
    private int bytesToSkip = PREFACE_BYTES;
    private int payloadBytes = PREFACE_BYTES;
    private boolean isInHeaderBlock;
    private long completedUnits;
    private long overheadFrames;

    /// Scans the readable bytes without consuming them.
    void scan(ByteBuf bytes) {
        int position = bytes.readerIndex();
        int end = bytes.writerIndex();
        while (position < end) {
            if (bytesToSkip > 0) {
                int skipped = Math.min(bytesToSkip, end - position);
                bytesToSkip -= skipped;
                position += skipped;
            } else {
                header[headerBytes++] = bytes.getByte(position++);
                if (headerBytes == HEADER_BYTES) {
                    headerBytes = 0;
                    onFrameHeader();
                }
            }
            if (bytesToSkip == 0 && headerBytes == 0 && !isInHeaderBlock) {
                completedUnits++;
            }
        }
    }

    private void onFrameHeader() {
        bytesToSkip = (header[0] & 0xff) << 16 | (header[1] & 0xff) << 8 | (header[2] & 0xff);
        payloadBytes = bytesToSkip;
        var flags = new Http2Flags(header[4]);
        boolean isOverhead =
                switch (header[3]) {
                    case Http2FrameTypes.HEADERS, Http2FrameTypes.CONTINUATION -> {
                        isInHeaderBlock = !flags.endOfHeaders();
                        yield false;
                    }
                    case Http2FrameTypes.DATA -> bytesToSkip == 0 && !flags.endOfStream();
                    // gRPC limits pings and resets, and window updates follow the responses.
                    case Http2FrameTypes.PING -> flags.ack();
                    case Http2FrameTypes.RST_STREAM, Http2FrameTypes.WINDOW_UPDATE -> false;
                    default -> true;
                };
        if (isOverhead) {
            overheadFrames++;
        }
    }

    /// Returns the number of bytes that the payload of the current frame still lacks.
    int missingBytes() {
        return bytesToSkip;
    }

    /// Returns the number of bytes that have arrived of an incomplete frame.
    int incompleteBytes() {
        return bytesToSkip > 0 ? HEADER_BYTES + payloadBytes - bytesToSkip : headerBytes;
    }

    /// Returns the stream of the latest frame whose header is complete.
    int streamId() {
        return ByteBuffer.wrap(header).getInt(HEADER_BYTES - Integer.BYTES) & Integer.MAX_VALUE;
    }

    /// Returns the number of complete frames. A header block counts as one, once it has ended.
    long completedUnits() {
        return completedUnits;
    }

    /// Returns the number of frames that do not advance any call, such as SETTINGS, PRIORITY, empty
    /// DATA and unknown frames.
    long overheadFrames() {
        return overheadFrames;
    }
}
