// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.transaction.TransactionService;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.replica.core.transaction.ProducerIdentity;

import io.grpc.Channel;
import io.grpc.StatusRuntimeException;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// A transactional producer that calls one node's [TransactionService] directly, and appends its
/// batches through that node's gRPC API. It never aborts by itself. Not thread-safe.
public final class TestTransactionalProducer {

    /// An anonymous client.
    public static final RequestContext CALLER =
            RequestContext.ofConnection(
                    Principal.ANONYMOUS, "grpc", null, RequestContext.Source.CLIENT);

    /// Longer than any test, so that no transaction ends by a timeout.
    public static final int TIMEOUT_MS = 600_000;

    private final TransactionService service;
    private final RequestContext caller;
    private final Channel channel;
    private final String id;
    private final Map<String, Integer> sequences = new HashMap<>();
    private ProducerIdentity identity;

    /// Initializes the transactional id.
    public TestTransactionalProducer(
            BrokerNode node, Channel channel, String id, RequestContext caller) {
        this.caller = caller;
        this.service = node.transactions();
        this.channel = channel;
        this.id = id;
        identity = service.init(id, TIMEOUT_MS, Optional.empty(), caller).join();
    }

    /// Returns a node's transaction service.
    public static TransactionService serviceOf(BrokerNode node) {
        return node.transactions();
    }

    /// Repeats an assertion until it holds, for at most 30 seconds. A failed gRPC call is repeated
    /// too.
    public static void eventually(Runnable assertion) {
        await().atMost(Duration.ofSeconds(30))
                .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                .untilAsserted(assertion::run);
    }

    public String id() {
        return id;
    }

    public ProducerIdentity identity() {
        return identity;
    }

    /// Appends one record in the current transaction, and retries the errors that allow it.
    public void write(String topic, int partition, String value) {
        int sequence = sequences.merge(topic + "-" + partition, 1, Integer::sum) - 1;
        var batch =
                new RecordBatchBuilder(Compression.NONE, 1_024)
                        .producer(identity.producerId(), identity.epoch(), sequence)
                        .transactional();
        var _ = batch.tryAppend(System.currentTimeMillis(), null, value.getBytes(UTF_8), List.of());
        var request =
                AppendRequest.newBuilder()
                        .setPartition(partition)
                        .setTransactionalId(id)
                        .setRecordBatch(ByteString.copyFrom(batch.build()));
        request.getTopicBuilder().setName(topic);
        eventually(() -> assertThat(tryAppend(request.build())).as("the batch is stored").isTrue());
    }

    private boolean tryAppend(AppendRequest request) {
        try {
            var _ = ProduceServiceGrpc.newBlockingStub(channel).append(request);
            return true;
        } catch (StatusRuntimeException e) {
            if (PeerClient.failure(0, e, true) instanceof ApiException rejected
                    && rejected.error().reason().retry() == ErrorReason.Retry.NO) {
                throw rejected;
            }
            return false;
        }
    }

    /// Requests the end of the current transaction, and returns whether it was committed.
    public boolean end(boolean isCommit) {
        var ended = service.end(id, identity, isCommit, caller).join();
        identity = ended.next();
        sequences.clear();
        return ended.isCommitted();
    }
}
