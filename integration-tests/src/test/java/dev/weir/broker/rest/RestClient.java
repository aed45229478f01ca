// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;

import dev.weir.broker.TestNode;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Calls the schema registry's REST API over one socket, so that tests control every byte and know
/// that the connection is reused. Single quotes in bodies and schemas stand for double quotes.
public final class RestClient implements AutoCloseable {

    private final Socket socket;
    private final InputStream input;
    private String headers = "";

    public record Response(int status, String headers, String body) {
        JsonObject json() {
            return JsonParser.parseString(ok()).getAsJsonObject();
        }

        /// Returns the body of a response that must be successful.
        public String ok() {
            assertThat(status).as(body).isEqualTo(200);
            return body;
        }

        public int id() {
            return json().get("id").getAsInt();
        }

        String schema() {
            return json().get("schema").getAsString();
        }

        void assertError(int code, String... phrases) {
            assertThat(status).as(body).isEqualTo(code < 1_000 ? code : code / 100);
            assertThat(body).startsWith("{\"error_code\":" + code + ",");
            Stream.of(phrases).forEach(phrase -> assertThat(body).contains(phrase));
        }
    }

    public RestClient(Socket socket) throws IOException {
        this.socket = socket;
        this.input = new BufferedInputStream(socket.getInputStream());
        socket.setSoTimeout(60_000);
        socket.setTcpNoDelay(true);
    }

    static RestClient connect(TestNode node) throws IOException {
        return new RestClient(new Socket(InetAddress.getLoopbackAddress(), node.node().port()));
    }

    /// Returns the body of a registration. Each of `members` has the form `'name':value`.
    public static String schema(String type, String text, String... members) {
        return "{'schemaType':'%s','schema':%s%s}"
                .formatted(
                        type,
                        new JsonPrimitive(text.replace('\'', '"')),
                        Stream.of(members)
                                .map(member -> "," + member)
                                .collect(Collectors.joining()));
    }

    /// Replaces the additional headers of the following requests.
    RestClient withHeaders(String... lines) {
        headers = Stream.of(lines).map(line -> line + "\r\n").collect(Collectors.joining());
        return this;
    }

    public Response get(String path) throws IOException {
        return call("GET " + path, "");
    }

    public Response register(String subject, String body) throws IOException {
        return call("POST /subjects/" + subject + "/versions", body);
    }

    public Response call(String methodAndPath, String body) throws IOException {
        write(request(methodAndPath, body));
        return read();
    }

    String request(String methodAndPath, String body) {
        int length = body.getBytes(StandardCharsets.UTF_8).length;
        return head(methodAndPath, "Content-Length: " + length) + body.replace('\'', '"');
    }

    String head(String methodAndPath, String lastHeader) {
        return methodAndPath
                + " HTTP/1.1\r\n"
                + headers
                + (headers.contains("Host: ") ? "" : "Host: localhost\r\n")
                + lastHeader
                + "\r\n\r\n";
    }

    void write(String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
    }

    Response read() throws IOException {
        var head = new StringBuilder();
        while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
            int next = input.read();
            if (next < 0) {
                throw new EOFException("the node has closed the connection");
            }
            head.append((char) next);
        }
        var length = Pattern.compile("(?i)content-length: (\\d+)").matcher(head);
        var body = input.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0);
        return new Response(
                Integer.parseInt(head.substring(9, 12)),
                head.toString(),
                new String(body, StandardCharsets.UTF_8));
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
