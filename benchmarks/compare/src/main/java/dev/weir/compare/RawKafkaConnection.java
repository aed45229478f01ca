// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.InitProducerIdRequest;
import org.apache.kafka.common.requests.InitProducerIdResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestHeader;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.concurrent.ExecutionException;

/// A blocking connection that sends individual Kafka requests. Benchmarks use it to imitate
/// thousands of clients, because that many real clients would load the machine more than the
/// cluster does. Not thread-safe.
final class RawKafkaConnection implements AutoCloseable {
    private static final int TIMEOUT_MS = 60_000;
    private static final int RETRY_DELAY_MS = 50;

    /// The last version that identifies topics by name.
    private static final short PRODUCE_VERSION = 12;

    private final Socket socket;

    RawKafkaConnection(Node node) throws IOException {
        socket = new Socket(node.host(), node.port());
        socket.setSoTimeout(TIMEOUT_MS);
    }

    /// Makes the request with which every client begins.
    void requestApiVersions() throws IOException, ExecutionException {
        call(new ApiVersionsRequest.Builder().build());
    }

    /// Gets a new producer id, and writes one record with it to partition 0, which the node must
    /// lead.
    void writeAsNewProducer(String topic) throws IOException, ExecutionException {
        var init =
                new InitProducerIdRequestData()
                        .setTransactionalId(null)
                        .setTransactionTimeoutMs(TIMEOUT_MS);
        var producer =
                ((InitProducerIdResponse)
                                call(new InitProducerIdRequest.Builder(init).build((short) 4)))
                        .data();
        var batch =
                MemoryRecords.withIdempotentRecords(
                        Compression.NONE,
                        producer.producerId(),
                        producer.producerEpoch(),
                        0,
                        new SimpleRecord(System.currentTimeMillis(), new byte[100]));
        var topicData = new ProduceRequestData.TopicProduceData().setName(topic);
        topicData
                .partitionData()
                .add(new ProduceRequestData.PartitionProduceData().setRecords(batch));
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(TIMEOUT_MS);
        request.topicData().add(topicData);
        call(new ProduceRequest(request, PRODUCE_VERSION));
    }

    private AbstractResponse call(AbstractRequest request) throws IOException, ExecutionException {
        for (int waitedMs = 0; ; waitedMs += RETRY_DELAY_MS) {
            var response = exchange(request);
            var error =
                    response.errorCounts().keySet().stream()
                            .filter(each -> each != Errors.NONE)
                            .findAny()
                            .map(Errors::exception);
            if (error.isEmpty()) {
                return response;
            }
            if (!(error.get() instanceof RetriableException) || waitedMs >= TIMEOUT_MS) {
                throw new ExecutionException(error.get());
            }
            WaitUtils.settle(RETRY_DELAY_MS);
        }
    }

    private AbstractResponse exchange(AbstractRequest request) throws IOException {
        var header = new RequestHeader(request.apiKey(), request.version(), "benchmark", 0);
        var message = request.serializeWithHeader(header);
        var frame = ByteBuffer.allocate(Integer.BYTES + message.remaining());
        socket.getOutputStream().write(frame.putInt(message.remaining()).put(message).array());
        var input = new DataInputStream(socket.getInputStream());
        var response = new byte[input.readInt()];
        input.readFully(response);
        return AbstractResponse.parseResponse(ByteBuffer.wrap(response), header);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
