// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.command;

import dev.weir.address.HostPort;
import dev.weir.cli.output.OutputOption;
import dev.weir.cli.output.WaitReasonPrinter;
import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ErrorReasons;
import dev.weir.client.WeirClient;
import dev.weir.common.validation.TopicNameValidator;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// The base class of commands that connect to a running cluster. It provides the connection and
/// output options, opens the client, and adds remedies to error messages.
@Command(mixinStandardHelpOptions = true)
public abstract class ClientCommand implements Callable<Integer> {

    /// The [#missingTopicHint] of commands for which creating the topic would not help.
    protected static final String TOPIC_LIST_HINT = "'weir topic list' lists the topics";

    /// How long to wait for a node to accept connections. It is short because the user is waiting.
    private static final long REACHABLE_TIMEOUT_MS = 5_000;

    private static final String GRANT_REMEDY =
            "an administrator can allow it with 'weir acl grant'";
    private static final int CONNECT_TIMEOUT_MS = 1_000;
    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(200);

    @Mixin private ConnectionOptions options = new ConnectionOptions(System.getenv());

    @Mixin private OutputOption output = new OutputOption();

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    /// Runs the command.
    ///
    /// @param client closed by the caller
    protected abstract void run(WeirClient client) throws Exception;

    @Override
    public final Integer call() throws Exception {
        var connection = connection();
        options.checkCertificate(err());
        awaitListener(connection);
        try (var client = WeirClient.connect(connection);
                var _ =
                        WaitReasonPrinter.start(
                                () -> waitingFor().or(() -> client.lastFailure().map(this::cause)),
                                err())) {
            run(client);
        } catch (RuntimeException e) {
            throw withRemedy(e);
        } finally {
            out().flush();
        }
        return exitCode();
    }

    /// Returns the exit code after [#run] has returned normally.
    protected int exitCode() {
        return 0;
    }

    private RuntimeException withRemedy(RuntimeException failure) {
        var authentication = options.describeAuthenticationFailure(failure);
        if (authentication.isPresent()) {
            onUnreachable(authentication.get());
            return new CommandFailedException(authentication.get(), failure);
        }
        return switch (failure) {
            case ClientException.Unreachable e ->
                    new CommandFailedException(
                            "no response from "
                                    + bootstrap()
                                    + " ("
                                    + e.getMessage()
                                    + "): check --bootstrap, the nodes and any proxy in front of"
                                    + " them, and try again",
                            e);
            case ClientException.Rejected e -> new CommandFailedException(describe(e), e);
            default ->
                    CliErrorHandler.causes(failure).anyMatch(ClientCommand::isDenial)
                            ? new CommandFailedException(
                                    CliErrorHandler.describe(failure) + "; " + GRANT_REMEDY,
                                    failure)
                            : failure;
        };
    }

    private static boolean isDenial(Throwable failure) {
        return failure instanceof ClientException e && e.reason().equals(ErrorReasons.ACL_DENIED);
    }

    /// Returns the command's own reason for waiting, which takes precedence over the client's last
    /// failure. Called from another thread.
    protected Optional<WaitReasonPrinter.Cause> waitingFor() {
        return Optional.empty();
    }

    /// Describes a failure that the client is retrying.
    public final WaitReasonPrinter.Cause cause(ClientException e) {
        return new WaitReasonPrinter.Cause(
                e.reason(),
                e instanceof ClientException.Rejected rejected
                        ? describe(rejected)
                        : String.valueOf(e.getMessage()));
    }

