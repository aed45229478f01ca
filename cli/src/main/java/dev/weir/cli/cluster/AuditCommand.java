// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import dev.weir.api.v1.AuditEvent;
import dev.weir.api.v1.ListAuditEventsRequest;
import dev.weir.api.v1.ListAuditEventsResponse;
import dev.weir.cli.argument.TimestampParser;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.time.Instant;

/// The `weir cluster audit` command, which lists the events of the audit log, newest first.
@Command(
        name = "audit",
        description = {
            "Lists the logins, denied requests, offset resets and group deletions of all nodes,"
                    + " newest first.",
            "Events appear after about a second. 'weir cluster history' lists other changes with"
                    + " their authors."
        },
        footer = {
            "",
            "Examples:",
            "  weir cluster audit",
            "  weir cluster audit 'alice denied' --since -1h",
            "  weir cluster audit login_failed --max 1000 --output json"
        })
final class AuditCommand extends ClientCommand {
    private static final int MAX_PAGE_EVENTS = 1_000;

    @Parameters(
            paramLabel = "WORDS",
            arity = "0..1",
            description = "Show only events that contain all of these words.")
    private String filter = "";

    @Option(
            names = "--since",
            paramLabel = "TIME",
            description = "Omit events before TIME: " + TimestampParser.SYNTAX_HELP)
    private @Nullable String since;

    @Option(
            names = "--max",
            paramLabel = "N",
            defaultValue = "50",
            description = "The maximum number of events to show. Default: ${DEFAULT-VALUE}.")
    private int max;

    @Override
    protected void run(WeirClient client) {
        if (max < 1) {
            throw new CommandFailedException("--max " + max + ": use 1 or more");
        }
        var request = ListAuditEventsRequest.newBuilder().setFilter(filter);
        if (since != null) {
            request.setSinceMs(TimestampParser.parse("--since", since, System.currentTimeMillis()));
        }
        int remaining = max;
        ListAuditEventsResponse page;
        do {
            page =
                    client.admin()
                            .listAuditEvents(
                                    request.setMax(Math.min(remaining, MAX_PAGE_EVENTS)).build());
            page.getEventsList()
                    .forEach(
                            event ->
                                    out().println(
                                                    isJsonOutput()
                                                            ? ProtoJsonConverter.of(event)
                                                            : line(event)));
            remaining -= page.getEventsCount();
            request.setBeforeOffset(page.getNextBeforeOffset());
        } while (remaining > 0 && page.hasNextBeforeOffset());
        if (remaining == max && !isJsonOutput()) {
            err().println("no matching events in the audit log");
        }
    }

    private static String offsets(AuditEvent event) {
        var text = new StringBuilder();
        for (var each : event.getOffsetsList()) {
            text.append(
                    ", partition %d: %s -> %s"
                            .formatted(
                                    each.getPartition(),
                                    each.hasOldOffset() ? each.getOldOffset() : "none",
                                    each.hasNewOffset() ? each.getNewOffset() : "none"));
        }
        return text.toString();
    }

    private static String line(AuditEvent event) {
        var type =
                switch (event.getType()) {
                    case AUDIT_EVENT_TYPE_LOGIN -> "login";
                    case AUDIT_EVENT_TYPE_LOGIN_FAILED -> "login_failed";
                    case AUDIT_EVENT_TYPE_DENIED -> "denied";
                    case AUDIT_EVENT_TYPE_OFFSETS_RESET -> "offsets_reset";
                    case AUDIT_EVENT_TYPE_GROUP_DELETED -> "group_deleted";
                    case AUDIT_EVENT_TYPE_SCHEMA_CHANGED -> "schema_changed";
                    case AUDIT_EVENT_TYPE_UNSPECIFIED, UNRECOGNIZED -> "unknown";
                };
        var text =
                "%s  node %d  %-13s  %s%s  %s%s%s"
                        .formatted(
                                Instant.ofEpochSecond(event.getTimeMs() / 1_000),
                                event.getNodeId(),
                                type,
                                event.getPrincipal().isEmpty() ? "-" : event.getPrincipal(),
                                event.getHost().isEmpty()
                                        ? ""
                                        : " from "
                                                + event.getHost()
                                                + " ("
                                                + event.getProtocol()
                                                + ")",
                                event.getAction() + offsets(event),
                                event.getCause().isEmpty() ? "" : ": " + event.getCause(),
                                event.getCount() > 1 ? " (" + event.getCount() + " times)" : "");
        // Clients choose parts of the text, which must not forge lines or control the terminal.
        return text.replaceAll("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]", "?");
    }
}
