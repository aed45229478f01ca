// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.security;

import dev.weir.address.IpLiterals;
import dev.weir.api.v1.QuotaEntity;
import dev.weir.cli.argument.UserNameConverter;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The options with which `weir quota` names the clients to which a quota applies.
final class QuotaEntityOptions {
    @Option(
            names = "--user",
            paramLabel = "NAME",
            converter = UserNameConverter.class,
            description = "The quota of this user.")
    private @Nullable String user;

    @Option(
            names = "--default-user",
            description = "The quota of each user that has none of its own.")
    private boolean isDefaultUser;

    @Option(
            names = "--client-id",
            paramLabel = "ID",
            description =
                    "The quota of this client id, which the client chooses. May be combined with a"
                            + " user.")
    private @Nullable String clientId;

    @Option(
            names = "--default-client-id",
            description = "The quota of each client id that has none of its own.")
    private boolean isDefaultClientId;

    @Option(
            names = "--ip",
            paramLabel = "ADDRESS",
            description = "The connection quota of this IP address.")
    private @Nullable String ip;

    @Option(
            names = "--default-ip",
            description = "The connection quota of each IP address that has none of its own.")
    private boolean isDefaultIp;

    @Spec(Spec.Target.MIXEE)
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    /// Returns the named entity.
    ///
    /// @throws ParameterException if the options name none, or contradict each other
    QuotaEntity entity() {
        if ((user != null && isDefaultUser)
                || (clientId != null && isDefaultClientId)
                || (ip != null && isDefaultIp)) {
            throw invalid("a name cannot be combined with its default");
        }
        var entity = QuotaEntity.newBuilder();
        if (user != null) {
            entity.setUserName(user);
        } else if (isDefaultUser) {
            entity.setDefaultUser(true);
        }
        if (clientId != null) {
            entity.setClientId(clientId);
        } else if (isDefaultClientId) {
            entity.setDefaultClientId(true);
        }
        if (ip != null) {
            entity.setIp(IpLiterals.canonical(ip).orElse(ip));
        } else if (isDefaultIp) {
            entity.setDefaultIp(true);
        }
        if (entity.build().equals(QuotaEntity.getDefaultInstance())) {
            throw invalid(
                    "specify --user, --default-user, --client-id, --default-client-id, --ip or"
                            + " --default-ip");
        }
        return entity.build();
    }

    /// Returns the error for invalid arguments of the command.
    ParameterException invalid(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
