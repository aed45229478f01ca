// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.object;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import org.apache.kafka.common.protocol.ApiKeys;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;

/// Sends the requests generated from one random seed to both Kafka and Weir, and compares the
/// responses. Not thread-safe.
final class RequestSequence implements AutoCloseable {

    static final String MAIN_CONNECTION = "main";

    /// Requests after which the brokers' states differ if only one of them succeeded.
    private static final Set<ApiKeys> WRITES =
            EnumSet.of(
                    ApiKeys.PRODUCE,
                    ApiKeys.CREATE_TOPICS,
                    ApiKeys.DELETE_TOPICS,
                    ApiKeys.CREATE_PARTITIONS,
                    ApiKeys.DELETE_RECORDS,
                    ApiKeys.ALTER_CONFIGS,
                    ApiKeys.INCREMENTAL_ALTER_CONFIGS,
                    ApiKeys.CREATE_ACLS,
                    ApiKeys.DELETE_ACLS,
                    ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
                    ApiKeys.OFFSET_COMMIT,
                    ApiKeys.OFFSET_DELETE,
                    ApiKeys.DELETE_GROUPS,
                    ApiKeys.JOIN_GROUP,
                    ApiKeys.SYNC_GROUP,
                    ApiKeys.LEAVE_GROUP,
                    ApiKeys.CONSUMER_GROUP_HEARTBEAT);

    private final DifferentialRunContext run;
    private final long seed;
    private final String prefix;
    private final RandomChoices choices;
    private final BrokerClient kafka;
    private final BrokerClient weir;
    private final ResponseNormalizer kafkaNormalizer;
    private final ResponseNormalizer weirNormalizer;
    private int step;
    private OptionalLong deadlineNanos = OptionalLong.empty();

    /// Ends a sequence whose later responses can no longer be compared.
    static final class DivergedException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    /// A request that was sent to both brokers.
    record Exchange(int step, BrokerClient.InFlight toKafka, BrokerClient.InFlight toWeir) {}

    RequestSequence(DifferentialRunContext run, long seed) {
        this.run = run;
        this.seed = seed;
        prefix = run.prefix() + seed + "-";
        choices = new RandomChoices(seed);
        kafka = new BrokerClient(run.kafka());
        weir = new BrokerClient(run.weir());
        kafkaNormalizer = new ResponseNormalizer(kafka, prefix, run.startMs());
        weirNormalizer = new ResponseNormalizer(weir, prefix, run.startMs());
    }

    RandomChoices choices() {
        return choices;
    }

    /// Returns a topic or group name that no other sequence uses.
    String name(String suffix) {
        return prefix + suffix;
    }

    /// Returns a name of exactly this length that no other sequence uses.
    String name(int length) {
        return prefix + "x".repeat(length - prefix.length());
    }

    long startMs() {
        return run.startMs();
    }

    BrokerClient kafka() {
        return kafka;
    }

    List<BrokerClient> brokers() {
        return List.of(kafka, weir);
    }

    /// Returns a random version that both brokers support.
    int version(ApiKeys api) {
        return choices.from(run.versions().get(api));
    }

    /// Returns a random version that both brokers support and that is at least `min`.
    int version(ApiKeys api, int min) {
        return choices.between(min, run.versions().get(api).getLast());
    }

    /// Compares the responses to a request at a random version.
    ///
    /// @return Kafka's normalized response
    JsonNode exchange(ApiKeys api, ObjectNode body) {
        return exchange(api, version(api), body);
    }

    JsonNode exchange(ApiKeys api, int version, ObjectNode body) {
        return compare(List.of(send(MAIN_CONNECTION, new GeneratedRequest(api, version, body))))
                .getFirst();
    }

    Exchange send(String connection, GeneratedRequest request) {
        choices.nextRequest();
        step++;
        if (run.isTraced()) {
            System.out.println("step " + step + ": " + request);
        }
        return new Exchange(step, kafka.send(connection, request), weir.send(connection, request));
    }

    /// Sends requests that have no response, each immediately followed by `next` on the same
    /// connection, and compares the responses to `next`.
    JsonNode exchangeAfter(GeneratedRequest oneWayRequest, GeneratedRequest next) {
        choices.nextRequest();
        step++;
        if (run.isTraced()) {
            System.out.println("step " + step + ": " + oneWayRequest + "\n  then " + next);
        }
        kafka.send(MAIN_CONNECTION, oneWayRequest);
        var toKafka = kafka.send(MAIN_CONNECTION, next);
        weir.send(MAIN_CONNECTION, oneWayRequest);
        var toWeir = weir.send(MAIN_CONNECTION, next);
        return compare(List.of(new Exchange(step, toKafka, toWeir))).getFirst();
    }

    /// Reads and compares the responses. They may refer to each other's new ids.
    ///
    /// @return Kafka's normalized responses
    List<JsonNode> compare(List<Exchange> exchanges) {
        return compare(exchanges, (_, _) -> {});
    }

