// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;

import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.net.ClusterIdHeader;

import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests which warnings the client logs when an address stops responding or starts to lead to a
/// different cluster.
class ClusterIdWarningTest {

    /// Makes the addresses unique, because concurrent tests share the logger.
    private static final AtomicInteger NEXT_HOST = new AtomicInteger(1);

    private final String host = "127.37.0." + NEXT_HOST.getAndIncrement();
    private final String bootstrap = host + ":1";
    private final String advertised = host + ":2";
    private final List<String> warnings = new CopyOnWriteArrayList<>();
    private final List<Server> servers = new CopyOnWriteArrayList<>();
    private final BlockingQueue<Thread> channelOpeners = new LinkedBlockingQueue<>();
    private final Logger logger = (Logger) LoggerFactory.getLogger(ClusterIdVerifier.class);
    private final AppenderBase<ILoggingEvent> appender =
            new AppenderBase<>() {
                @Override
                protected void append(ILoggingEvent event) {
                    var line = event.getFormattedMessage();
                    if (line.contains(host + ":") && !line.startsWith("Cannot reach any node")) {
                        warnings.add(line);
                    }
                }
            };
    private final NodeConnections nodes =
            new NodeConnections(
                    ConnectionConfig.of(bootstrap),
                    address -> {
                        channelOpeners.add(Thread.currentThread());
                        return InProcessChannelBuilder.forName(address).directExecutor().build();
                    },
                    address -> false);

    ClusterIdWarningTest() {
        appender.start();
        logger.addAppender(appender);
    }

    @AfterEach
    void close() {
        logger.detachAppender(appender);
        nodes.close();
        servers.forEach(Server::shutdownNow);
    }

    @Test
    void restartOfNodesIsNotReportedAsMismatch() throws Exception {
        for (var address : List.of(bootstrap, advertised)) {
            stop(start(address, "a"), address);
            start(address, "a");
        }

        assertThat(warnings).isEmpty();
    }

    @Test
    void otherClusterAtBootstrapAddressIsReportedOnceAsReplacement() throws Exception {
        stop(start(bootstrap, "a"), bootstrap);

        start(bootstrap, "b");
        call(bootstrap);

        assertThat(warnings)
                .singleElement()
                .asString()
                .contains("belongs to cluster b", "If the cluster was replaced");
    }

    @Test
    void serverWithoutClusterIdIsNotReportedAsReplacement() throws Exception {
        stop(start(bootstrap, "a"), bootstrap);

        var unrelated = start(bootstrap, null);

        assertThat(warnings)
                .singleElement()
                .asString()
                .contains("is not a Weir node")
                .doesNotContain("replaced");

        unrelated.shutdownNow().awaitTermination();
        start(bootstrap, "b");

        assertThat(warnings).hasSize(2).last().asString().contains("If the cluster was replaced");
    }

    @Test
    void advertisedAddressThatNeverRespondedIsReported() throws Exception {
        start(bootstrap, "a");

        probe(advertised);

        assertThat(warnings)
                .singleElement()
                .asString()
                .contains(
                        "No response from the advertised address " + advertised,
                        "advertised.address on that node");
    }

    /// Starts a server that fails every call with `clusterId` in the trailers, and calls it.
    private Server start(String address, @Nullable String clusterId) throws IOException {
        ServerCallHandler<GetServerInfoRequest, GetServerInfoResponse> handler =
                (call, headers) -> {
                    var trailers = new Metadata();
                    if (clusterId != null) {
                        trailers.put(ClusterIdHeader.KEY, clusterId);
                    }
                    call.close(Status.UNIMPLEMENTED, trailers);
                    return new ServerCall.Listener<>() {};
                };
        var service =
                ServerServiceDefinition.builder(MetadataServiceGrpc.SERVICE_NAME)
                        .addMethod(MetadataServiceGrpc.getGetServerInfoMethod(), handler)
                        .build();
        var server =
                InProcessServerBuilder.forName(address)
                        .directExecutor()
                        .addService(service)
                        .build()
                        .start();
        servers.add(server);
        nodes.channel(address).resetConnectBackoff();
        call(address);
        return server;
    }

    private void stop(Server server, String address) throws InterruptedException {
        server.shutdownNow().awaitTermination();
        nodes.markUnreachable(address);
        probe(address);
    }

    /// Probes an address without a server, and waits for the probe, which opens a new channel.
    private void probe(String address) throws InterruptedException {
        var unused = nodes.channel(address);
        channelOpeners.clear();
        nodes.probeAsync(address);
        var prober = channelOpeners.poll(20, TimeUnit.SECONDS);
        assertThat(prober).isNotNull();
        prober.join();
    }

    private void call(String address) {
        assertThatThrownBy(
                        () ->
                                MetadataServiceGrpc.newBlockingStub(nodes.channel(address))
                                        .withWaitForReady()
                                        .withDeadlineAfter(20, TimeUnit.SECONDS)
                                        .getServerInfo(GetServerInfoRequest.getDefaultInstance()))
                .isInstanceOf(StatusRuntimeException.class);
    }
}
