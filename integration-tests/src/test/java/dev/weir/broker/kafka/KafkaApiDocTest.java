// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.GeneratedDocChecker;
import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.kafka.protocol.KafkaFrameCodec;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;

import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.junit.jupiter.api.Test;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;

/// Checks that the table in `docs/reference/kafka-compatibility.md` lists the APIs and versions in
/// a node's `ApiVersions` response.
class KafkaApiDocTest {

    private static final String PAGE = "reference/kafka-compatibility.md";
    private static final String TABLE = "<!-- A test writes this table. -->\n";

    @SharedCluster private static TestNode node;

    @Test
    void docListsSupportedApisAndVersions() throws IOException {
        var page = Files.readString(Path.of("..", "docs", PAGE));
        assertThat(page).contains(TABLE);
        var prefix = page.substring(0, page.indexOf(TABLE) + TABLE.length());
        var table = new StringBuilder("\n| Request | Versions |\n|---|---|\n");
        for (var api : versions(node.node().port()).apiKeys()) {
            table.append(
                    "| %s | %d-%d |%n"
                            .formatted(
                                    KafkaApiNames.of(KafkaApi.find(api.apiKey()).orElseThrow()),
                                    api.minVersion(),
                                    api.maxVersion()));
        }

        GeneratedDocChecker.check(PAGE, prefix + table);
    }

    private static ApiVersionsResponseData versions(int port) throws IOException {
        short version = 3;
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            var request =
                    new ApiVersionsRequestData()
                            .setClientSoftwareName("test")
                            .setClientSoftwareVersion("1");
            for (var part :
                    KafkaFrameCodec.encodeRequest(
                            ByteBufAllocator.DEFAULT,
                            KafkaApi.API_VERSIONS,
                            version,
                            1,
                            "test",
                            request)) {
                write(part, socket);
            }
            var in = new DataInputStream(socket.getInputStream());
            var responseBytes = new byte[in.readInt()];
            in.readFully(responseBytes);
            var response = new ApiVersionsResponseData();
            KafkaFrameCodec.decodeResponse(
                    ByteBuffer.wrap(responseBytes), KafkaApi.API_VERSIONS, version, response);
            return response;
        }
    }

    private static void write(ByteBuf part, Socket socket) throws IOException {
        part.readBytes(socket.getOutputStream(), part.readableBytes());
        part.release();
    }
}