    /// Like [#compare(List)], but first passes each broker's response to `action`, which may change
    /// it before it is normalized.
    List<JsonNode> compare(List<Exchange> exchanges, BiConsumer<BrokerClient, ObjectNode> action) {
        var fromKafka = new ArrayList<ObjectNode>();
        var fromWeir = new ArrayList<ObjectNode>();
        for (var exchange : exchanges) {
            var request = exchange.toKafka().request();
            fromWeir.add(weir.receive(exchange.toWeir()));
            fromKafka.add(kafka.receive(exchange.toKafka()));
            kafkaNormalizer.learn(request, fromKafka.getLast(), exchange.step());
            weirNormalizer.learn(request, fromWeir.getLast(), exchange.step());
            action.accept(kafka, fromKafka.getLast());
            action.accept(weir, fromWeir.getLast());
        }
        for (int i = 0; i < exchanges.size(); i++) {
            var request = exchanges.get(i).toKafka().request();
            if (run.isTraced()) {
                System.out.println("  Kafka: " + JsonTreeUtils.printable(fromKafka.get(i)));
                System.out.println("  Weir:  " + JsonTreeUtils.printable(fromWeir.get(i)));
            }
            check(
                    request,
                    kafkaNormalizer.normalize(request, fromKafka.get(i)),
                    weirNormalizer.normalize(request, fromWeir.get(i)));
        }
        return List.copyOf(fromKafka);
    }

    /// Compares the responses that `call` obtains from each broker.
    ///
    /// @param request the request that reports and rules see
    /// @return Kafka's normalized response
    JsonNode compare(GeneratedRequest request, Function<BrokerClient, ObjectNode> call) {
        choices.nextRequest();
        step++;
        var fromKafka = call.apply(kafka);
        var fromWeir = call.apply(weir);
        kafkaNormalizer.learn(request, fromKafka, step);
        weirNormalizer.learn(request, fromWeir, step);
        if (run.isTraced()) {
            System.out.printf(
                    "seed %d, step %d: %s%n  Kafka: %s%n  Weir:  %s%n",
                    seed, step, request, fromKafka, fromWeir);
        }
        check(
                request,
                kafkaNormalizer.normalize(request, fromKafka),
                weirNormalizer.normalize(request, fromWeir));
        return fromKafka;
    }

    /// Runs requests that start a timeout and are meant to finish before it expires.
    ///
    /// @throws DivergedException if the machine was too slow for that
    void within(int timeoutMs, Runnable requests) {
        deadlineNanos = OptionalLong.of(System.nanoTime() + Duration.ofMillis(timeoutMs).toNanos());
        requests.run();
        deadlineNanos = OptionalLong.empty();
    }

    /// Runs the generator, and reports how the sequence ended.
    ///
    /// @return whether it ran to its end
    boolean run(Runnable generator) {
        boolean isComplete = false;
        try {
            generator.run();
            isComplete = true;
        } catch (DivergedException _) {
            // The difference that caused it has been reported or allowed.
        } catch (RuntimeException | AssertionError e) {
            fail(e.getClass().getSimpleName(), e + " at " + e.getStackTrace()[0]);
        }
        run.report().finished(isComplete);
        return isComplete;
    }

    /// Compares two normalized responses and reports the differences.
    ///
    /// @throws DivergedException if a write may have taken effect on only one broker
    void check(GeneratedRequest request, JsonNode fromKafka, JsonNode fromWeir) {
        if (deadlineNanos.isPresent() && System.nanoTime() - deadlineNanos.getAsLong() >= 0) {
            throw new DivergedException();
        }
        run.report().compared(request);
        boolean isDiverged = false;
        for (var difference : ResponseComparison.of(request, fromKafka, fromWeir)) {
            AllowedDifference.find(difference)
                    .ifPresentOrElse(
                            run.report()::allowed,
                            () -> fail(difference.signature(), difference.toString()));
            isDiverged |= diverges(difference);
        }
        if (isDiverged) {
            throw new DivergedException();
        }
    }

    private static boolean diverges(ResponseDifference difference) {
        var request = difference.request();
        if (!WRITES.contains(request.api()) || request.body().path("validate_only").asBoolean()) {
            return false;
        }
        if (difference.isErrorCode()) {
            return difference.kafka().asInt() == 0 || difference.weir().asInt() == 0;
        }
        return difference.path().equals(BrokerClient.CONNECTION)
                && !AllowedDifference.find(difference)
                        .equals(Optional.of(AllowedDifference.ACL_UNKNOWN_CODE));
    }

    void fail(String signature, String description) {
        run.report().failed(signature, "seed " + seed + ", step " + step + ", " + description);
    }

    /// Creates symbols for the ids of these topics on both brokers.
    ///
    /// @return Kafka's normalized metadata of the topics
    JsonNode learnTopics(Collection<String> names) {
        var topics = names.stream().map(name -> object("name", name)).toList();
        var request = new GeneratedRequest(ApiKeys.METADATA, 12, object("topics", topics));
        weirNormalizer.learn(
                request, weir.call(request.api(), request.version(), request.body()), step);
        var metadata = kafka.call(request.api(), request.version(), request.body());
        kafkaNormalizer.learn(request, metadata, step);
        return kafkaNormalizer.normalize(request, metadata).path("topics");
    }

    @Override
    public void close() {
        kafka.close();
        weir.close();
    }
}
