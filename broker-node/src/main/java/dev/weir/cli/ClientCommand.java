// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.broker.config.HostPort;
import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.LeaderRouting;
import dev.weir.client.WeirClient;
import dev.weir.metadata.common.TopicNameValidator;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// A command that is a client of a cluster: where it connects, what form its answer has.
@Command(mixinStandardHelpOptions = true)
abstract class ClientCommand implements Callable<Integer> {

    /// How long a command waits for a node to be there at all: a person waits too.
    private static final long REACHABLE_TIMEOUT_MS = 5_000;

    private static final String BOOTSTRAP_VARIABLE = "WEIR_BOOTSTRAP";

    private static final int CONNECT_TIMEOUT_MS = 1_000;
    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(200);

    /// Form of an answer.
    enum OutputFormat {
        /// For people.
        TEXT,
        /// For scripts; one line, the last on standard output.
        JSON
    }

    @Option(
            names = "--bootstrap",
            paramLabel = "HOST:PORT[,..]",
            description =
                    "A node's address, or several; one is enough. Default: $$WEIR_BOOTSTRAP, else"
                            + " 127.0.0.1:9400.")
    private @Nullable String bootstrapOption;

    @Option(
            names = "--via-bootstrap",
            description =
                    "Connect to the --bootstrap addresses only; nodes forward to leaders. For"
                            + " networks where the addresses that nodes advertise cannot be"
                            + " reached.")
    private boolean viaBootstrap;

    @Option(
            names = "--output",
            paramLabel = "text|json",
            defaultValue = "text",
            description = "Form of the answer. Default: ${DEFAULT-VALUE}.")
    private OutputFormat output = OutputFormat.TEXT;

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    /// Does the work.
    ///
    /// @param client closed by the caller
    abstract void run(WeirClient client) throws Exception;

    @Override
    public final Integer call() throws Exception {
        var connection = connection();
        awaitListener(connection);
        try (var client = WeirClient.connect(connection);
                var _ =
                        WaitReporter.start(
                                () -> waitingFor().or(() -> client.lastFailure().map(this::cause)),
                                err())) {
            run(client);
        } catch (ClientException.Unreachable e) {
            throw unreachable(e);
        } catch (ClientException.Rejected e) {
            throw new CommandFailedException(describe(e), e);
        } finally {
            out().flush();
        }
        return 0;
    }

    /// What the command waits for at the moment, beside what its client says. Asked on another
    /// thread.
    Optional<WaitReporter.Cause> waitingFor() {
        return Optional.empty();
    }

    /// A failure after which the client goes on trying.
    final WaitReporter.Cause cause(ClientException e) {
        return new WaitReporter.Cause(
                e.reason(),
                e instanceof ClientException.Rejected rejected
                        ? describe(rejected)
                        : String.valueOf(e.getMessage()));
    }

    /// Comes back when something listens at one of the addresses: a client would go on trying for
    /// longer than a person who mistyped the port wants to wait.
    private void awaitListener(ConnectionConfig connection) {
        var startNs = System.nanoTime();
        var deadlineNs = startNs + TimeUnit.MILLISECONDS.toNanos(reachableTimeoutMs());
        var isNoticePrinted = false;
        while (true) {
            IOException failure = null;
            for (var address : connection.bootstrapServers()) {
                try {
                    connect(HostPort.parse(address));
                    return;
                } catch (IOException e) {
                    failure = e;
                }
            }
            if (System.nanoTime() - deadlineNs > 0) {
                var unreachable = unreachable(failure);
                onUnreachable(String.valueOf(unreachable.getMessage()));
                throw unreachable;
            }
            if (!isNoticePrinted && System.nanoTime() - startNs > WaitReporter.INITIAL_DELAY_NS) {
                isNoticePrinted = true;
                err().println("waiting: no node answers at " + bootstrap() + " yet");
                err().flush();
            }
            LockSupport.parkNanos(RETRY_NS);
        }
    }

    /// Connects to one of the addresses that the host has: a name may stand for all nodes.
    private static void connect(HostPort node) throws IOException {
        IOException failure = null;
        for (var ip : InetAddress.getAllByName(node.host())) {
            try (var socket = new Socket()) {
                socket.connect(new InetSocketAddress(ip, node.port()), CONNECT_TIMEOUT_MS);
                return;
            } catch (IOException e) {
                failure = e;
            }
        }
        throw Objects.requireNonNull(failure);
    }

