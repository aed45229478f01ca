// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.security;

import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.TextTable;
import dev.weir.client.SecurityAdmin;

import picocli.CommandLine.Command;

import java.util.List;

/// The subcommands of `weir user` that block users, unblock them and list the blocks.
final class UserBlockCommands {

    private UserBlockCommands() {}

    /// The `weir user block` command.
    @Command(
            name = "block",
            description = {
                "Disconnects a user from all nodes and refuses its logins, whether it has a"
                        + " certificate, a password, a token or a console session.",
                "The user's ACLs and data remain. A super user such as admin is not affected:"
                        + " blocking its name succeeds, but applies only to an ordinary user with"
                        + " the same name."
            },
            footer = {
                "",
                "Examples:",
                "  weir user block alice",
                "  weir cluster connections --user alice     check that none remains"
            })
    static final class Block extends AbstractUserCommand {

        @Override
        void run(SecurityAdmin security) {
            var warnings = security.blockUsers(List.of(name)).getWarningsList();
            printChange(warnings, "blocked user " + name);
        }
    }

    /// The `weir user unblock` command.
    @Command(
            name = "unblock",
            description = "Lets a blocked user log in again.",
            footer = {"", "Examples:", "  weir user unblock alice"})
    static final class Unblock extends AbstractUserCommand {

        @Override
        void run(SecurityAdmin security) {
            boolean wasBlocked = security.listBlockedUsers().contains(name);
            security.unblockUsers(List.of(name));
            print(
                    JsonBuilder.object().put("user", name).put("wasBlocked", wasBlocked),
                    wasBlocked ? "unblocked user " + name : "user " + name + " was not blocked");
        }
    }

    /// The `weir user blocked` command.
    @Command(
            name = "blocked",
            description = "Lists the blocked users. 'weir cluster history' shows who blocked them.",
            footer = {"", "Examples:", "  weir user blocked", "  weir user blocked --output json"})
    static final class Blocked extends AbstractSecurityCommand {
        @Override
        void run(SecurityAdmin security) {
            var users = security.listBlockedUsers();
            if (isJsonOutput()) {
                out().println(JsonBuilder.object().put("users", users));
                return;
            }
            var table = new TextTable("USER");
            users.forEach(user -> table.add(user));
            table.print(out());
        }
    }
}
