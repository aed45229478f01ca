// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.bench;

import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.client.ClientException;
import dev.weir.client.Consumer;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRebalanceListener;
import dev.weir.client.NewTopic;
import dev.weir.client.TopicChange;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/// The `weir bench group` command, which measures how long partitions go unconsumed while a
/// consumer group rebalances.
@Command(
        name = "group",
        description = {
            "Measures how fast a consumer group rebalances. A temporary topic starts with one"
                + " partition per member and is then expanded. Next, an extra member in a separate"
                + " process is killed (kill -9), and another is paused (SIGSTOP). The topic is"
                + " deleted afterwards.",
            "The last line on standard output is JSON:",
            "  {\"members\":N,\"partitions\":N,\"settledMs\":..,\"stopped\":N,\"killedMs\":..,"
                    + "\"pausedMs\":..}",
            "settledMs is the time from the request to add partitions until all are assigned;"
                + " stopped is the number of partitions revoked meanwhile. killedMs and pausedMs"
                + " are the times from the signal until the member's partitions are reassigned."
        },
        footer = {"", "Examples:", "  weir bench group --members 10 --partitions 900"})
final class BenchGroupCommand extends ClientCommand {

    private static final long TIMEOUT_NS = Duration.ofSeconds(60).toNanos();
    private static final double NS_PER_MS = 1e6;

    @Option(
            names = "--members",
            paramLabel = "N",
            defaultValue = "10",
            description = "The number of group members. Default: ${DEFAULT-VALUE}.")
    private int members;

    @Option(
            names = "--partitions",
            paramLabel = "N",
            defaultValue = "900",
            description =
                    "The number of partitions to expand the topic to. Default: ${DEFAULT-VALUE}.")
    private int partitions;

    /// The current owner of each partition.
    private final Map<TopicPartition, Member> owners = new ConcurrentHashMap<>();

    private final AtomicInteger revoked = new AtomicInteger();
    private volatile long lastAssignedNs;

    private final Function<List<String>, ProcessBuilder> launcher;

    BenchGroupCommand(Function<List<String>, ProcessBuilder> launcher) {
        this.launcher = launcher;
    }

    @Override
    protected void run(WeirClient client) throws IOException {
        if (members < 2 || partitions <= members) {
            throw new CommandFailedException(
                    "--members must be at least 2, and --partitions must be greater than"
                            + " --members");
        }
        var topic = "bench-group-" + UUID.randomUUID();
        client.admin().createTopic(new NewTopic(topic, members, 0, Map.of()), false);
        var all = new ArrayList<Member>();
        try {
            for (int i = 0; i < members; i++) {
                all.add(new Member(topic));
            }
            await(() -> all.stream().allMatch(member -> member.owned() == 1));
            revoked.set(0);

            long growStartNs = System.nanoTime();
            client.admin()
                    .alterTopic(topic, new TopicChange(partitions, Map.of(), List.of()), false);
            await(() -> owners.size() == partitions);
            // Use the time of the last assignment: alterTopic waits for all replicas, but consumers
            // do not.
            double settledMs = (lastAssignedNs - growStartNs) / NS_PER_MS;
            int revokedCount = revoked.get();
            await(() -> all.stream().allMatch(member -> member.owned() >= partitions / members));

            double killedMs = measureMemberLoss(topic, "KILL");
            double pausedMs = measureMemberLoss(topic, "STOP");
            err().printf(
                            "rebalanced in %.0f ms, revoking %d partitions; the partitions of a"
                                + " killed member were reassigned after %.0f ms, those of a paused"
                                + " member after %.0f ms%n",
                            settledMs, revokedCount, killedMs, pausedMs);
            out().println(
                            JsonBuilder.object()
                                    .put("members", members)
                                    .put("partitions", partitions)
                                    .put("settledMs", settledMs)
                                    .put("stopped", revokedCount)
                                    .put("killedMs", killedMs)
                                    .put("pausedMs", pausedMs));
        } finally {
            // Close in parallel, because each close waits briefly for its calls to end.
            try (var closers = Executors.newVirtualThreadPerTaskExecutor()) {
                all.forEach(member -> closers.execute(member::closeAbruptly));
            }
            client.admin().deleteTopic(topic);
        }
    }

    /// Starts an extra member in another process and sends it a signal once it owns its share.
    ///
    /// @return the time until its partitions are reassigned, in milliseconds
    private double measureMemberLoss(String topic, String signal) throws IOException {
        var arguments = new ArrayList<>(List.of("consume", topic, "--group", topic));
        arguments.addAll(connectionArguments());
        var process =
                launcher.apply(arguments)
                        .redirectErrorStream(true)
                        .redirectOutput(Redirect.DISCARD)
                        .start();
        try {
            int share = partitions / (members + 1);
            await(() -> owners.size() <= partitions - share);
            long signalNs = System.nanoTime();
            new ProcessBuilder("kill", "-" + signal, String.valueOf(process.pid())).start();
            await(() -> owners.size() == partitions);
            return (System.nanoTime() - signalNs) / NS_PER_MS;
        } finally {
            process.destroyForcibly();
        }
    }

    private static void await(BooleanSupplier condition) {
        long deadlineNs = System.nanoTime() + TIMEOUT_NS;
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadlineNs > 0) {
                throw new CommandFailedException(
                        "the group did not finish rebalancing within a minute");
            }
            LockSupport.parkNanos(1_000_000);
        }
    }

    /// A group member with its own client connection.
    private final class Member implements ConsumerRebalanceListener {

        private final WeirClient client = WeirClient.connect(connection());
        private final Consumer consumer;
        private volatile boolean isClosed;

        Member(String topic) {
            consumer = client.consumer(ConsumerConfig.of(topic, topic), this);
            var _ = Thread.ofPlatform().name("bench-member").daemon().start(this::read);
        }

        private void read() {
            while (!isClosed) {
                try {
                    var _ = consumer.poll(Duration.ofMillis(100));
                } catch (ClientException e) {
                    if (!isClosed) {
                        throw e;
                    }
                }
            }
        }

        int owned() {
            return (int) owners.values().stream().filter(this::equals).count();
        }

        /// Closes the connection without leaving the group first.
        void closeAbruptly() {
            isClosed = true;
            client.close();
        }

        @Override
        public void onPartitionsAssigned(Set<TopicPartition> assigned) {
            lastAssignedNs = System.nanoTime();
            assigned.forEach(partition -> owners.put(partition, this));
        }

        @Override
        public void onPartitionsRevoked(Set<TopicPartition> revokedPartitions) {
            revoked.addAndGet(revokedPartitions.size());
            revokedPartitions.forEach(partition -> owners.remove(partition, this));
        }
    }
}
