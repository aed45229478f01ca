// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import dev.weir.testkit.FreePorts;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.regex.Pattern;

/// An HTTP proxy on the loopback address that records S3 requests, and delays or fails them. It
/// forwards bytes unchanged, so signatures stay valid. Thread-safe.
///
/// The SDK makes up to three attempts for each call, and each attempt is a request here.
public final class S3FaultProxy implements AutoCloseable {

    /// The head of a request.
    ///
    /// @param target the path, which starts with the bucket, and the query
    /// @param headers by lower-case name
    public record Request(String method, String target, Map<String, String> headers) {

        public StoreOperation operation() {
            return switch (method) {
                case "PUT" ->
                        headers.containsKey("x-amz-copy-source")
                                ? StoreOperation.COPY
                                : StoreOperation.PUT;
                case "DELETE", "POST" -> StoreOperation.DELETE;
                default -> target.contains("list-type=") ? StoreOperation.LIST : StoreOperation.GET;
            };
        }
    }

    /// The proxy's handling of a request.
    public sealed interface Action {

        Action FORWARD = new Forward(Long.MAX_VALUE);

        /// The server executes the request, but the client gets no response.
        Action LOSE_RESPONSE = new Forward(0);

        /// Closes the connection without forwarding the request.
        Action DISCONNECT = new Disconnect();

        /// Does not read the request's body until the rule changes, and then applies the new rule.
        Action HOLD = new Hold();

        Action UNAVAILABLE = error(503, "ServiceUnavailable", "The store is down");
        Action DENY = error(403, "AccessDenied", "Access Denied");

        /// Answers with an error in the format of S3.
        static Action error(int status, String code, String message) {
            return new Respond(
                    status,
                    Map.of(),
                    "<Error><Code>%s</Code><Message>%s</Message></Error>".formatted(code, message));
        }

        /// Forwards the request, and closes the connection if the response exceeds a size.
        record Forward(long maxResponseBytes) implements Action {}

        /// Answers without forwarding the request.
        record Respond(int status, Map<String, String> headers, String body) implements Action {}

        record Disconnect() implements Action {}

        record Hold() implements Action {}
    }

    private record Rule(Function<Request, Action> actions, CountDownLatch replaced) {}

    private static final int BUFFER_BYTES = 64 << 10;
    private static final Pattern CRC_HEADERS =
            Pattern.compile("x-amz-trailer|checksum|aws-chunked|STREAMING-");

    private final int serverPort;
    private final ServerSocket listener;
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final ConcurrentLinkedQueue<Request> requests = new ConcurrentLinkedQueue<>();
    private volatile Rule rule = new Rule(_ -> Action.FORWARD, new CountDownLatch(1));
    private volatile Duration latency = Duration.ZERO;

    public S3FaultProxy(S3Server server) {
        this(server.port());
    }

