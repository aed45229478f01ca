// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cert;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.foundation.security.Principal;
import dev.weir.cli.argument.UserNameConverter;
import dev.weir.cli.cert.ClusterDirectory.Entry;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.command.Subcommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.OutputOption;
import dev.weir.common.security.SecurityValidator;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;

/// The `weir cert` command group, which issues certificates offline from the directory that `weir
/// cluster init` created.
@Command(
        name = "cert",
        mixinStandardHelpOptions = true,
        description =
                "Issues and renews the certificates of users and nodes. It needs no running node.")
public final class CertCommand extends Subcommand.Group {
    private static final String COPY_HINT =
            "Copy each node-ID/tls to its host's tls.dir, and each profile to its user. Running"
                    + " nodes reload the files within seconds.";

    @Override
    protected List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("user", User::new),
                new Subcommand("renew", Renew::new),
                new Subcommand("list", ListCertificates::new),
                new Subcommand("rotate-ca", RotateAuthority::new));
    }

    /// A subcommand that prints the certificates that it has read or written.
    @Command(mixinStandardHelpOptions = true)
    abstract static class DirectoryCommand implements Callable<Integer> {
        @Option(
                names = "--dir",
                required = true,
                paramLabel = "DIR",
                description = "The directory that 'weir cluster init' created.")
        private Path root = Path.of("");

        @Mixin private OutputOption output = new OutputOption();

        @Spec
        @SuppressWarnings("NullAway.Init") // set by picocli
        private CommandSpec spec;

        abstract List<Entry> run(ClusterDirectory directory) throws IOException;

        /// Returns the user's next step, if there is one.
        abstract Optional<String> hint(List<Entry> entries);

        @Override
        public final Integer call() throws IOException {
            var directory = ClusterDirectory.open(root);
            var entries = run(directory);
            for (var entry : entries) {
                var type =
                        switch (entry.principal()) {
                            case Principal.Node _ -> "node";
                            case Principal.SuperUser _ -> "superuser";
                            case Principal.User _ -> "user";
                        };
                print(type, entry.principal().name(), entry.directory(), entry.certificate());
            }
            if (this instanceof ListCertificates) {
                print("authority", "ca", root.resolve("ca"), directory.authorityCertificate());
            }
            if (!output.isJson()) {
                hint(entries).ifPresent(spec.commandLine().getErr()::println);
            }
            return 0;
        }

        /// Reports the users that a renewal has skipped, and returns the new certificates.
        final List<Entry> issued(ClusterDirectory.Renewal renewal) {
            for (var user : renewal.expired()) {
                spec.commandLine()
                        .getErr()
                        .printf(
                                "skipped %s, which expired at %s: to restore the user's access, run"
                                        + " 'weir cert user'%n",
                                user.directory(), user.certificate().getNotAfter().toInstant());
            }
            return renewal.issued();
        }

        private void print(String type, String name, Path path, X509Certificate certificate) {
            var expiry = certificate.getNotAfter().toInstant();
            var serial = certificate.getSerialNumber().toString(16);
            spec.commandLine()
                    .getOut()
                    .println(
                            output.isJson()
                                    ? JsonBuilder.object()
                                            .put("type", type)
                                            .put("name", name)
                                            .put("directory", path.toString())
                                            .put("serial", serial)
                                            .put("expires", expiry.toString())
                                    : "%-9s  %-12s  %s %s  serial %-16s  %s"
                                            .formatted(
                                                    type,
                                                    name,
                                                    expiry.isAfter(Instant.now())
                                                            ? "expires"
                                                            : "EXPIRED",
                                                    expiry,
                                                    serial,
                                                    path));
        }
    }

    /// `weir cert user`.
    @Command(
            name = "user",
            description = {
                "Issues a client certificate, and writes the user's profile to DIR/users/NAME.",
                "The user may do nothing until 'weir acl grant' allows it."
            },
            footer = {
                "",
                "Examples:",
                "  weir cert user alice --dir prod --valid-for 90d",
                "  WEIR_PROFILE=prod/users/alice weir user whoami"
            })
    static final class User extends DirectoryCommand {
        private static final int MAX_NAME_BYTES = 80;

        @Parameters(
                paramLabel = "NAME",
                converter = UserNameConverter.class,
                description = "The name of the user in ACLs and quotas.")
        private String name = "";

        @Option(
                names = "--superuser",
                description =
                        "Allow the user everything, regardless of ACLs. Only replacing the"
                                + " certificate authority revokes this.")
        private boolean isSuperUser;

        @Mixin private ValidityOption validity = new ValidityOption();

        @Override
        List<Entry> run(ClusterDirectory directory) {
            if (name.getBytes(UTF_8).length > MAX_NAME_BYTES) {
                throw new CommandFailedException(
                        "the user name must have at most " + MAX_NAME_BYTES + " bytes");
            }
            // No ACL could name such a user.
            var violation = SecurityValidator.newUserName(name);
            if (violation.isPresent()) {
                throw new CommandFailedException(violation.get());
            }
            return List.of(
                    directory.issueUser(
                            isSuperUser ? new Principal.SuperUser(name) : new Principal.User(name),
                            validity.get()));
        }

        @Override
        Optional<String> hint(List<Entry> entries) {
            return Optional.of(
                    "Give "
                            + entries.getFirst().directory()
                            + " to the user, who sets WEIR_PROFILE to it. Kafka's clients use its"
                            + " kafka.properties.");
        }
    }

    /// `weir cert renew`.
    @Command(
            name = "renew",
            description = {
                "Issues new keys and certificates for all nodes, the administrator and the users in"
                        + " DIR/users, each for its previous period.",
                "It skips users whose certificates have expired, but not the nodes or the"
                        + " administrator. It extends the certificate authority if necessary. The"
                        + " old certificates stay valid until they expire."
            },
            footer = {
                "",
                "Examples:",
                "  weir cert renew --dir prod",
                "  scp prod/node-1/tls/* 10.0.0.1:/etc/weir/tls/"
            })
    static final class Renew extends DirectoryCommand {
        @Mixin private ValidityOption validity = new ValidityOption();

        @Override
        List<Entry> run(ClusterDirectory directory) {
            return issued(directory.renew(validity.given()));
        }

        @Override
        Optional<String> hint(List<Entry> entries) {
            return Optional.of(COPY_HINT);
        }
    }

    /// `weir cert list`.
    @Command(
            name = "list",
            description =
                    "Lists the certificates in DIR with their expiry dates. 'weir cluster health'"
                            + " checks those that the nodes use.",
            footer = {"", "Examples:", "  weir cert list --dir prod --output json"})
    static final class ListCertificates extends DirectoryCommand {
        @Override
        List<Entry> run(ClusterDirectory directory) {
            return directory.list();
        }

        @Override
        Optional<String> hint(List<Entry> entries) {
            return Optional.empty();
        }
    }

    /// `weir cert rotate-ca`.
    @Command(
            name = "rotate-ca",
            description = {
                "Replaces the certificate authority in three steps, which revokes all earlier"
                        + " certificates.",
                "After each step, copy the files to all nodes and clients. No restart is needed. To"
                        + " exclude a user, delete DIR/users/NAME before the first step."
            },
            footer = {
                "",
                "Examples:",
                "  weir cert rotate-ca prepare --dir prod    trust a new authority too",
                "  weir cert rotate-ca switch --dir prod     issue all certificates from it",
                "  weir cert rotate-ca finish --dir prod     stop trusting the old authority"
            })
    static final class RotateAuthority extends DirectoryCommand {
        enum Step {
            PREPARE,
            SWITCH,
            FINISH
        }

        @Parameters(paramLabel = "STEP", description = "prepare, switch or finish.")
        private Step step = Step.PREPARE;

        @Mixin private ValidityOption validity = new ValidityOption();

        @Override
        List<Entry> run(ClusterDirectory directory) throws IOException {
            return switch (step) {
                case PREPARE -> directory.prepareAuthority();
                case SWITCH -> issued(directory.switchAuthority(validity.given()));
                case FINISH -> directory.finishAuthority();
            };
        }

        @Override
        Optional<String> hint(List<Entry> entries) {
            return Optional.of(
                    COPY_HINT
                            + switch (step) {
                                case PREPARE ->
                                        " When all nodes and clients have the new ca.crt, run 'weir"
                                                + " cert rotate-ca switch'.";
                                case SWITCH ->
                                        " When all use their new certificates, run 'weir cert"
                                                + " rotate-ca finish'.";
                                case FINISH -> "";
                            });
        }
    }
}
