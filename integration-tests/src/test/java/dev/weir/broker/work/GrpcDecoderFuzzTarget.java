// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.work;

import com.google.protobuf.Descriptors;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.grpc.GrpcReceiveBudgets;
import dev.weir.broker.grpc.ParsedRequestLimiter;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFormat;
import dev.weir.record.RecordReader;

import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.StatusRuntimeException;

import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.util.List;

/// The Jazzer fuzz target for the decoders of gRPC requests and record batches. A decoder may
/// reject an input as invalid, but any other exception is reported as a bug.
///
/// The first byte of an input selects the gRPC method, as an index into [#METHODS]. An index past
/// the last method selects the record batch decoder.
public final class GrpcDecoderFuzzTarget {

    static final List<Descriptors.MethodDescriptor> METHODS =
            GrpcCases.methods().stream()
                    .filter(method -> method.getFile().getPackage().equals("weir.v1"))
                    .toList();

    private static final int MAX_BATCH_BYTES = 1 << 20;

    private static final List<MethodDescriptor.Marshaller<?>> PARSERS =
            METHODS.stream()
                    .<MethodDescriptor.Marshaller<?>>map(GrpcDecoderFuzzTarget::parser)
                    .toList();

    private GrpcDecoderFuzzTarget() {}

    /// Loads the classes before the first input, whose timeout would otherwise include the time for
    /// their instrumentation.
    public static void fuzzerInitialize() {
        var _ = PARSERS.size();
    }

    /// Decodes a message or a batch.
    public static void fuzzerTestOneInput(byte[] input) {
        var _ = decode(input);
    }

    /// Like [#fuzzerTestOneInput], but returns whether the input is well-formed.
    static boolean decode(byte[] input) {
        if (input.length == 0) {
            return false;
        }
        int index = Byte.toUnsignedInt(input[0]);
        if (index >= PARSERS.size()) {
            return decodeBatch(ByteBuffer.wrap(input, 1, input.length - 1));
        }
        try {
            // Like a compressed message, this stream has no known length, so its parts are counted.
            PARSERS.get(index).parse(new ByteArrayInputStream(input, 1, input.length - 1));
            return true;
        } catch (StatusRuntimeException _) {
            return false;
        }
    }

    /// Validates a produced batch, and checks that it can be read if it is valid. The length and
    /// the CRC are corrected first, because a fuzzer would rarely get past them.
    public static boolean decodeBatch(ByteBuffer received) {
        int length = received.remaining();
        var bytes = ByteBuffer.allocate(length).put(0, received, received.position(), length);
        if (length >= RecordBatchFormat.HEADER_BYTES) {
            bytes.putInt(
                    RecordBatchFormat.BATCH_LENGTH_POSITION,
                    length - RecordBatchFormat.LENGTH_PREFIX_BYTES);
            bytes.putInt(RecordBatchFormat.CRC_POSITION, RecordBatch.peek(bytes, 0).computeCrc());
        }
        var result = BatchValidator.checkForAppend(bytes, 0, length, MAX_BATCH_BYTES);
        if (!(result instanceof BatchValidationResult.Valid(var batch))) {
            return false;
        }
        try (var reader = RecordReader.open(batch)) {
            reader.forEachRemaining(record -> record.headers());
        }
        return true;
    }

    /// Returns the parser that a node uses for the requests of a method.
    private static MethodDescriptor.Marshaller<?> parser(Descriptors.MethodDescriptor method) {
        var stub =
                method.getFile().getOptions().getJavaPackage()
                        + "."
                        + method.getService().getName()
                        + "Grpc";
        ServiceDescriptor service;
        try {
            service =
                    (ServiceDescriptor)
                            Class.forName(stub).getMethod("getServiceDescriptor").invoke(null);
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(stub, e);
        }
        var definition = ServerServiceDefinition.builder(service);
        service.getMethods().forEach(each -> addMethod(definition, each));
        var budget = new MemoryBudget(MAX_BATCH_BYTES);
        return ParsedRequestLimiter.wrap(
                        definition.build(),
                        budget,
                        new GrpcReceiveBudgets(budget, budget, budget, budget))
                .getMethod(GrpcCases.fullName(method))
                .getMethodDescriptor()
                .getRequestMarshaller();
    }

    private static <Q, A> void addMethod(
            ServerServiceDefinition.Builder service, MethodDescriptor<Q, A> method) {
        ServerCallHandler<Q, A> unused =
                (_, _) -> {
                    throw new UnsupportedOperationException();
                };
        service.addMethod(method, unused);
    }
}