    private CommandFailedException unreachable(@Nullable Exception e) {
        return new CommandFailedException(
                "no node answers at "
                        + bootstrap()
                        + ": start one with 'weir dev', or name another with --bootstrap",
                e);
    }

    /// Called instead of [#run] if nothing listens at any address, before the command fails.
    void onUnreachable(String message) {}

    /// How long the command waits until something listens.
    long reachableTimeoutMs() {
        return REACHABLE_TIMEOUT_MS;
    }

    /// The topic that the command is about; null for none.
    @Nullable String topicName() {
        return null;
    }

    /// What to do when the topic is not there.
    String missingTopicHint(String topic) {
        return "make it with 'weir topic create %s'".formatted(topic);
    }

    /// The remedy for a rejected configuration key or value.
    String invalidConfigHint() {
        return "docs/configuration.md lists the keys";
    }

    private String describe(ClientException.Rejected e) {
        var topic = topicName();
        if (topic != null && e.reason().equals("UNKNOWN_TOPIC_OR_PARTITION")) {
            if (TopicNameValidator.isInternal(topic)) {
                return "there is no topic %s: Weir makes its own topics when it needs them"
                        .formatted(topic);
            }
            return "there is no topic %s: %s".formatted(topic, missingTopicHint(topic));
        }
        var remedy =
                switch (e.reason()) {
                    case "TOPIC_EXISTS" -> ": choose another name, or use the one there is";
                    case "UNKNOWN_VOTER" -> ": 'weir cluster quorum' shows those there are";
                    case "UNKNOWN_BROKER" -> ": 'weir cluster describe' shows those there are";
                    case "VOTER_EXISTS" ->
                            ": remove that voter first with 'weir cluster remove-voter'";
                    case "QUORUM_AT_RISK" -> ": bring voters back, or add one, first";
                    case "VOTER_NOT_READY" ->
                            ": start its node, and pass the line that it logs while it waits";
                    case "BROKER_IN_USE" ->
                            ": stop it for good; replicas cannot be moved yet: delete the topics,"
                                    + " or keep the node id and replace the machine";
                    case "NO_LEADER", "NOT_ENOUGH_REPLICAS" ->
                            ": 'weir explain partition' says who is missing, and why";
                    case "UNKNOWN_TOPIC_ID" ->
                            ": the topic was deleted, and perhaps made again, meanwhile: start the"
                                    + " command again to go on with what has its name now";
                    case "UNKNOWN_GROUP" -> ": 'weir group list' shows those there are";
                    case "GROUP_NOT_EMPTY" -> ": 'weir group describe' shows them";
                    case "DELETION_NOT_CONFIRMED" ->
                            ": use --dry-run and --yes of 'weir topic alter' or 'weir cluster"
                                    + " config'";
                    case "INVALID_CONFIG" -> ": " + invalidConfigHint();
                    default -> "";
                };
        return e.getMessage() + " (" + e.reason() + ")" + remedy;
    }

    /// How the options say to connect.
    final ConnectionConfig connection() {
        try {
            return ConnectionConfig.of(bootstrap())
                    .withRouting(viaBootstrap ? LeaderRouting.VIA_BOOTSTRAP : LeaderRouting.DIRECT);
        } catch (IllegalArgumentException e) {
            var source = bootstrapOption == null ? BOOTSTRAP_VARIABLE : "--bootstrap";
            throw new CommandFailedException(source + ": " + e.getMessage() + ": use HOST:PORT", e);
        }
    }

    private String bootstrap() {
        return bootstrapOption != null
                ? bootstrapOption
                : defaultBootstrap(System.getenv(BOOTSTRAP_VARIABLE));
    }

    /// Where to connect when no option says it. An empty variable is none, as scripts and compose
    /// files leave it.
    static String defaultBootstrap(@Nullable String variable) {
        return variable == null || variable.isBlank()
                ? ConnectionConfig.DEFAULT_BOOTSTRAP_SERVERS
                : variable;
    }

    final boolean isJsonOutput() {
        return output == OutputFormat.JSON;
    }

    final PrintWriter out() {
        return spec.commandLine().getOut();
    }

    final PrintWriter err() {
        return spec.commandLine().getErr();
    }
}