    /// @param serverPort a loopback port, to which the proxy connects only to forward a request
    public S3FaultProxy(int serverPort) {
        this.serverPort = serverPort;
        try {
            listener = new ServerSocket(FreePorts.next(), 512, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        spawn(this::accept);
    }

    /// Returns the value for `remote.storage.endpoint`.
    public String endpoint() {
        return "http://127.0.0.1:" + listener.getLocalPort();
    }

    /// Returns the same location, reached through this proxy.
    public StoreLocation.S3 route(StoreLocation.S3 location) {
        return new StoreLocation.S3(
                location.bucket(),
                location.prefix(),
                Optional.of(URI.create(endpoint())),
                location.region(),
                location.options());
    }

    /// Delays each later request.
    public void setLatency(Duration delay) {
        latency = delay;
    }

    /// Sets the action for later and held requests. The function runs on the connection's thread,
    /// and may block.
    public synchronized void setRule(Function<Request, Action> actions) {
        var previous = rule;
        rule = new Rule(actions, new CountDownLatch(1));
        previous.replaced().countDown();
    }

    /// Applies an action to one operation, and forwards all others.
    public void setRule(StoreOperation operation, Action action) {
        setRule(request -> request.operation() == operation ? action : Action.FORWARD);
    }

    /// Sets the rule of a store that has no CRC trailers, checksum headers or bulk deletion.
    public void rejectCrcTrailersAndBulkDeletion() {
        setRule(
                request ->
                        request.method().equals("POST")
                                        || CRC_HEADERS.matcher(request.headers().toString()).find()
                                ? Action.error(501, "NotImplemented", "Not implemented")
                                : Action.FORWARD);
    }

    /// Removes the latency and the rule.
    public void heal() {
        setLatency(Duration.ZERO);
        setRule(_ -> Action.FORWARD);
    }

    /// Returns the requests that have arrived since [#clearRequests], in order.
    public List<Request> requests() {
        return List.copyOf(requests);
    }

    public long requestCount(StoreOperation operation) {
        return requests.stream().filter(request -> request.operation() == operation).count();
    }

    public void clearRequests() {
        requests.clear();
    }

    @Override
    public void close() {
        setRule(_ -> Action.DISCONNECT);
        try {
            listener.close();
            for (var socket : sockets) {
                socket.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void accept() {
        try {
            while (true) {
                var client = listener.accept();
                sockets.add(client);
                spawn(new Connection(client)::serve);
            }
        } catch (IOException _) {
            // The proxy was closed.
        }
    }

    private Action decide(Request request) throws InterruptedException {
        requests.add(request);
        Thread.sleep(latency);
        while (true) {
            var current = rule;
            var action = current.actions().apply(request);
            if (!(action instanceof Action.Hold)) {
                return action;
            }
            current.replaced().await();
        }
    }

    private static void spawn(Runnable task) {
        Thread.ofPlatform().daemon().name("s3-fault-proxy").start(task);
    }

    /// The client sends a request only after the previous response, so responses need no parsing.
    private final class Connection {
        private final Socket client;
        private final Socket server = new Socket();
        private final AtomicLong allowedResponseBytes = new AtomicLong();

        Connection(Socket client) {
            this.client = client;
        }

        void serve() {
            try (client;
                    server) {
                client.setTcpNoDelay(true);
                var in = new BufferedInputStream(client.getInputStream());
                while (true) {
                    var request = readHead(in);
                    switch (decide(request)) {
                        case Action.Forward forward -> forward(request, in, forward);
                        case Action.Respond response -> respond(request, in, response);
                        case Action.Disconnect _, Action.Hold _ -> {
                            return;
                        }
                    }
                }
            } catch (IOException | InterruptedException _) {
                // One side closed the connection.
            } finally {
                sockets.remove(client);
            }
        }

        private void forward(Request request, InputStream in, Action.Forward action)
                throws IOException {
            if (!server.isConnected()) {
                server.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), serverPort));
                server.setTcpNoDelay(true);
                spawn(this::relayResponses);
            }
            allowedResponseBytes.set(action.maxResponseBytes());
            write(
                    server,
                    request.method() + " " + request.target() + " HTTP/1.1",
                    request.headers(),
                    "");
            copyBody(request, in, server.getOutputStream());
        }

        private void respond(Request request, InputStream in, Action.Respond response)
                throws IOException {
            if (!request.headers().containsKey("expect")) {
                copyBody(request, in, OutputStream.nullOutputStream());
            }
            var headers = new TreeMap<>(response.headers());
            headers.putIfAbsent("Content-Length", Integer.toString(response.body().length()));
            write(client, "HTTP/1.1 " + response.status() + " Injected", headers, response.body());
        }

        private void relayResponses() {
            var buffer = new byte[BUFFER_BYTES];
            try (client;
                    server) {
                for (int read; (read = server.getInputStream().read(buffer)) > 0; ) {
                    var isInterim =
                            new String(buffer, 0, Math.min(read, 12), StandardCharsets.ISO_8859_1)
                                    .equals("HTTP/1.1 100");
                    var allowed =
                            isInterim
                                    ? read
                                    : Math.min(read, allowedResponseBytes.getAndAdd(-read));
                    client.getOutputStream().write(buffer, 0, (int) allowed);
                    if (allowed < read) {
                        return;
                    }
                }
            } catch (IOException _) {
                // One side closed the connection.
            }
        }
    }

    private static Request readHead(InputStream in) throws IOException {
        var start = readLine(in).split(" ", 3);
        var headers = new LinkedHashMap<String, String>();
        for (var line = readLine(in); !line.isEmpty(); line = readLine(in)) {
            var header = line.split(":", 2);
            headers.put(header[0].toLowerCase(Locale.ROOT), header[1].strip());
        }
        return new Request(start[0], start[1], headers);
    }

    private static String readLine(InputStream in) throws IOException {
        var line = new StringBuilder();
        for (var next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException();
            }
            line.append((char) next);
        }
        return line.toString().strip();
    }

    private static void copyBody(Request request, InputStream in, OutputStream out)
            throws IOException {
        var left = Long.parseLong(request.headers().getOrDefault("content-length", "0"));
        var buffer = new byte[(int) Math.min(left, BUFFER_BYTES)];
        while (left > 0) {
            var read = in.read(buffer, 0, (int) Math.min(left, buffer.length));
            if (read < 0) {
                throw new EOFException();
            }
            out.write(buffer, 0, read);
            left -= read;
        }
    }

    private static void write(
            Socket socket, String firstLine, Map<String, String> headers, String body)
            throws IOException {
        var message = new StringBuilder(firstLine).append("\r\n");
        headers.forEach(
                (name, value) -> message.append(name).append(": ").append(value).append("\r\n"));
        socket.getOutputStream()
                .write((message + "\r\n" + body).getBytes(StandardCharsets.ISO_8859_1));
    }
}
