// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.transaction;

import dev.weir.api.v1.TransactionDescription;
import dev.weir.api.v1.TransactionParticipantInfo;
import dev.weir.cli.argument.UnitConverters;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.command.Subcommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.TextTable;
import dev.weir.client.WeirClient;
import dev.weir.common.text.DisplayText;
import dev.weir.common.text.TextEscaper;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.time.Duration;
import java.util.List;
import java.util.Locale;

/// The `weir transaction` command group, which lists, describes and aborts transactions.
@Command(
        name = "transaction",
        mixinStandardHelpOptions = true,
        description = "Shows and aborts transactions.")
public final class TransactionCommand extends Subcommand.Group {

    @Override
    protected List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("list", ListTransactions::new),
                new Subcommand("describe", Describe::new),
                new Subcommand("abort", Abort::new));
    }

    /// `weir transaction list`.
    @Command(
            name = "list",
            description = "Lists the transactional ids and the state of their transactions.",
            footer = {
                "",
                "Examples:",
                "  weir transaction list",
                "  weir transaction list --open-for 30s --output json"
            })
    static final class ListTransactions extends ClientCommand {

        @Option(
                names = "--open-for",
                paramLabel = "DURATION",
                converter = UnitConverters.Millis.class,
                description =
                        "List only the transactions that have been open for at least this long,"
                                + " such as 30s. 0 lists all open ones.")
        private @Nullable Long minOpenForMs;

        @Override
        protected void run(WeirClient client) {
            var transactions =
                    minOpenForMs == null
                            ? client.admin().listTransactions()
                            : client.admin().listOpenTransactions(Duration.ofMillis(minOpenForMs));
            if (isJsonOutput()) {
                var listed = transactions.stream().map(TransactionCommand::json).toList();
                out().println(JsonBuilder.object().put("transactions", listed));
                return;
            }
            var table =
                    new TextTable(
                            "TRANSACTIONAL ID",
                            "STATE",
                            "OPEN FOR",
                            "PRODUCER ID",
                            "EPOCH",
                            "COORDINATOR");
            for (var each : transactions) {
                table.add(
                        each.getTransactionalId(),
                        state(each),
                        each.hasOpenForMs() ? DisplayText.duration(each.getOpenForMs()) : "",
                        each.getProducer().getProducerId(),
                        each.getProducer().getProducerEpoch(),
                        each.getCoordinator());
            }
            table.print(out());
        }
    }

    /// `weir transaction describe`.
    @Command(
            name = "describe",
            description =
                    "Shows the current transaction of a transactional id, and the partitions that"
                            + " the id has recently written to. A partition of __consumer_offsets"
                            + " stands for the offsets of its groups.",
            footer = {
                "",
                "Examples:",
                "  weir transaction describe billing-3",
                "  weir transaction describe billing-3 --output json"
            })
    static final class Describe extends ClientCommand {

        @Parameters(paramLabel = "ID", description = "The transactional id.")
        private String id = "";

        @Override
        protected void run(WeirClient client) {
            var transaction = client.admin().describeTransaction(id).getTransaction();
            var participants = transaction.getParticipantsList();
            if (isJsonOutput()) {
                out().println(
                                json(transaction)
                                        .put(
                                                "participants",
                                                participants.stream()
                                                        .map(Describe::participant)
                                                        .toList()));
                return;
            }
            out().printf(
                            "transactional id %s: %s%s, timeout %s, producer id %d, epoch %d,"
                                    + " coordinator %d%n",
                            TextEscaper.controls(id),
                            state(transaction),
                            transaction.hasOpenForMs()
                                    ? " for " + DisplayText.duration(transaction.getOpenForMs())
                                    : "",
                            DisplayText.duration(transaction.getTimeoutMs()),
                            transaction.getProducer().getProducerId(),
                            transaction.getProducer().getProducerEpoch(),
                            transaction.getCoordinator());
            out().println("client: " + TextEscaper.controls(transaction.getClient()));
            if (!participants.isEmpty()) {
                var table = new TextTable("TOPIC", "PARTITION", "OUTCOMES");
                for (var each : participants) {
                    table.add(
                            each.getTopic(),
                            each.getPartition(),
                            each.getUnacknowledged() ? "unacknowledged" : "acknowledged");
                }
                table.print(out());
            }
        }

        private static JsonBuilder participant(TransactionParticipantInfo participant) {
            return JsonBuilder.object()
                    .put("topic", participant.getTopic())
                    .put("partition", participant.getPartition())
                    .put("unacknowledged", participant.getUnacknowledged());
        }
    }

    /// `weir transaction abort`.
    @Command(
            name = "abort",
            description = {
                "Aborts the current transaction of a transactional id, as its timeout would, so"
                        + " that readers of committed records can continue.",
                "The application is not fenced: its commit fails, and it can repeat the"
                        + " transaction."
            },
            footer = {"", "Examples:", "  weir transaction abort billing-3"})
    static final class Abort extends ClientCommand {

        @Parameters(paramLabel = "ID", description = "The transactional id.")
        private String id = "";

        @Override
        protected void run(WeirClient client) {
            var response = client.admin().abortTransaction(id);
            if (!response.hasProducer()) {
                throw new CommandFailedException(
                        "transactional id " + TextEscaper.quote(id) + " has no open transaction");
            }
            var aborted = response.getProducer();
            if (isJsonOutput()) {
                out().println(
                                JsonBuilder.object()
                                        .put("transactionalId", id)
                                        .put("producerId", aborted.getProducerId())
                                        .put("producerEpoch", aborted.getProducerEpoch()));
            } else {
                out().printf(
                                "aborted the transaction of %s (producer id %d, epoch %d)%n",
                                TextEscaper.controls(id),
                                aborted.getProducerId(),
                                aborted.getProducerEpoch());
            }
        }
    }

    private static String state(TransactionDescription transaction) {
        return transaction
                .getState()
                .name()
                .replace("TRANSACTION_STATE_", "")
                .toLowerCase(Locale.ROOT);
    }

    private static JsonBuilder json(TransactionDescription transaction) {
        return JsonBuilder.object()
                .put("transactionalId", transaction.getTransactionalId())
                .put("state", state(transaction))
                .put(
                        "openForMs",
                        transaction.hasOpenForMs()
                                ? Long.valueOf(transaction.getOpenForMs())
                                : null)
                .put("timeoutMs", transaction.getTimeoutMs())
                .put("producerId", transaction.getProducer().getProducerId())
                .put("producerEpoch", transaction.getProducer().getProducerEpoch())
                .put("coordinator", transaction.getCoordinator())
                .put("client", transaction.getClient());
    }
}
