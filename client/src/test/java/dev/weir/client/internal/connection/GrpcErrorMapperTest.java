// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Any;
import com.google.rpc.ErrorInfo;

import dev.weir.client.ClientException;

import io.grpc.Status;

import org.junit.jupiter.api.Test;

class GrpcErrorMapperTest {
    private static ClientException exhausted(String description) {
        return GrpcErrorMapper.toException(
                Status.RESOURCE_EXHAUSTED.withDescription(description).asRuntimeException());
    }

    /// An unknown error code makes a client throw `IllegalArgumentException`
    /// (firebase/firebase-admin-java 977).
    @Test
    void keepsUnknownReasonAndToleratesUnknownCode() {
        var info = ErrorInfo.newBuilder().setDomain("weir").setReason("NEW_REASON").build();
        var status = com.google.rpc.Status.newBuilder().setCode(99).addDetails(Any.pack(info));

        var rejected = GrpcErrorMapper.toException(status.build());

        assertThat(rejected.reason()).isEqualTo("NEW_REASON");
        assertThat(rejected.code()).isEqualTo(Status.Code.UNKNOWN);
    }

    @Test
    void connectionThatWasClosedForTooManyResetsIsRetried() {
        assertThat(
                        exhausted(
                                "Connection closed after GOAWAY. HTTP/2 error code:"
                                        + " ENHANCE_YOUR_CALM (Bandwidth exhausted), debug data:"
                                        + " too_many_rststreams"))
                .isInstanceOf(ClientException.Unreachable.class);
        assertThat(exhausted("gRPC message exceeds maximum size 4194304: 5000000"))
                .isInstanceOf(ClientException.Rejected.class);
    }
}
