// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.server;

import dev.weir.broker.cluster.lifecycle.RegistrationException;
import dev.weir.broker.foundation.config.ConfigException;
import dev.weir.cli.command.CliErrorHandler;
import dev.weir.client.tls.TlsException;
import dev.weir.log.disk.PermissionDiagnostics;
import dev.weir.metadata.QuorumException;
import dev.weir.replica.storage.StorageException;

import picocli.CommandLine;

/// Chooses the exit code of `weir server` after a failed start, so that a supervisor can tell a
/// misconfiguration from a crash.
final class ServerExitCode {
    /// `EX_CONFIG` of `sysexits.h`: the node cannot start until its settings, certificates or
    /// volumes are corrected.
    static final int CONFIGURATION = 78;

    private ServerExitCode() {}

    static int of(Throwable failure) {
        return CliErrorHandler.causes(failure).anyMatch(ServerExitCode::isMisconfiguration)
                        || PermissionDiagnostics.explain(failure).isPresent()
                ? CONFIGURATION
                : CommandLine.ExitCode.SOFTWARE;
    }

    private static boolean isMisconfiguration(Throwable failure) {
        return failure instanceof ConfigException
                || failure instanceof TlsException
                || failure instanceof RegistrationException
                || failure instanceof QuorumException.Superseded
                || failure instanceof QuorumException.RolledBack
                || failure instanceof QuorumException.Corrupt
                || failure instanceof QuorumException.WipedDirectory
                || failure instanceof StorageException.ForeignDirectory
                || failure instanceof StorageException.NotFormatted
                || failure instanceof StorageException.NotEmpty
                || failure instanceof QuorumException.ForeignDirectory
                || failure instanceof QuorumException.NotFormatted
                || failure instanceof QuorumException.NotEmpty;
    }
}