    /// Waits until one of the bootstrap addresses accepts a connection. This fails sooner than the
    /// client's own retries would, so that a mistyped port is reported quickly.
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
            if (!isNoticePrinted
                    && System.nanoTime() - startNs > WaitReasonPrinter.INITIAL_DELAY_NS) {
                isNoticePrinted = true;
                err().println("waiting: cannot connect to a node at " + bootstrap() + " yet");
                err().flush();
            }
            LockSupport.parkNanos(RETRY_NS);
        }
    }

    /// Tries each IP address of the host, because one name may resolve to all nodes.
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
                "cannot connect to a node at "
                        + bootstrap()
                        + (options.profile().isEmpty()
                                ? ": start one with 'weir dev'"
                                : ": check that it is running")
                        + ", or specify another address with --bootstrap",
                e);
    }

    /// Called before the command fails because nothing listens at any address, or because the
    /// handshake or login fails.
    protected void onUnreachable(String message) {}

    /// Returns how long to wait for a bootstrap address to accept connections, in milliseconds.
    protected long reachableTimeoutMs() {
        return REACHABLE_TIMEOUT_MS;
    }

    /// Returns the topic that the command operates on, or null if there is none.
    protected @Nullable String topicName() {
        return null;
    }

    /// Returns the remedy to suggest if the topic does not exist.
    protected String missingTopicHint(String topic) {
        return "create it with 'weir topic create %s'".formatted(topic);
    }

    /// Returns the remedy to suggest for a rejected configuration key or value.
    protected String invalidConfigHint() {
        return "docs/reference/configuration.md lists the keys";
    }

    /// Returns the command that manages the type of group that this command operates on.
    protected String groupCommand() {
        return "weir group";
    }

    private String describe(ClientException.Rejected e) {
        var topic = topicName();
        if (topic != null && e.reason().equals(ErrorReasons.UNKNOWN_TOPIC_OR_PARTITION)) {
            if (TopicNameValidator.isInternal(topic)) {
                return "there is no topic %s: Weir creates its internal topics on first use"
                        .formatted(topic);
            }
            return "there is no topic %s: %s".formatted(topic, missingTopicHint(topic));
        }
        if (String.valueOf(e.getMessage()).contains(e.reason() + ": HTTP status code")) {
            return e.getMessage()
                    + ": check the address, and the routes and access rules of any proxy";
        }
        if (e.reason().equals(ErrorReasons.UNIMPLEMENTED)) {
            return "the node runs an older version of Weir that does not support this command:"
                    + " upgrade all nodes first; 'weir cluster upgrade' shows their versions";
        }
        var remedy =
                switch (e.reason()) {
                    case ErrorReasons.UNSUPPORTED ->
                            ": 'weir cluster upgrade' shows the version of each node";
                    case ErrorReasons.TOPIC_EXISTS ->
                            ": choose another name, or use the existing topic";
                    case ErrorReasons.ACL_DENIED -> ": " + GRANT_REMEDY;
                    case ErrorReasons.UNKNOWN_VOTER -> ": 'weir cluster quorum' lists the voters";
                    case ErrorReasons.UNKNOWN_BROKER -> ": 'weir cluster describe' lists the nodes";
                    case ErrorReasons.VOTER_EXISTS -> ": or use 'weir cluster replace-voter'";
                    case ErrorReasons.QUORUM_AT_RISK ->
                            String.valueOf(e.getMessage()).contains("'weir cluster voters'")
                                    ? ""
                                    : ": first restart the unavailable voters, or replace them";

                    case ErrorReasons.NO_LEADER, ErrorReasons.NOT_ENOUGH_REPLICAS ->
                            ": 'weir explain partition' shows which replicas are unavailable, and"
                                    + " why";
                    case ErrorReasons.UNKNOWN_TOPIC_ID ->
                            ": the topic was deleted, and possibly recreated, while the command"
                                    + " ran: run the command again to use the current topic of that"
                                    + " name";
                    case ErrorReasons.UNKNOWN_USER ->
                            ": 'weir user list' lists the users that have a password";
                    case ErrorReasons.USER_EXISTS ->
                            ": 'weir user set-password' changes the password";
                    case ErrorReasons.UNKNOWN_GROUP ->
                            ": '%s list' lists the groups".formatted(groupCommand());
                    case ErrorReasons.GROUP_TYPE_MISMATCH ->
                            ": use 'weir queue' for share groups, and 'weir group' for others";
                    case ErrorReasons.SCHEMA_NOT_FOUND ->
                            ": 'weir schema list --deleted' lists the subjects";
                    case ErrorReasons.INCOMPATIBLE_SCHEMA ->
                            ": 'weir schema check' lists all incompatibilities";
                    case ErrorReasons.SCHEMA_REGISTRY_UNAVAILABLE ->
                            ": 'weir cluster health' shows the cause";
                    case ErrorReasons.UNKNOWN_TRANSACTIONAL_ID ->
                            ": 'weir transaction list' lists the ids";
                    case ErrorReasons.GROUP_NOT_EMPTY ->
                            ": '%s describe' lists the members".formatted(groupCommand());
                    case ErrorReasons.DELETION_NOT_CONFIRMED ->
                            ": use --dry-run and --yes of 'weir topic alter' or 'weir cluster"
                                    + " config'";
                    case ErrorReasons.INVALID_CONFIG -> ": " + invalidConfigHint();
                    default -> "";
                };
        return e.getMessage() + " (" + e.reason() + ")" + remedy;
    }

    /// Returns the connection configuration that the options specify.
    public final ConnectionConfig connection() {
        return options.toConfig();
    }

    /// Returns the arguments with which another `weir` process connects as this one does.
    public final List<String> connectionArguments() {
        return List.of("--bootstrap", bootstrap(), "--profile", options.profile());
    }

    private String bootstrap() {
        return String.join(",", connection().bootstrapServers());
    }

    public final boolean isJsonOutput() {
        return output.isJson();
    }

    public final PrintWriter out() {
        return spec.commandLine().getOut();
    }

    public final PrintWriter err() {
        return spec.commandLine().getErr();
    }
}
