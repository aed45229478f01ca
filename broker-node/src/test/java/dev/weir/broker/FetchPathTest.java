// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.Subscribe;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.api.RecordedStream;
import dev.weir.broker.api.TestApiClient;
import dev.weir.broker.cluster.routing.core.Leadership;
import dev.weir.broker.foundation.net.ContextHeader;
import dev.weir.broker.foundation.net.PeerChannels;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.grpc.InProcessGrpcServer;
import dev.weir.broker.grpc.fetch.FetchGrpcHandler;
import dev.weir.broker.node.wiring.StreamMarshallerBindings;
import dev.weir.broker.service.fetch.TestFetchService;
import dev.weir.log.segment.LogSlice;
import dev.weir.replica.FetchListener;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.Partition;
import dev.weir.replica.PendingFetch;
import dev.weir.replica.storage.PartitionRegistry;

import io.grpc.ForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;

/// Keeps `docs/internals/architecture.md` accurate. The test fetches from a local partition, and
/// compares the broker's actual call stacks with the calls that the document lists for a fetch.
class FetchPathTest {

    private static final List<String> PATH =
            List.of("GrpcFetchStream", "FetchStream", "SerialExecutor", "FetchSubscription");

    private final Set<String> readStacks = new LinkedHashSet<>();
    private final List<String> responseStack = new ArrayList<>();

    @Test
    void localFetchPassesOnlyThroughDocumentedClasses() {
        try (var node =
                new TestFetchService(
                        stub(PartitionRegistry.class, _ -> Optional.of(replica())),
                        PeerChannels.NONE)) {
            node.leadership = new Leadership.Leader(TestFetchService.SELF, 0);
            var handler =
                    StreamMarshallerBindings.bind(
                            new FetchGrpcHandler(node.service, node.resources));
            try (var server =
                    new InProcessGrpcServer(
                            List.of(ServerInterceptors.intercept(handler, new ResponseRecorder())),
                            RequestContext.Source.CLIENT)) {
                var channel = server.connect();
                var stub =
                        FetchServiceGrpc.newStub(channel)
                                .withInterceptors(ContextHeader.interceptor(TestCallers.ANONYMOUS));
                var stream = RecordedStream.<FetchRequest, FetchResponse>open(stub::fetch);
                var subscribe =
                        Subscribe.newBuilder()
                                .setTopic(TopicRef.newBuilder().setName("t"))
                                .setStart(StartPosition.newBuilder().setOffset(0));
                stream.send(FetchRequest.newBuilder().setSubscribe(subscribe).build());
                stream.next();
                readStacks.clear();
                responseStack.clear();

                stream.send(FetchRequest.newBuilder().setGrantBytes(1).build());

                assertThat(stream.next().getRecordBatches().isEmpty()).isFalse();
                channel.shutdownNow();
            }
        }
        assertThat(readStacks).containsExactlyElementsOf(PATH);
        assertThat(new LinkedHashSet<>(responseStack)).containsExactlyElementsOf(PATH);
        // The adapter is entered again only at the top of the stack, to respond.
        assertThat(responseStack.subList(1, responseStack.size() - 1))
                .doesNotContain(PATH.getFirst());
    }

    @Test
    void documentListsAtMostSevenClasses() throws IOException {
        var document = Files.readString(Path.of("../docs/internals/architecture.md"));
        var section = document.split("\n### Fetch path\n")[1].split("\n#")[0];

        var classes =
                Pattern.compile("(?m)^\\| \\d+ \\| `[a-z/]*(\\w+)`")
                        .matcher(section)
                        .results()
                        .map(row -> row.group(1))
                        .toList();

        assertThat(classes).startsWith(PATH.toArray(String[]::new)).hasSizeLessThanOrEqualTo(7);
    }

    /// Returns a replica that answers every fetch that does not wait with one batch.
    private Partition replica() {
        var batch = TestApiClient.batch("v");
        var slice =
                (LogSlice)
                        Proxy.newProxyInstance(
                                getClass().getClassLoader(),
                                new Class<?>[] {LogSlice.class},
                                (_, method, _) ->
                                        switch (method.getName()) {
                                            case "buffer" -> batch.duplicate();
                                            case "sizeBytes", "memoryBytes" -> batch.remaining();
                                            case "nextOffset" -> 1L;
                                            default -> null;
                                        });
        return stub(
                Partition.class,
                arguments -> {
                    readStacks.addAll(stack());
                    if (!((FetchParams) arguments[0]).waitForData()) {
                        ((FetchListener) arguments[1])
                                .onOutcome(new FetchOutcome.Data(slice, 1, 1, 0, 0, List.of()));
                    }
                    return (PendingFetch) () -> true;
                });
    }

    private static <T> T stub(Class<T> type, Function<Object[], Object> anyMethod) {
        return type.cast(
                Proxy.newProxyInstance(
                        type.getClassLoader(),
                        new Class<?>[] {type},
                        (_, _, arguments) -> anyMethod.apply(arguments)));
    }

    /// Returns Weir's classes on the stack from the gRPC handler on, without direct repetitions.
    private static List<String> stack() {
        var names = new ArrayList<String>();
        for (var frame : List.of(new Throwable().getStackTrace()).reversed()) {
            var name = frame.getClassName().replaceAll(".*\\.|\\$.*", "");
            boolean isCounted =
                    frame.getClassName().startsWith("dev.weir.") && !name.endsWith("Test");
            if (names.isEmpty()
                    ? name.equals(PATH.getFirst())
                    : isCounted && !name.equals(names.getLast())) {
                names.add(name);
            }
        }
        return names;
    }

    private final class ResponseRecorder implements ServerInterceptor {

        @Override
        public <Q, R> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            return next.startCall(
                    new ForwardingServerCall.SimpleForwardingServerCall<>(call) {
                        @Override
                        public void sendMessage(R message) {
                            responseStack.addAll(stack());
                            super.sendMessage(message);
                        }
                    },
                    headers);
        }
    }
}
