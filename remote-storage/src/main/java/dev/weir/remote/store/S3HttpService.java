// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import dev.weir.outbound.OutboundConfigException;
import dev.weir.outbound.OutboundHttp;

import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpService;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.utils.AttributeMap;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;

/// Makes the SDK's clients connect through [OutboundHttp]. The class is public because the SDK
/// creates it by name for the clients of STS and SSO, which its credential providers build
/// themselves.
public final class S3HttpService implements SdkHttpService {

    private static final int CONNECT_TIMEOUT_MS = 5_000;
    private static final int READ_TIMEOUT_MS = 20_000;

    /// A request got no response. The message names the host and the cause.
    static final class NoResponseException extends IOException {
        private final String advice;

        private NoResponseException(URI uri, IOException cause, String advice) {
            super(
                    "no response from "
                            + uri.getHost()
                            + (cause instanceof OutboundConfigException
                                    ? ""
                                    : " ("
                                            + cause.getClass().getSimpleName()
                                            + ": "
                                            + cause.getMessage()
                                            + ")"),
                    cause);
            this.advice = advice;
        }

        String advice() {
            return advice;
        }
    }

    /// Selects this service for the clients that are built without an HTTP client.
    static void register() {
        var properties = System.getProperties();
        properties.putIfAbsent(
                SdkSystemSetting.SYNC_HTTP_SERVICE_IMPL.property(), S3HttpService.class.getName());
        // The JDK keeps five idle connections by default, so more threads would repeat handshakes.
        properties.putIfAbsent("http.maxConnections", "64");
    }

    static SdkHttpClient newClient() {
        return new Client();
    }

    @Override
    public SdkHttpClient.Builder<?> createHttpClientBuilder() {
        return new ClientBuilder();
    }

    private static final class ClientBuilder implements SdkHttpClient.Builder<ClientBuilder> {
        @Override
        public SdkHttpClient buildWithDefaults(AttributeMap defaults) {
            return newClient();
        }
    }

    private static final class Client implements SdkHttpClient {
        // The AWS CLI reads this variable, but the SDK for Java does not.
        private final OutboundHttp http = OutboundHttp.shared().withDefaultBundle("AWS_CA_BUNDLE");
        private final SdkHttpClient connections = UrlConnectionHttpClient.create(this::open);

        private HttpURLConnection open(URI uri) {
            try {
                var connection = http.open(uri.toURL());
                connection.setConnectTimeout(CONNECT_TIMEOUT_MS);
                connection.setReadTimeout(READ_TIMEOUT_MS);
                return connection;
            } catch (IOException e) {
                throw new UncheckedIOException(explain(uri, e));
            }
        }

        private IOException explain(URI uri, IOException failure) {
            try {
                return new NoResponseException(uri, failure, http.advice(uri.toURL(), failure));
            } catch (IOException _) {
                return failure;
            }
        }

        @Override
        public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
            var prepared = connections.prepareRequest(request);
            return new ExecutableHttpRequest() {
                @Override
                public HttpExecuteResponse call() throws IOException {
                    try {
                        return prepared.call();
                    } catch (IOException e) {
                        throw explain(request.httpRequest().getUri(), e);
                    }
                }

                @Override
                public void abort() {
                    prepared.abort();
                }
            };
        }

        @Override
        public String clientName() {
            return connections.clientName();
        }

        @Override
        public void close() {
            connections.close();
        }
    }
}
