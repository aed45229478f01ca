// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.kafka.KafkaApi;

import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

import javax.net.ssl.SSLException;

/// A blocking connection to one broker of the source Kafka cluster, with one request in flight at a
/// time. Not thread-safe.
final class SourceBrokerConnection implements AutoCloseable {

    private static final String CLIENT_ID = "weir-migrate";
    private static final int MAX_RESPONSE_BYTES = 128 << 20;
    private static final short SASL_HANDSHAKE = 17;
    private static final short SASL_AUTHENTICATE = 36;

    private final String address;
    private final Socket socket;
    private final DataInputStream in;
    private final Map<Short, VersionRange> versions = new HashMap<>();
    private int correlationId;
    private boolean isBroken;

    /// The inclusive range of versions that the broker supports for an API.
    private record VersionRange(short lowest, short highest) {}

    private SourceBrokerConnection(String address, Socket socket) throws IOException {
        this.address = address;
        this.socket = socket;
        this.in = new DataInputStream(socket.getInputStream());
    }

    /// Connects, authenticates and fetches the supported API versions.
    ///
    /// @throws MigrationException if any of these steps fails
    static SourceBrokerConnection open(String host, int port, SourceSecurityConfig security) {
        var address = host + ":" + port;
        try {
            var connection = new SourceBrokerConnection(address, security.connect(host, port));
            try {
                var login = security.login();
                if (login != null) {
                    connection.logIn(login);
                }
                connection.fetchApiVersions();
                return connection;
            } catch (RuntimeException e) {
                connection.close();
                throw e;
            }
        } catch (SSLException e) {
            throw MigrationException.fatal(
                    "the TLS handshake with %s failed (%s): check security.protocol and the certificates"
                            .formatted(address, e.getMessage()),
                    e);
        } catch (IOException e) {
            throw MigrationException.retriable(
                    "cannot connect to %s (%s): specify the address of a Kafka broker"
                            .formatted(address, e.getMessage()),
                    e);
        }
    }

    private void fetchApiVersions() {
        var response =
                exchange(
                        KafkaApi.API_VERSIONS.key(),
                        (short) 0,
                        (short) 1,
                        (short) 0,
                        new ApiVersionsRequestData(),
                        new ApiVersionsResponseData());
        checkError(response.errorCode(), "the ApiVersions request", null);
        response.apiKeys()
                .forEach(
                        api ->
                                versions.put(
                                        api.apiKey(),
                                        new VersionRange(api.minVersion(), api.maxVersion())));
    }

    private void logIn(SourceSecurityConfig.Login login) {
        var mechanism = new SaslHandshakeRequestData().setMechanism(login.mechanism());
        var offered =
                exchange(
                        SASL_HANDSHAKE,
                        (short) 1,
                        (short) 1,
                        (short) 0,
                        mechanism,
                        new SaslHandshakeResponseData());
        if (offered.errorCode() != 0) {
            throw MigrationException.fatal(
                    "%s supports the SASL mechanisms %s, not %s"
                            .formatted(address, offered.mechanisms(), login.mechanism()));
        }
        if (login.mechanism().equals("PLAIN")) {
            var authBytes = "\0" + login.user() + "\0" + login.password();
            var _ = authenticate(authBytes.getBytes(StandardCharsets.UTF_8));
            return;
        }
        var scram = new ScramClient(login);
        if (!scram.verifyServerSignature(
                authenticate(scram.clientFinalMessage(authenticate(scram.clientFirstMessage()))))) {
            throw MigrationException.fatal(
                    "SCRAM authentication failed: "
                            + address
                            + " sent an invalid server signature");
        }
    }

    private byte[] authenticate(byte[] authBytes) {
        var response =
                exchange(
                        SASL_AUTHENTICATE,
                        (short) 0,
                        (short) 1,
                        (short) 0,
                        new SaslAuthenticateRequestData().setAuthBytes(authBytes),
                        new SaslAuthenticateResponseData());
        checkError(response.errorCode(), "the login", response.errorMessage());
        return response.authBytes();
    }

    /// Returns the highest version of `api` that both sides support.
    ///
    /// @param highest the highest version that the caller can write and read
    /// @throws MigrationException if there is no common version
    short version(KafkaApi api, int highest) {
        var range = versions.get(api.key());
        int version = range == null ? -1 : Math.min(highest, range.highest());
        if (range == null || version < range.lowest() || version < api.minVersion()) {
            throw MigrationException.fatal(
                    address + " does not support a compatible version of " + api);
        }
        return (short) version;
    }

    /// Sends a request in the version that [#version] selects and waits for the response.
    ///
    /// @param response filled in and returned
    /// @throws MigrationException if no response arrives; the connection is then unusable
    <T extends ApiMessage> T send(KafkaApi api, int highest, ApiMessage request, T response) {
        short version = version(api, highest);
        return exchange(
                api.key(),
                version,
                api.requestHeaderVersion(version),
                api.responseHeaderVersion(version),
                request,
                response);
    }

    private <T extends ApiMessage> T exchange(
            short key,
            short version,
            short headerVersion,
            short responseHeaderVersion,
            ApiMessage request,
            T response) {
        var header =
                new RequestHeaderData()
                        .setRequestApiKey(key)
                        .setRequestApiVersion(version)
                        .setCorrelationId(++correlationId)
                        .setClientId(CLIENT_ID);
        try {
            socket.getOutputStream().write(serialize(header, headerVersion, request, version));
            int length = in.readInt();
            if (length < 4 || length > MAX_RESPONSE_BYTES) {
                throw new IOException(
                        "invalid response length of "
                                + length
                                + " bytes; this may not be a Kafka broker");
            }
            var bytes = ByteBuffer.wrap(in.readNBytes(length));
            if (bytes.remaining() < length) {
                throw new IOException("the connection was closed");
            }
            var accessor = new ByteBufferAccessor(bytes);
            var responseHeader = new ResponseHeaderData(accessor, responseHeaderVersion);
            if (responseHeader.correlationId() != correlationId) {
                throw new IOException("the response has an unexpected correlation id");
            }
            response.read(accessor, version);
            return response;
        } catch (IOException e) {
            close();
            throw MigrationException.retriable(address + " did not respond: " + e.getMessage(), e);
        }
    }

    /// Returns whether the connection has failed or was closed.
    boolean isBroken() {
        return isBroken;
    }

    private static byte[] serialize(
            ApiMessage header, short headerVersion, ApiMessage body, short version) {
        var cache = new ObjectSerializationCache();
        var size = new MessageSizeAccumulator();
        header.addSize(size, cache, headerVersion);
        body.addSize(size, cache, version);
        var bytes = ByteBuffer.allocate(4 + size.totalSize()).putInt(size.totalSize());
        var accessor = new ByteBufferAccessor(bytes);
        header.write(accessor, cache, headerVersion);
        body.write(accessor, cache, version);
        return bytes.array();
    }

    /// Throws if `error` is not 0.
    ///
    /// @param operation describes the request in the error message
    private void checkError(
            short error, String operation, @org.jspecify.annotations.Nullable String message) {
        if (error != 0) {
            var code = Errors.forCode(error);
            throw MigrationException.fatal(
                    "%s rejected %s: %s"
                            .formatted(
                                    address,
                                    operation,
                                    message == null ? code.message() : message));
        }
    }

    @Override
    public void close() {
        isBroken = true;
        try {
            socket.close();
        } catch (IOException ignored) {
            // The socket is being discarded anyway.
        }
    }
}
