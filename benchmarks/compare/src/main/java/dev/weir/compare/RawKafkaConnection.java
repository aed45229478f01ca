// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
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
import java.util.List;
import java.util.Optional;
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
    private final DataInputStream input;

    RawKafkaConnection(Node node) throws IOException {
        socket = new Socket(node.host(), node.port());
        socket.setSoTimeout(TIMEOUT_MS);
        socket.setTcpNoDelay(true);
        input = new DataInputStream(socket.getInputStream());
    }

    /// Makes the request with which every client begins.
    void requestApiVersions() throws IOException, ExecutionException {
        call(new ApiVersionsRequest.Builder().build());
    }

    /// Gets a new producer id.
    InitProducerIdResponseData newProducer() throws IOException, ExecutionException {
        var init =
                new InitProducerIdRequestData()
                        .setTransactionalId(null)
                        .setTransactionTimeoutMs(TIMEOUT_MS);
        var response = call(new InitProducerIdRequest.Builder(init).build((short) 4));
        return ((InitProducerIdResponse) response).data();
    }

    /// Gets a new producer id, and writes one record with it to partition 0, which the node must
    /// lead.
    void writeAsNewProducer(String topic) throws IOException, ExecutionException {
        var producer = newProducer();
        var batch =
                MemoryRecords.withIdempotentRecords(
                        Compression.NONE,
                        producer.producerId(),
                        producer.producerEpoch(),
                        0,
                        new SimpleRecord(System.currentTimeMillis(), new byte[100]));
        call(produceRequest(topic, List.of(new PartitionProduceData().setRecords(batch))));
    }

    /// Returns a request with `acks=all`.
    static ProduceRequest produceRequest(String topic, List<PartitionProduceData> partitions) {
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(TIMEOUT_MS);
        request.topicData()
                .add(
                        new ProduceRequestData.TopicProduceData()
                                .setName(topic)
                                .setPartitionData(partitions));
        return new ProduceRequest(request, PRODUCE_VERSION);
    }

    /// Throws the first error in the response to a [#produceRequest], if it has one.
    static void checkProduceResponse(ByteBuffer frame) throws ExecutionException {
        var response =
                AbstractResponse.parseResponse(frame, header(ApiKeys.PRODUCE, PRODUCE_VERSION));
        var error = errorOf(response);
        if (error.isPresent()) {
            throw new ExecutionException(response.toString(), error.get());
        }
    }

    /// Sends a request and returns its response. Retries for a minute after a retriable error.
    AbstractResponse call(AbstractRequest request) throws IOException, ExecutionException {
        for (int waitedMs = 0; ; waitedMs += RETRY_DELAY_MS) {
            send(request);
            var response =
                    AbstractResponse.parseResponse(
                            readFrame(), header(request.apiKey(), request.version()));
            var error = errorOf(response);
            if (error.isEmpty()) {
                return response;
            }
            if (!(error.get() instanceof RetriableException) || waitedMs >= TIMEOUT_MS) {
                throw new ExecutionException(error.get());
            }
            WaitUtils.settle(RETRY_DELAY_MS);
        }
    }

    /// Sends a request without waiting for its response.
    void send(AbstractRequest request) throws IOException {
        writeFrame(request.serializeWithHeader(header(request.apiKey(), request.version())));
    }

    /// Sends a message, preceded by its length.
    void writeFrame(ByteBuffer message) throws IOException {
        var frame = ByteBuffer.allocate(Integer.BYTES + message.remaining());
        socket.getOutputStream().write(frame.putInt(message.remaining()).put(message).array());
    }

    /// Waits for the next message, and returns it without its length. Another thread may send
    /// meanwhile.
    ByteBuffer readFrame() throws IOException {
        var message = new byte[input.readInt()];
        input.readFully(message);
        return ByteBuffer.wrap(message);
    }

    private static RequestHeader header(ApiKeys api, short version) {
        return new RequestHeader(api, version, "benchmark", 0);
    }

    private static Optional<ApiException> errorOf(AbstractResponse response) {
        return response.errorCounts().keySet().stream()
                .filter(each -> each != Errors.NONE)
                .findAny()
                .map(Errors::exception);
    }

    /// Lets [#readFrame] wait without a limit, instead of for a minute.
    void disableTimeout() throws IOException {
        socket.setSoTimeout(0);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
