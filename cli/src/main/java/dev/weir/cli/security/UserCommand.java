// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.security;

import dev.weir.api.v1.ScramCredentialInfo;
import dev.weir.cli.command.Subcommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.cli.output.TextTable;
import dev.weir.client.SecurityAdmin;
import dev.weir.common.text.DisplayText;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/// The `weir user` command group, which manages the users that log in with a password.
@Command(
        name = "user",
        mixinStandardHelpOptions = true,
        description = {
            "Manages the users that log in with a password, and blocks users of any kind.",
            "A user with a certificate or a token need not be created. Permissions are granted with"
                    + " 'weir acl'."
        },
        footer = {
            "",
            "Examples:",
            "  weir user create alice",
            "  weir user list",
            "  weir user whoami"
        })
public final class UserCommand extends Subcommand.Group {
    @Override
    protected List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("create", Create::new),
                new Subcommand("set-password", SetPassword::new),
                new Subcommand("delete", Delete::new),
                new Subcommand("list", ListUsers::new),
                new Subcommand("block", UserBlockCommands.Block::new),
                new Subcommand("unblock", UserBlockCommands.Unblock::new),
                new Subcommand("blocked", UserBlockCommands.Blocked::new),
                new Subcommand("whoami", WhoAmI::new));
    }

    /// The `weir user create` command.
    @Command(
            name = "create",
            description =
                    "Creates a user with a password. The user has the permissions of the ACLs that"
                            + " name it.",
            footer = {
                "",
                "Examples:",
                "  weir user create alice",
                "  weir user create billing --password-file /run/secrets/billing",
                "  pass show billing | weir user create billing"
            })
    static final class Create extends AbstractUserCommand {

        @Mixin private PasswordOption password = new PasswordOption();

        @Override
        void run(SecurityAdmin security) {
            var warnings = security.createUser(name, password.read(name)).getWarningsList();
            printChange(warnings, "created user " + name);
        }
    }

    /// The `weir user set-password` command.
    @Command(
            name = "set-password",
            description = "Replaces a user's password.",
            footer = {
                "",
                "Examples:",
                "  weir user set-password alice",
                "  WEIR_PROFILE=users/alice weir user set-password alice --current-password-file"
                        + " old",
                "  weir user set-password billing --password-file /run/secrets/billing"
            })
    static final class SetPassword extends AbstractUserCommand {

        @Mixin private PasswordOption password = new PasswordOption();

        @Option(
                names = "--current-password-file",
                paramLabel = "FILE",
                description =
                        "Read your current password from this file, to change your own password"
                                + " without any permission.")
        private @Nullable Path currentFile;

        @Override
        void run(SecurityAdmin security) {
            var response =
                    currentFile == null
                            ? security.setPassword(name, password.read(name))
                            : security.changeOwnPassword(
                                    name,
                                    PasswordOption.readFrom(currentFile),
                                    password.read(name));
            var warnings = response.getWarningsList();
            printChange(warnings, "changed the password of user " + name);
        }
    }

    /// The `weir user delete` command.
    @Command(
            name = "delete",
            description =
                    "Deletes a user's password. The user's ACLs and quotas remain: they also apply"
                        + " to a certificate or token with that name, and to a later user of that"
                        + " name.",
            footer = {
                "",
                "Examples:",
                "  weir user delete alice",
                "  weir acl revoke alice --all     also remove the user's permissions"
            })
    static final class Delete extends AbstractUserCommand {

        @Override
        void run(SecurityAdmin security) {
            int remaining = security.deleteUser(name).getRemainingAcls();
            print(
                    JsonBuilder.object().put("user", name).put("remainingAcls", remaining),
                    "deleted user " + name);
            if (remaining > 0) {
                warn(
                        List.of(
                                "the user's ACLs (%d) remain, and apply to any certificate, token or new user with this name: 'weir acl revoke %s --all' removes the permissions"
                                        .formatted(remaining, DisplayText.shellQuote(name))));
            }
        }
    }

    /// The `weir user list` command.
    @Command(
            name = "list",
            description = "Lists the users that have a password.",
            footer = {"", "Examples:", "  weir user list", "  weir user list --output json"})
    static final class ListUsers extends AbstractSecurityCommand {
        @Override
        void run(SecurityAdmin security) {
            var users = security.listUsers();
            if (isJsonOutput()) {
                out().println(
                                JsonBuilder.object()
                                        .put(
                                                "users",
                                                users.stream()
                                                        .map(ProtoJsonConverter::of)
                                                        .toList()));
                return;
            }
            var table = new TextTable("USER", "MECHANISMS");
            users.forEach(
                    user ->
                            table.add(
                                    user.getName(),
                                    user.getCredentialsList().stream()
                                            .map(ScramCredentialInfo::getMechanism)
                                            .collect(Collectors.joining(", "))));
            table.print(out());
        }
    }

    /// The `weir user whoami` command.
    @Command(
            name = "whoami",
            description =
                    "Shows the user as which the cluster sees this command. It needs no"
                            + " permission.",
            footer = {
                "",
                "Examples:",
                "  weir user whoami",
                "  WEIR_PROFILE=cluster/admin weir user whoami --output json"
            })
    static final class WhoAmI extends AbstractSecurityCommand {
        @Override
        void run(SecurityAdmin security) {
            var identity = security.whoAmI();
            print(
                    ProtoJsonConverter.of(identity),
                    identity.getName() + (identity.getSuperUser() ? " (super user)" : ""));
            if (!identity.getSecurityEnforced()) {
                warn(List.of("this node lets clients without credentials do everything"));
            }
        }
    }
}
