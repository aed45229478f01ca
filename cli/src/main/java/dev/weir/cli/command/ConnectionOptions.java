// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.command;

import dev.weir.client.ClientException;
import dev.weir.client.ClientProfile;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ErrorReasons;
import dev.weir.client.LeaderRouting;
import dev.weir.client.tls.TlsException;
import dev.weir.client.tls.TlsMaterial;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/// The options and environment variables that select a cluster and the credentials for it.
///
/// Addresses can be given directly or through a *profile*, a directory with connection settings and
/// credentials. They are looked up in this order: `--bootstrap`, the profile that `--profile`
/// names, `WEIR_BOOTSTRAP`, and the profile that `WEIR_PROFILE` names. In general, options take
/// precedence over variables. A blank variable counts as unset, because scripts and Compose files
/// often leave variables empty.
final class ConnectionOptions {

    /// A blocked user and wrong credentials have the same error reason, so only this part of the
    /// node's message distinguishes them.
    private static final String USER_BLOCKED = "an administrator has blocked this user";

    private static final String BOOTSTRAP_VARIABLE = "WEIR_BOOTSTRAP";
    private static final int EXPIRY_WARNING_DAYS = 60;

    @Option(
            names = "--bootstrap",
            paramLabel = "HOST:PORT[,..]",
            description =
                    "The addresses of one or more nodes; one is enough. Default: those of"
                            + " --profile, $$WEIR_BOOTSTRAP, those of $$WEIR_PROFILE, or else"
                            + " 127.0.0.1:9400.")
    private @Nullable String bootstrapOption;

    @Option(
            names = "--profile",
            paramLabel = "DIR",
            description =
                    "Connect over TLS with the certificates and credentials in this directory, as"
                            + " 'weir cert user' writes it. '' connects in plaintext. Default:"
                            + " $$WEIR_PROFILE.")
    private @Nullable String profileOption;

    @Option(
            names = "--via-bootstrap",
            description =
                    "Connect only to the --bootstrap addresses, and let those nodes forward"
                        + " requests to the leaders. Use this when the advertised addresses are not"
                        + " reachable.")
    private boolean viaBootstrap;

    private final Map<String, String> environment;

    ConnectionOptions(Map<String, String> environment) {
        this.environment = environment;
    }

    /// Reads the profile, if there is one, and returns the configuration.
    ///
    /// @throws CommandFailedException if an address or the profile is invalid
    ConnectionConfig toConfig() {
        var config = ConnectionConfig.of(ConnectionConfig.DEFAULT_BOOTSTRAP_SERVERS);
        boolean hasOptionAddresses = false;
        if (!profile().isEmpty()) {
            var profile = readProfile();
            config = profile.toConnectionConfig();
            hasOptionAddresses = profileOption != null && profile.bootstrapServers().isPresent();
        }
        if (bootstrapOption != null) {
            config = withAddresses(config, "--bootstrap", bootstrapOption);
        } else if (!hasOptionAddresses && !variable(BOOTSTRAP_VARIABLE).isEmpty()) {
            config = withAddresses(config, BOOTSTRAP_VARIABLE, variable(BOOTSTRAP_VARIABLE));
        }
        return config.withRouting(
                viaBootstrap ? LeaderRouting.VIA_BOOTSTRAP : LeaderRouting.DIRECT);
    }

    /// Returns the profile's directory, or an empty string if there is none.
    String profile() {
        return profileOption != null ? profileOption : variable(ClientProfile.VARIABLE);
    }

    /// Checks the profile's certificate files, and warns if its certificate expires soon.
    ///
    /// @throws CommandFailedException if a file is invalid
    void checkCertificate(PrintWriter err) {
        if (profile().isEmpty()) {
            return;
        }
        var directory = Path.of(profile());
        TlsMaterial material;
        try {
            material = TlsMaterial.read(directory);
        } catch (TlsException e) {
            throw new CommandFailedException(profileSource() + ": " + e.getMessage(), e);
        }
        if (material.chain().isEmpty()) {
            return;
        }
        var expiry = material.chain().getFirst().getNotAfter().toInstant();
        var remaining = Duration.between(Instant.now(), expiry);
        // The node's rejection reports a certificate that has already expired.
        if (remaining.isPositive() && remaining.toDays() < EXPIRY_WARNING_DAYS) {
            err.printf(
                    "warning: the certificate %s expires at %s: renew it with 'weir cert renew'%n",
                    directory.resolve(TlsMaterial.CERTIFICATE_FILE), expiry);
            err.flush();
        }
    }

    /// Returns the message for a failed handshake or login among the causes of `failure`.
    Optional<String> describeAuthenticationFailure(Throwable failure) {
        return CliErrorHandler.causes(failure)
                .map(this::describe)
                .flatMap(Optional::stream)
                .findFirst();
    }

    private Optional<String> describe(Throwable failure) {
        if (failure instanceof ClientException.HandshakeFailed handshake) {
            return Optional.of(describe(handshake));
        }
        if (failure instanceof ClientException e
                && e.reason().equals(ErrorReasons.UNAUTHENTICATED)) {
            var remedy =
                    String.valueOf(e.getMessage()).contains(USER_BLOCKED)
                            ? "ask an administrator to run 'weir user unblock'"
                            : loginRemedy();
            return Optional.of(e.getMessage() + " (UNAUTHENTICATED): " + remedy);
        }
        return Optional.empty();
    }

    private String describe(ClientException.HandshakeFailed failure) {
        return switch (failure.kind()) {
            case TLS_REQUIRED -> failure.address() + " requires TLS: set WEIR_PROFILE";
            case TLS_NOT_ENABLED ->
                    "%s does not use TLS: %s, or set tls.dir on the node"
                            .formatted(
                                    failure.address(),
                                    profileOption == null
                                            ? "unset WEIR_PROFILE"
                                            : "omit --profile");
            default -> String.valueOf(failure.getMessage());
        };
    }

    private String loginRemedy() {
        if (profile().isEmpty()) {
            return "set WEIR_PROFILE";
        }
        var directory = Path.of(profile());
        var settings = directory.resolve(ClientProfile.SETTINGS_FILE);
        if (readProfile().credentials().isPresent()) {
            return "check the credentials that " + settings + " names";
        }
        return Files.exists(directory.resolve(TlsMaterial.CERTIFICATE_FILE))
                ? "replace the certificate in " + directory + " with one from 'weir cert user'"
                : "add a certificate from 'weir cert user' to %s, or set user and password.file in %s"
                        .formatted(directory, settings);
    }

    private ClientProfile readProfile() {
        try {
            return ClientProfile.read(Path.of(profile()));
        } catch (IllegalArgumentException e) {
            var remedy =
                    String.valueOf(e.getMessage()).contains(ClientProfile.SETTINGS_FILE + ": ")
                            ? ""
                            : ": use a directory that 'weir cert user' wrote, or admin in the"
                                    + " output of 'weir cluster init'";
            throw new CommandFailedException(profileSource() + ": " + e.getMessage() + remedy, e);
        }
    }

    private String profileSource() {
        return profileOption == null ? ClientProfile.VARIABLE : "--profile";
    }

    private String variable(String name) {
        var value = environment.getOrDefault(name, "");
        return value.isBlank() ? "" : value;
    }

    private static ConnectionConfig withAddresses(
            ConnectionConfig config, String source, String addresses) {
        try {
            return config.withBootstrapServers(addresses);
        } catch (IllegalArgumentException e) {
            throw new CommandFailedException(source + ": " + e.getMessage() + ": use HOST:PORT", e);
        }
    }
}
