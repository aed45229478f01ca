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

/// A connection to a broker, for one question at a time. One thread.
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

    /// Versions that the broker takes, both inclusive.
    private record VersionRange(short lowest, short highest) {}

    private SourceBrokerConnection(String address, Socket socket) throws IOException {
        this.address = address;
        this.socket = socket;
        this.in = new DataInputStream(socket.getInputStream());
    }

    /// Connects and logs in.
    ///
    /// @throws MigrationException it did not come about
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
                    "%s answers, but not with the TLS that is wanted (%s): check security.protocol and the certificates"
                            .formatted(address, e.getMessage()),
                    e);
        } catch (IOException e) {
            throw MigrationException.retriable(
                    "%s does not answer (%s): name the address of a broker of Kafka"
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
        checkError(response.errorCode(), "its versions", null);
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
                    "%s offers %s, not %s"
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
            throw MigrationException.fatal(address + " does not know the password itself");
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

    /// The version in which both sides speak of something.
    ///
    /// @param highest that the caller can fill and read
    /// @throws MigrationException there is none
    short version(KafkaApi api, int highest) {
        var range = versions.get(api.key());
        int version = range == null ? -1 : Math.min(highest, range.highest());
        if (range == null || version < range.lowest() || version < api.minVersion()) {
            throw MigrationException.fatal(address + " does not know " + api + " as it is asked");
        }
        return (short) version;
    }

    /// Asks in the version that [#version] says.
    ///
    /// @param response is filled
    /// @throws MigrationException no answer came; the connection is of no more use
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
                throw new IOException("an answer of " + length + " bytes: is this a broker?");
            }
            var bytes = ByteBuffer.wrap(in.readNBytes(length));
            if (bytes.remaining() < length) {
                throw new IOException("the connection ended");
            }
            var accessor = new ByteBufferAccessor(bytes);
            var responseHeader = new ResponseHeaderData(accessor, responseHeaderVersion);
            if (responseHeader.correlationId() != correlationId) {
                throw new IOException("an answer to another question");
            }
            response.read(accessor, version);
            return response;
        } catch (IOException e) {
            close();
            throw MigrationException.retriable(address + " does not answer: " + e.getMessage(), e);
        }
    }

    /// Whether it is of no more use: an answer was missed, or it was closed.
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

    /// @param operation was asked for, in the message
    private void checkError(
            short error, String operation, @org.jspecify.annotations.Nullable String message) {
        if (error != 0) {
            var code = Errors.forCode(error);
            throw MigrationException.fatal(
                    "%s refuses %s: %s"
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
            // Nothing more is wanted of it.
        }
    }
}
