// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.config.ConfigException;
import dev.weir.broker.config.HostPort;
import dev.weir.broker.lifecycle.RegistrationException;
import dev.weir.log.LogException;
import dev.weir.log.checkpoint.RunningMarker;
import dev.weir.log.disk.PermissionDiagnostics;
import dev.weir.metadata.BindErrorMessages;
import dev.weir.metadata.MetadataException;
import dev.weir.replica.storage.StorageException;

import java.nio.file.Path;
import java.util.List;

/// Words for what can go wrong at a start.
final class StartupErrors {

    private StartupErrors() {}

    /// The one line that an operator gets. What is not expected here stays what it is.
    static RuntimeException explain(RuntimeException failure) {
        var denied = PermissionDiagnostics.explain(failure);
        if (denied.isPresent() && !(failure instanceof BrokerStartException)) {
            return new BrokerStartException(denied.get(), failure);
        }
        return switch (failure) {
            case BrokerStartException startException -> startException;
            case LogException.DirectoryLockedException locked ->
                    new BrokerStartException(
                            locked.path()
                                    + " is in use by another process: stop that one, or give this"
                                    + " node its own data.dir",
                            locked);
            case LogException.DiskFullException full ->
                    new BrokerStartException(
                            full.getMessage() + ": free space there and start again", full);
            case LogException.ResourcesExhaustedException exhausted ->
                    new BrokerStartException(
                            exhausted.getMessage()
                                    + ": raise the limit (ulimit -n, vm.max_map_count) or free"
                                    + " memory, and start again",
                            exhausted);
            case LogException.DiskFailedException diskFailure ->
                    new BrokerStartException(
                            diskFailure.getMessage() + ": check the disk and the permissions",
                            diskFailure);
            case LogException.CorruptLogException corrupt ->
                    new BrokerStartException(
                            corrupt.getMessage()
                                    + ": check the disk; 'weir log verify' shows what is damaged",
                            corrupt);
            case ConfigException e -> wrap(e);
            case MetadataException e -> wrap(e);
            case StorageException e -> wrap(e);
            case LogException e -> wrap(e);
            case RegistrationException e -> wrap(e);
            default -> failure;
        };
    }

    /// Fails if another user, typically root, has run a node on the directory. That user's new
    /// partitions would otherwise be found only after registration, and fail the whole directory.
    static void requireWritable(Path dataDir) {
        for (var path : List.of(dataDir, dataDir.resolve(RunningMarker.FILE))) {
            PermissionDiagnostics.explainIfForeign(path)
                    .ifPresent(
                            message -> {
                                throw new BrokerStartException(message, null);
                            });
        }
    }

    /// @param key of the configuration
    static BrokerStartException cannotListen(String key, HostPort address, Exception cause) {
        return new BrokerStartException(
                "cannot listen on "
                        + address
                        + " ("
                        + key
                        + "): "
                        + BindErrorMessages.describe(address.host(), cause),
                cause);
    }

    private static BrokerStartException wrap(RuntimeException e) {
        return new BrokerStartException(String.valueOf(e.getMessage()), e);
    }
}
