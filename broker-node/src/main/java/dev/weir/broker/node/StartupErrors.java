// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node;

import dev.weir.address.HostPort;
import dev.weir.broker.cluster.lifecycle.RegistrationException;
import dev.weir.broker.foundation.config.ConfigException;
import dev.weir.broker.kafka.KeyedEntries;
import dev.weir.client.tls.TlsException;
import dev.weir.log.checkpoint.ShutdownStateMarker;
import dev.weir.log.disk.PermissionDiagnostics;
import dev.weir.log.error.LogException;
import dev.weir.metadata.BindErrorMessages;
import dev.weir.metadata.MetadataException;
import dev.weir.replica.storage.StorageException;

import java.io.IOException;
import java.nio.file.AccessMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Converts startup failures into a [BrokerStartException] whose one-line message gives the
/// operator the cause and the remedy.
public final class StartupErrors {

    private StartupErrors() {}

    /// Checks that Kafka's messages use [KeyedEntries].
    ///
    /// @throws BrokerStartException if not, because one request could then block the node
    public static void requireKeyedEntries() {
        if (!KeyedEntries.isInUse()) {
            throw new BrokerStartException(
                    "kafka-clients precedes weir.jar on the class path, so the work for a Kafka"
                            + " request would not be limited: put weir.jar first, or set"
                            + " kafka.protocol.enable=false",
                    null);
        }
    }

    /// Returns a [BrokerStartException] for a known kind of failure, and any other failure
    /// unchanged.
    public static RuntimeException explain(RuntimeException failure) {
        var denied = PermissionDiagnostics.explain(failure);
        // These two have their own remedy. The general one applies only to data directories.
        if (denied.isPresent()
                && !(failure instanceof BrokerStartException || failure instanceof TlsException)) {
            return new BrokerStartException(denied.get(), failure);
        }
        return switch (failure) {
            case BrokerStartException startException -> startException;
            case LogException.DirectoryLockedException locked ->
                    new BrokerStartException(
                            locked.path()
                                    + " is in use by another process: stop that process, or give"
                                    + " this node its own data.dir",
                            locked);
            case LogException.DiskFullException full ->
                    new BrokerStartException(
                            full.getMessage() + ": free up disk space and start again", full);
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
                                    + ": check the disk, and run 'weir log verify' to list the"
                                    + " corrupt data",
                            corrupt);
            case ConfigException e -> wrap(e);
            case TlsException e -> wrap(e);
            case MetadataException e -> wrap(e);
            case StorageException e -> wrap(e);
            case LogException e -> wrap(e);
            case RegistrationException e -> wrap(e);
            default -> failure;
        };
    }

    /// Fails if the file system is read-only, or if another user, typically root, has run a node on
    /// the directory. That user's new partitions would otherwise be found only after registration,
    /// and fail the whole directory.
    public static void requireWritable(Path dataDir) {
        for (var path : List.of(dataDir, dataDir.resolve(ShutdownStateMarker.FILE))) {
            PermissionDiagnostics.explainIfForeign(path)
                    .ifPresent(
                            message -> {
                                throw new ConfigException(message);
                            });
        }
        requireWritableFileSystem(dataDir);
    }

    /// Fails if the directory, which need not exist, is on a read-only file system.
    public static void requireWritableFileSystem(Path directory) {
        var existing = directory;
        while (!Files.exists(existing) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        if (isReadOnly(existing)) {
            throw new ConfigException(
                    "%s is on a read-only file system: mount a writable volume there, or check the disk if it was remounted read-only"
                            .formatted(directory));
        }
    }

    /// `FileStore.isReadOnly` misses a read-only bind mount of a writable file system.
    private static boolean isReadOnly(Path path) {
        try {
            path.getFileSystem().provider().checkAccess(path, AccessMode.WRITE);
            return false;
        } catch (IOException e) {
            return String.valueOf(e.getMessage()).endsWith("Read-only file system");
        }
    }

    /// Returns the error for an address that cannot be bound.
    ///
    /// @param key the configuration key that sets the address
    public static BrokerStartException cannotListen(String key, HostPort address, Exception cause) {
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
