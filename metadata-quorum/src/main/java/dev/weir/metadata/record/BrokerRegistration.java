// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.Endpoint;
import dev.weir.common.validation.ArgumentChecks;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/// The identity, addresses, log directories and supported feature levels of a broker process. Each
/// start of the process creates a new registration.
///
/// @param nodeId the node id, assigned by `format`; at least 1
/// @param incarnation a random id, generated each time the process starts
/// @param registrationNumber assigned by the controller; increases with every registration in the
///   cluster, like Kafka's broker epoch
/// @param clientEndpoint the address for clients
/// @param internalEndpoint the address for other nodes
/// @param rack the failure domain for replica placement, if any
/// @param directories the ids of the log directories, the main directory first; never empty
/// @param weirVersionMin the lowest supported level of `weir.version`, inclusive
/// @param weirVersionMax the highest supported level of `weir.version`, inclusive
/// @param maxReplicas the number of replicas that fit the process's heap; empty in migrated
///   metadata, until the broker registers again
public record BrokerRegistration(
        int nodeId,
        UUID incarnation,
        long registrationNumber,
        Endpoint clientEndpoint,
        Endpoint internalEndpoint,
        Optional<String> rack,
        List<UUID> directories,
        int weirVersionMin,
        int weirVersionMax,
        OptionalInt maxReplicas) {

    public BrokerRegistration {
        ArgumentChecks.atLeast(1, nodeId, "nodeId");
        ArgumentChecks.atLeast(1, registrationNumber, "registrationNumber");
        directories = ArgumentChecks.distinct(directories, "directories");
        if (directories.isEmpty()) {
            throw new IllegalArgumentException("a broker must have at least one log directory");
        }
        ArgumentChecks.atLeast(1, weirVersionMin, "weirVersionMin");
        ArgumentChecks.atLeast(weirVersionMin, weirVersionMax, "weirVersionMax");
        maxReplicas.ifPresent(limit -> ArgumentChecks.atLeast(1, limit, "maxReplicas"));
        rack.ifPresent(name -> ArgumentChecks.notEmpty(name, "rack"));
    }

    /// Creates a registration without a limit on replicas.
    public BrokerRegistration(
            int nodeId,
            UUID incarnation,
            long registrationNumber,
            Endpoint clientEndpoint,
            Endpoint internalEndpoint,
            Optional<String> rack,
            List<UUID> directories,
            int weirVersionMin,
            int weirVersionMax) {
        this(
                nodeId,
                incarnation,
                registrationNumber,
                clientEndpoint,
                internalEndpoint,
                rack,
                directories,
                weirVersionMin,
                weirVersionMax,
                OptionalInt.empty());
    }

    /// Returns this registration with a limit on replicas.
    public BrokerRegistration withMaxReplicas(int limit) {
        return new BrokerRegistration(
                nodeId,
                incarnation,
                registrationNumber,
                clientEndpoint,
                internalEndpoint,
                rack,
                directories,
                weirVersionMin,
                weirVersionMax,
                OptionalInt.of(limit));
    }
}
