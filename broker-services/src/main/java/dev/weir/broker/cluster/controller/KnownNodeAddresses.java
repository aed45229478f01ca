// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import dev.weir.common.Endpoint;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.AtomicFile;
import dev.weir.metadata.image.BrokersImage;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The internal addresses at which a node looks for the metadata quorum. They come from three
/// sources: the voters that other nodes last reported, `cluster.bootstrap`, and the brokers in the
/// node's latest metadata image. The brokers' addresses are stored in a file, so that a node finds
/// the quorum after a restart even if all configured voters have been replaced.
///
/// The addresses are only hints, so a file that cannot be read or written causes only a warning.
///
/// [#all] and [#referTo] are thread-safe. [#update] must be called by one thread at a time.
public final class KnownNodeAddresses {
    /// The name of the file in the data directory. It has one `HOST:PORT` per line.
    public static final String FILE = "known-nodes";

    private static final Logger LOG = LoggerFactory.getLogger(KnownNodeAddresses.class);
    private static final int MAX_ADDRESSES = 64;

    private final Path file;
    private final List<Endpoint> bootstrap;
    private volatile List<Endpoint> referred = List.of();
    private volatile List<Endpoint> stored;

    /// Reads the stored addresses.
    public KnownNodeAddresses(Path dataDirectory, List<Endpoint> bootstrap) {
        this.file = dataDirectory.resolve(FILE);
        this.bootstrap = List.copyOf(bootstrap);
        this.stored = read(file);
    }

    private static List<Endpoint> read(Path file) {
        try {
            return Files.readAllLines(file).stream()
                    .limit(MAX_ADDRESSES)
                    .map(Endpoint::parse)
                    .toList();
        } catch (NoSuchFileException _) {
            return List.of();
        } catch (IOException | IllegalArgumentException e) {
            LOG.warn("Ignoring the addresses in {}: {}", file, e.toString());
            return List.of();
        }
    }

    /// Returns all addresses without duplicates, the most promising first.
    public List<Endpoint> all() {
        return Stream.of(referred, bootstrap, stored).flatMap(List::stream).distinct().toList();
    }

    /// Replaces the addresses that other nodes have named, unless there are none.
    public void referTo(List<Endpoint> addresses) {
        if (!addresses.isEmpty()) {
            referred = addresses.stream().distinct().limit(MAX_ADDRESSES).toList();
        }
    }

    /// Stores the addresses of the other brokers if they have changed. Blocks on the disk.
    ///
    /// @param nodeId the id of this node
    /// @param voterIds the nodes to keep first if there are too many
    public void update(BrokersImage brokers, int nodeId, Collection<Integer> voterIds) {
        var addresses =
                brokers.all().stream()
                        .filter(broker -> broker.nodeId() != nodeId)
                        .sorted(Comparator.comparing(broker -> !voterIds.contains(broker.nodeId())))
                        .limit(MAX_ADDRESSES)
                        .map(broker -> broker.registration().internalEndpoint())
                        .toList();
        if (addresses.isEmpty() || addresses.equals(stored)) {
            return;
        }
        stored = addresses;
        var text = addresses.stream().map(address -> address + "\n").collect(Collectors.joining());
        try {
            AtomicFile.write(file, text.getBytes(StandardCharsets.UTF_8));
        } catch (QuorumException e) {
            LOG.warn("Failed to store the addresses of the other nodes: {}", e.getMessage());
        }
    }
}
