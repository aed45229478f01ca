// SPDX-License-Identifier: Apache-2.0
// Produces and consumes orders with only gRPC and the generated stubs. NODES is HOST:PORT[,...].
//
//     produce NODES TOPIC         sends each line of stdin as an order, keyed by its first word
//     consume NODES TOPIC GROUP   prints orders; processes in the same group share the partitions
import static com.google.protobuf.ByteString.copyFromUtf8;

import static io.grpc.Status.Code.*;

import dev.weir.api.v1.*;

import io.grpc.*;
import io.grpc.Metadata;
import io.grpc.stub.StreamObserver;

final Metadata.Key<String> REASON =
        Metadata.Key.of("weir-reason", Metadata.ASCII_STRING_MARSHALLER);
final List<ManagedChannel> nodes = new ArrayList<>();
final Sequence.Builder sequence = Sequence.newBuilder();

/// Sends an order and returns once it is on the disks of all in-sync replicas. Retries have the
/// same sequence, so they store it once.
void produce(String topic, String customer, String order) throws Exception {
    var request = AppendRequest.newBuilder();
    request.getTopicBuilder().setName(topic);
    var record = request.getRecordsBuilder().setSequence(nextSequence()).addRecordsBuilder();
    record.setKey(copyFromUtf8(customer)).setValue(copyFromUtf8(order));
    onAnyNode(() -> producer().append(request.build()));
}

/// Each order has its own epoch, so its sequence starts at 0 in whichever partition it goes to.
Sequence nextSequence() throws Exception {
    if (sequence.getProducerEpoch() == 0) {
        var request = InitProducerRequest.getDefaultInstance();
        sequence.setProducerId(onAnyNode(() -> producer().initProducer(request)).getProducerId());
    }
    var next = sequence.build();
    sequence.setProducerEpoch((next.getProducerEpoch() + 1) % 32_767);
    return next;
}

ProduceServiceGrpc.ProduceServiceBlockingV2Stub producer() {
    var stub = ProduceServiceGrpc.newBlockingV2Stub(nodes.getFirst());
    return stub.withDeadlineAfter(30, TimeUnit.SECONDS);
}

/// Passes every order to `process` at least once, in order for each customer.
Void consume(String topic, String group, Consumer<String> process) throws Exception {
    var request = ConsumeRequest.newBuilder();
    request.getStartBuilder().setGroup(group).getSubscriptionBuilder().addTopics(topic);
    // With the blocking stub, a write hangs if the stream has ended with unread deliveries.
    var deliveries = new Deliveries(new LinkedBlockingQueue<>());
    var stream = GroupServiceGrpc.newStub(nodes.getFirst()).consume(deliveries);
    while (true) {
        stream.onNext(request.build());
        var delivery = deliveries.take(); // A keepalive delivery has no records.
        delivery.getRecordsList()
                .forEach(record -> process.accept(record.getValue().toStringUtf8()));
        request.setProcessed(delivery.getDeliveryId()); // Sending this commits the offsets.
    }
}

/// Passes a stream's deliveries, and then its status, to the thread that processes them.
record Deliveries(BlockingQueue<Object> events) implements StreamObserver<ConsumeResponse> {
    ConsumeResponse take() throws InterruptedException, StatusException {
        var event = events.take();
        if (event instanceof StatusException end) throw end;
        return (ConsumeResponse) event;
    }

    @Override
    public void onNext(ConsumeResponse delivery) {
        events.add(delivery);
    }

    @Override
    public void onError(Throwable error) {
        events.add(Status.fromThrowable(error).asException(Status.trailersFromThrowable(error)));
    }

    @Override
    public void onCompleted() {
        events.add(Status.UNAVAILABLE.withDescription("the stream has ended").asException());
    }
}

/// Retries a failed call on the next node. It may have taken effect, so it must be safe to repeat.
<T> T onAnyNode(Callable<T> call) throws Exception {
    while (true) {
        try {
            return call.call();
        } catch (StatusException e) {
            var reason = e.getTrailers() == null ? null : e.getTrailers().get(REASON);
            var retriable = EnumSet.of(UNAVAILABLE, ABORTED, DEADLINE_EXCEEDED);
            // A status without a reason comes from a proxy or the transport.
            if (reason == null) retriable.addAll(Set.of(CANCELLED, INTERNAL, UNKNOWN));
            boolean isBusy = "NODE_OVERLOADED".equals(reason) || "QUOTA_EXCEEDED".equals(reason);
            if (!isBusy && !retriable.contains(e.getStatus().getCode())) throw e;
            System.err.println("retrying after " + reason + " " + e.getMessage());
            Collections.rotate(nodes, -1);
            nodes.getFirst().resetConnectBackoff(); // Reconnect quickly after a restart.
            Thread.sleep(200);
        }
    }
}

/// Uses TLS and the certificate in the directory `$WEIR_PROFILE`, if that is set.
ChannelCredentials security() throws IOException {
    var profile = System.getenv().getOrDefault("WEIR_PROFILE", "");
    if (profile.isEmpty()) return InsecureChannelCredentials.create();
    return TlsChannelCredentials.newBuilder()
            .trustManager(new File(profile, "ca.crt"))
            .keyManager(new File(profile, "tls.crt"), new File(profile, "tls.key"))
            .build();
}

void main(String... args) throws Exception {
    for (var address : args[1].split(",")) {
        // Keepalive pings detect a node that fails without closing the connection.
        var node = Grpc.newChannelBuilder(address, security()).keepAliveTime(10, TimeUnit.SECONDS);
        nodes.add(node.build());
    }
    if (args[0].equals("consume")) onAnyNode(() -> consume(args[2], args[3], IO::println));
    for (var in = new Scanner(System.in); in.hasNextLine(); ) {
        var order = in.nextLine();
        produce(args[2], order.split(" ")[0], order);
    }
}
