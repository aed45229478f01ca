// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import com.google.protobuf.InvalidProtocolBufferException;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;

/// The gRPC marshaller that serializes and parses replication frames.
///
/// If a call already has a connection, a frame is serialized synchronously while it is handed to
/// the call. That is always true for pushed batches, because only servers send them.
final class FrameMarshaller implements Marshaller<ReplicationFrame> {

    private final FrameReader.Origin writer;
    private final int maxMessageBytes;

    /// @param writer the side that writes these frames
    /// @param maxMessageBytes the maximum size of a frame to read
    FrameMarshaller(FrameReader.Origin writer, int maxMessageBytes) {
        this.writer = writer;
        this.maxMessageBytes = maxMessageBytes;
    }

    @Override
    public InputStream stream(ReplicationFrame frame) {
        return new FrameInputStream(new FrameWriter(frame));
    }

    @Override
    public ReplicationFrame parse(InputStream stream) {
        try {
            return new FrameReader(bytesOf(stream), writer).read();
        } catch (InvalidProtocolBufferException e) {
            throw invalid("invalid replication frame", e);
        } catch (IOException e) {
            throw invalid("cannot read the replication frame", e);
        }
    }

    /// Copies the frame out of the network buffers, which is the only copy made.
    private byte[] bytesOf(InputStream stream) throws IOException {
        if (!(stream instanceof KnownLength)) {
            return stream.readNBytes(maxMessageBytes);
        }
        int size = stream.available();
        if (size > maxMessageBytes) {
            throw invalid(
                    "the replication frame of "
                            + size
                            + " bytes exceeds the limit of "
                            + maxMessageBytes,
                    null);
        }
        var bytes = new byte[size];
        if (stream.readNBytes(bytes, 0, size) != size) {
            throw invalid("the replication frame is truncated", null);
        }
        return bytes;
    }

    private static RuntimeException invalid(String message, @Nullable Throwable cause) {
        return Status.INTERNAL.withDescription(message).withCause(cause).asRuntimeException();
    }

    /// Presents an outgoing frame to gRPC as a stream.
    private static final class FrameInputStream extends InputStream
            implements Drainable, KnownLength {

        private final FrameWriter writer;
        private final int size;
        private boolean drained;
        private @Nullable InputStream copy;

        FrameInputStream(FrameWriter writer) {
            this.writer = writer;
            this.size = writer.sizeBytes();
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            writer.writeTo(target);
            drained = true;
            return size;
        }

        @Override
        public int available() throws IOException {
            return copy == null ? drained ? 0 : size : copy.available();
        }

        @Override
        public int read() throws IOException {
            return copied().read();
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            return copied().read(target, offset, length);
        }

        private InputStream copied() {
            if (copy == null) {
                var bytes = new ByteArrayOutputStream(size);
                try {
                    writer.writeTo(bytes);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
                copy = new ByteArrayInputStream(bytes.toByteArray());
            }
            return copy;
        }
    }
}
