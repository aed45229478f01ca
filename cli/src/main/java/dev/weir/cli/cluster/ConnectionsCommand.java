// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import dev.weir.api.v1.ListConnectionsRequest;
import dev.weir.api.v1.ListConnectionsResponse;
import dev.weir.cli.argument.UserNameConverter;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.cli.output.TextTable;
import dev.weir.client.WeirClient;
import dev.weir.common.text.DisplayText;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// The `weir cluster connections` command, which lists the client connections of all nodes.
@Command(
        name = "connections",
        sortOptions = false,
        description = {
            "Lists the connections to the client ports of all nodes, oldest first.",
            "The user and client id are those of the latest request. 'weir user block' disconnects"
                    + " a user."
        },
        footer = {
            "",
            "Examples:",
            "  weir cluster connections",
            "  weir cluster connections --user alice",
            "  weir cluster connections --node 2 --max 1000 --output json"
        })
final class ConnectionsCommand extends ClientCommand {

    private static final int MAX_CONNECTIONS = 1_000;

    @Option(
            names = "--user",
            paramLabel = "NAME",
            converter = UserNameConverter.class,
            description = "Show only the connections of this user.")
    private String user = "";

    @Option(
            names = "--address",
            paramLabel = "IP",
            description = "Show only the connections from this IP address, as the list shows it.")
    private String address = "";

    @Option(
            names = "--client-id",
            paramLabel = "ID",
            description = "Show only the connections with this client id.")
    private String clientId = "";

    @Option(
            names = "--node",
            paramLabel = "ID",
            description = "Show only the connections to this node.")
    private int nodeId;

    @Option(
            names = "--max",
            paramLabel = "N",
            defaultValue = "100",
            description = "Show at most N connections, up to 1000. Default: ${DEFAULT-VALUE}.")
    private int max;

    @Override
    protected void run(WeirClient client) {
        if (max < 1 || max > MAX_CONNECTIONS) {
            throw new CommandFailedException("--max " + max + ": use 1 to " + MAX_CONNECTIONS);
        }
        var request =
                ListConnectionsRequest.newBuilder()
                        .setUser(user)
                        .setAddress(address)
                        .setClientId(clientId)
                        .setNodeId(nodeId)
                        .setMax(max);
        var response = client.admin().listConnections(request.build());
        if (isJsonOutput()) {
            out().println(ProtoJsonConverter.of(response));
        } else {
            print(response);
        }
        for (int node : response.getUnresponsiveNodesList()) {
            err().println("warning: node " + node + " did not report its connections");
        }
        err().flush();
    }

    private void print(ListConnectionsResponse response) {
        var table =
                new TextTable("NODE", "USER", "ADDRESS", "PORT", "PROTOCOL", "CLIENT ID", "AGE");
        for (var connection : response.getConnectionsList()) {
            table.add(
                    connection.getNodeId(),
                    connection.getUser() + (connection.getSuperUser() ? " (super user)" : ""),
                    connection.getAddress(),
                    connection.getPort(),
                    connection.getProtocol(),
                    connection.getClientId(),
                    DisplayText.roundedDuration(connection.getAgeMs()));
        }
        table.print(out());
        if (response.getMatches() > response.getConnectionsCount()) {
            err().printf(
                            "showing %d of %d connections: add a filter, or raise --max%n",
                            response.getConnectionsCount(), response.getMatches());
        }
    }
}
