// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;

import dev.weir.api.v1.InitProducerRequest;
import dev.weir.api.v1.Output;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.ProducerIdentity;
import dev.weir.api.v1.Sequence;
import dev.weir.api.v1.TransactRequest;
import dev.weir.api.v1.TransactResponse;
import dev.weir.api.v1.TransactionCommit;
import dev.weir.api.v1.TransactionServiceGrpc;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;

import org.jspecify.annotations.Nullable;

/// Writes to a topic with one partition through a [ProxyRoute], with generated stubs of `Produce`
/// and `Transact`. Each stream stays open between writes. After an error, a write is repeated on a
/// new stream as `docs/reference/protocol.md` prescribes, so it must be stored exactly once.
///
/// Each of the two methods may be called by one thread at a time.
final class StubWriters {

    private final RouteClients clients;
    private final String topic;
    private final String transactionalId;

    private @Nullable BlockingClientCall<ProduceRequest, ProduceResponse> produceStream;
    private final Sequence.Builder sequence = Sequence.newBuilder();

    private @Nullable BlockingClientCall<TransactRequest, TransactResponse> transactStream;
    private ProducerIdentity transaction = ProducerIdentity.getDefaultInstance();
    private boolean isCommitUnanswered;

    StubWriters(RouteClients clients, String topic) throws Exception {
        this.clients = clients;
        this.topic = clients.route().qualify(topic);
        transactionalId = this.topic + "-stub";
        var stub = ProduceServiceGrpc.newBlockingV2Stub(clients.channel());
        var producer =
                clients.retry(() -> stub.initProducer(InitProducerRequest.getDefaultInstance()));
        sequence.setProducerId(producer.getProducerId())
                .setProducerEpoch(producer.getProducerEpoch());
    }

    /// Writes a record with a sequence number, and waits for its receipt.
    void produce(String value) throws Exception {
        var output = output(topic, value);
        var request =
                ProduceRequest.newBuilder()
                        .setRequestId(1)
                        .setTopic(output.getTopic())
                        .setPartition(0)
                        .setRecords(output.getRecords().toBuilder().setSequence(sequence))
                        .build();
        clients.retry(() -> tryProduce(request));
        sequence.setBaseSequence(sequence.getBaseSequence() + 1);
    }

    private ProduceResponse tryProduce(ProduceRequest request) throws Exception {
        var stream =
                produceStream != null
                        ? produceStream
                        : ProduceServiceGrpc.newBlockingV2Stub(clients.keepaliveChannel())
                                .produce();
        produceStream = null;
        var response = exchange(stream, request);
        if (response.hasError()) {
            throw cancel(stream, response.getError());
        }
        assertThat(response.getReceiptsList()).hasSize(1);
        produceStream = stream;
        return response;
    }

    /// Writes a record in a transaction, and repeats the transaction until it has committed.
    void transact(String value) throws Exception {
        boolean isCommitted;
        do {
            isCommitted = clients.retry(() -> tryTransact(value));
        } while (!isCommitted);
    }

    private boolean tryTransact(String value) throws Exception {
        var stream = transactStream;
        transactStream = null;
        var request = TransactRequest.newBuilder();
        if (stream == null) {
            stream =
                    TransactionServiceGrpc.newBlockingV2Stub(clients.keepaliveChannel()).transact();
            if (isCommitUnanswered) {
                request.getCommitBuilder()
                        .setTransactionalId(transactionalId)
                        .setProducer(transaction);
                boolean isCommitted = commit(stream, request.build());
                stream.halfClose();
                return isCommitted;
            }
            request.getStartBuilder().setTransactionalId(transactionalId);
            transaction = exchange(stream, request.build()).getStarted().getProducer();
        }
        stream.write(request.setWrite(output(topic, value)).build());
        boolean isCommitted =
                commit(stream, request.setCommit(TransactionCommit.getDefaultInstance()).build());
        transactStream = stream;
        return isCommitted;
    }

    private boolean commit(
            BlockingClientCall<TransactRequest, TransactResponse> stream, TransactRequest request)
            throws Exception {
        isCommitUnanswered = true;
        var ended = exchange(stream, request).getEnded();
        isCommitUnanswered = false;
        transaction = ended.getNextProducer();
        return ended.getCommitted();
    }

    /// Sends a request, and returns the next response that is not a keepalive message.
    private static <Q, R extends Message> R exchange(BlockingClientCall<Q, R> stream, Q request)
            throws Exception {
        stream.write(request);
        while (true) {
            var response = stream.read();
            if (response.getSerializedSize() > 0) {
                return response;
            }
        }
    }

    /// Cancels a stream because a response has an error, and returns that error as an exception.
    static StatusException cancel(BlockingClientCall<?, ?> stream, com.google.rpc.Status error) {
        stream.cancel(error.getMessage(), null);
        var trailers = new Metadata();
        trailers.put(RouteClients.REASON, "in a response");
        return Status.fromCodeValue(error.getCode())
                .withDescription(error.getMessage())
                .asException(trailers);
    }

    static Output output(String topic, String value) {
        var output = Output.newBuilder();
        output.getTopicBuilder().setName(topic);
        output.getRecordsBuilder().addRecordsBuilder().setValue(ByteString.copyFromUtf8(value));
        return output.build();
    }
}
